/** What came of backups, as their pods note it in a ConfigMap: see components/etcd-cluster/scripts/backup/lib/results.sh. */
export type Results = Record<string, string>;

/** One line, or two. `results`: undefined where no backups are made. `now`: in milliseconds. */
export function describeResults(results: Results | undefined, now = Date.now()): string {
    if (!results) {
        return "backups: none are made; docs/backups.md tells how to have them";
    }
    const ago = (seconds: string) => `${ageOf(now / 1000 - Number(seconds))} ago`;
    const { proven, failed } = results;
    const [provenTime = "0", failedTime = "0"] = [results["proven-time"], results["failed-time"]];
    const size = (Number(results["proven-size"]) / 1e6).toFixed(1);
    return [
        proven
            ? `newest proven backup: ${proven}, revision ${results["proven-revision"]}, ${size} MB, taken ${ago(provenTime)}`
            : "newest proven backup: none yet; npm run backup makes one",
        ...(failed && Number(failedTime) > Number(provenTime)
            ? [`the last one failed ${ago(failedTime)}: ${failed}`]
            : []),
    ].join("\n");
}

/** As people say it, in the largest unit that there are two of. */
export function ageOf(seconds: number): string {
    const units: [string, number][] = [
        ["days", 86_400],
        ["h", 3600],
        ["min", 60],
    ];
    const [unit, length] = units.find(([, each]) => seconds >= 2 * each) ?? ["s", 1];
    return `${Math.max(0, Math.floor(seconds / length))} ${unit}`;
}
