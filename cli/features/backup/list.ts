/** `backup list`: this cluster's history in the store, and how much the store has of other clusters. */
import type { ListedBackup } from "../../../backup-restore/contract";
import { windowTable } from "../../backups/archive-state";
import { all, listWindows, previousClusterIds, query, recordedClusterId, withStore } from "../../backups/archiver";
import { findBackupResults } from "../../backups/results";
import { backupTable } from "../../backups/table";
import type { Cluster } from "../../cluster/cluster";
import { findObject, readObjects, type Objects, type View } from "../../cluster/view";
import { EXIT } from "../../terminal/errors";
import { log, print, printable, type OutputOptions } from "../../terminal/output";

interface ListOptions extends OutputOptions {
    all?: boolean;
    windows?: boolean;
}

export async function listBackups(cluster: Cluster, options: ListOptions): Promise<number> {
    const objects = await readObjects(cluster, "jobs,pods,configmaps");
    const state = { state: findObject(objects, "ConfigMap", cluster.names.clusterState)?.data as View["state"] };
    const clusterIds = [recordedClusterId(state), ...previousClusterIds(state)];
    await withStore(objects, async (view) => {
        if (options.windows) {
            const windows = await listWindows(view);
            return print(options, windows, windowTable(windows));
        }
        const isJson = options.output === "json";
        const backups = await all(query(view, "backups", [isJson ? "all" : "newest", ...clusterIds]));
        warnAboutMissing(view, backups);
        if (isJson) {
            return print(options, backups, "");
        }
        // A stack without a cluster ID may restore any cluster of its name, so it sees them all.
        const isShown = (each: ListedBackup) =>
            options.all || each.isOwn || (clusterIds[0] === "none" && each.cluster === cluster.name);
        const ids = new Set(backups.filter(isShown).map(({ clusterId }) => clusterId));
        printBackups(cluster, options, backups, ids);
        // Without the archiver's notes, this may take minutes.
        const windows = (await listWindows(view)).filter(({ clusterId }) => ids.has(clusterId));
        if (windows.length > 0) {
            print(options, undefined, `\nContinuous backups:\n${windowTable(windows)}`);
            log(`- to restore a point in a window: ${cluster.command("restore --to TIME")}`);
            if (windows.some(({ clusterId }) => !clusterIds.includes(clusterId))) {
                log("- for a window from before a restore, add --dry-run: its error names the point at that time");
            }
        }
    });
    return EXIT.ok;
}

/** Prints the backups of these cluster IDs, and counts the other IDs. */
function printBackups(cluster: Cluster, options: ListOptions, backups: ListedBackup[], ids: Set<string>): void {
    const shown = backups.filter(({ clusterId }) => ids.has(clusterId));
    if (shown.length === 0) {
        log(
            "- the store has no verified backup of this cluster. If you expected one, check the bucket and its prefix.",
        );
    } else {
        print(options, undefined, backupTable(shown));
        log(`- to restore one: ${cluster.command("restore SOURCE")}`);
        log("- for all fields, and all snapshots that continuous backups have taken, add -o json");
    }
    for (const { name } of shown.filter(({ manifest }) => !manifest)) {
        log(
            `warning: the manifest of ${name} cannot be read, or is not a JSON object. That backup may be damaged, or in a cold storage class`,
        );
    }
    const others = new Set(backups.map(({ clusterId }) => clusterId)).size - ids.size;
    if (others > 0) {
        log(
            `- the store also has backups of ${others} other cluster ID${others === 1 ? "" : "s"}: ${cluster.command("backup list --all")}`,
        );
    }
}

/** `status` reports the last backup that was verified, without reading the store. */
function warnAboutMissing(view: Objects, backups: ListedBackup[]): void {
    const { proven, "proven-taken": taken = "" } = findBackupResults(view) ?? {};
    const stamp = taken.replace(/[-:]/g, "");
    // A newer base may hide the one that was recorded.
    const isListed = ({ clusterId, name, time }: ListedBackup) =>
        proven!.includes(name) || (proven!.includes(`/${clusterId}/`) && time > stamp);
    if (proven && !backups.some(isListed)) {
        log(
            `warning: the last verified backup, ${printable(proven)}, is not in this store. It was deleted, or backup named another store then. To take a new one: ${view.cluster.command("backup now")}`,
        );
    }
}
