/** The results that backup pods record in a ConfigMap: see components/etcd-cluster/scripts/backup/lib/results.sh. */
export type Results = Record<string, string>;

/** One or two lines. `results` is undefined if backups are not enabled. `now` is in milliseconds. */
export function describeResults(results: Results | undefined, now = Date.now()): string {
    if (!results) {
        return "backups: not enabled. See docs/backups.md, 'Enable backups'.";
    }
    const ago = (seconds: string) => `${ageOf(now / 1000 - Number(seconds))} ago`;
    const { proven: verified, failed } = results;
    const [verifiedTime = "0", failedTime = "0"] = [results["proven-time"], results["failed-time"]];
    const size = (Number(results["proven-size"]) / 1e6).toFixed(1);
    return [
        verified
            ? `newest verified backup: ${verified}, revision ${results["proven-revision"]}, ${size} MB, taken ${ago(verifiedTime)}`
            : "newest verified backup: none yet; npm run backup takes one",
        ...(failed && Number(failedTime) > Number(verifiedTime)
            ? [`the last backup failed ${ago(failedTime)}: ${failed}`]
            : []),
    ].join("\n");
}

/** For a cluster whose backups are enabled, but whose CronJob does not exist. */
export const notScheduled = (upCommand: string): string =>
    `not scheduled: the CronJob is created only after the rollout and the check of the store have succeeded. Run ${upCommand} to see why`;

/** Formats a duration in the largest unit that fits at least twice. */
export function ageOf(seconds: number): string {
    const units: [string, number][] = [
        ["days", 86_400],
        ["h", 3600],
        ["min", 60],
    ];
    const [unit, length] = units.find(([, each]) => seconds >= 2 * each) ?? ["s", 1];
    return `${Math.max(0, Math.floor(seconds / length))} ${unit}`;
}
