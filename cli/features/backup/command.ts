/** `backup now` and `backup list`. */
import type { Command } from "commander";

import { windowTable } from "../../backups/archive-state";
import { findArchiver, isContinuous, listWindows } from "../../backups/archiver";
import { readListing } from "../../backups/listing";
import { backupTable } from "../../backups/table";
import type { Cluster } from "../../cluster/cluster";
import { readObjects } from "../../cluster/view";
import { add } from "../../command-line";
import { EXIT } from "../../terminal/errors";
import { print, log, type OutputOptions } from "../../terminal/output";
import { runBackup } from "./run";

export function addBackup(program: Command): void {
    const backup = program.command("backup").description("Takes or lists backups");
    add(backup, "now", "Takes and verifies a backup.", ["backup now"], backUpNow);
    add(
        backup,
        "list",
        "Lists the verified backups and the recovery windows. It works while etcd is down.",
        ["backup list", "backup list --windows -o json"],
        listBackups,
    ).option("--windows", "list only the recovery windows of the continuous backups");
}

async function backUpNow(cluster: Cluster, options: OutputOptions): Promise<number> {
    await readObjects(cluster);
    const { job, failure } = await runBackup(cluster);
    log(
        failure
            ? `- failed: ${failure}. The etcd cluster was not changed. See docs/backups.md, 'When a backup fails'.`
            : "- done",
    );
    if (options.output === "json") {
        print(options, { job, verified: !failure }, "");
    }
    return failure ? EXIT.failed : EXIT.ok;
}

async function listBackups(cluster: Cluster, options: OutputOptions & { windows?: boolean }): Promise<number> {
    const view = await readObjects(cluster);
    if (options.windows) {
        const windows = await listWindows(view);
        print(options, windows, windowTable(windows));
        return EXIT.ok;
    }
    // The archiver answers while the listing's Job starts. Its failure is reported after the backups.
    const windows = options.output !== "json" && findArchiver(view) ? listWindows(view) : undefined;
    windows?.catch(() => {});
    const { backups } = await readListing(cluster, { BASES: options.output === "json" ? "all" : "newest" });
    if (backups.length > 0 || options.output === "json") {
        print(options, backups, backupTable(backups));
    }
    for (const { name } of backups.filter(({ manifest }) => !manifest)) {
        log(
            `warning: the manifest of ${name} cannot be read, or is not a JSON object. That backup may be damaged, or in a cold storage class`,
        );
    }
    log(
        backups.length === 0
            ? "- the store has no verified backup. If you expected one, check the bucket and its prefix."
            : `- to restore one: ${cluster.command("restore SOURCE")}`,
    );
    if (backups.length > 0 && options.output !== "json") {
        log("- for all fields, and all snapshots that continuous backups have taken, add -o json");
    }
    if (isContinuous(view) && options.output !== "json") {
        const text = windows ? windowTable(await windows) : "unknown, because the archiver is not running";
        print(options, undefined, `\nContinuous backups:\n${text}`);
        log(`- to restore a point in a window: ${cluster.command("restore --to TIME")}`);
    }
    return EXIT.ok;
}
