import type { BackupResults } from "../../components/etcd-cluster/for-cli";
import { findObject, type Objects } from "../cluster/view";
import { formatAge, printable, formatSize } from "../terminal/output";

/** Undefined if backups are not enabled. */
export function findBackupResults(view: Objects): BackupResults | undefined {
    const results = findObject(view, "ConfigMap", view.cluster.names.backup);
    return results && (results.data ?? {});
}

/** Whether the last verified backup went to another store than the one that `backup list` and `restore` read now. */
export function isInPreviousStore(view: Objects): boolean {
    const containers = findObject(view, "Job", view.cluster.names.backupList)?.spec?.template.spec?.containers ?? [];
    const destination = containers.flatMap(({ env = [] }) => env).find(({ name }) => name === "DESTINATION")?.value;
    const verified = findBackupResults(view)?.proven;
    return (
        verified !== undefined &&
        destination !== undefined &&
        !verified.startsWith(`${destination.replace(/\/$/, "")}/${view.cluster.name}/`)
    );
}

/** Describes the last backups in one or two lines. `results` is undefined if backups are not enabled. `now` is in milliseconds. */
export function describeResults(results: BackupResults | undefined, now = Date.now()): string {
    if (!results) {
        return "backups: not enabled. See docs/backups.md, 'Enable backups'.";
    }
    const ago = (seconds: string) => `${formatAge(now / 1000 - Number(seconds))} ago`;
    const verified = results.proven;
    const failed = lastBackupFailure(results);
    const verifiedTime = results["proven-time"] ?? "0";
    const failedTime = results["failed-time"] ?? "0";
    const size = formatSize(Number(results["proven-size"]));
    return [
        verified
            ? `newest verified backup: ${verified}, revision ${results["proven-revision"]}, ${size}, taken and last seen in the store ${ago(verifiedTime)}`
            : "newest verified backup: none yet; etcd-cluster backup now takes one",
        ...(failed ? [`the last backup failed ${ago(failedTime)}: ${failed}`] : []),
    ].join("\n");
}

export const NOT_SCHEDULED =
    "not scheduled: the CronJob is created only after the rollout and the check of the store have succeeded. Run pulumi up to see why";

export const lastBackupFailure = (results: BackupResults): string | undefined =>
    results.failed && Number(results["failed-time"]) > Number(results["proven-time"] ?? 0)
        ? printable(results.failed)
        : undefined;
