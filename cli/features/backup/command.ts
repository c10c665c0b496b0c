/** `backup now` and `backup list`. */
import type { Command } from "commander";

import type { Cluster } from "../../cluster/cluster";
import { readObjects } from "../../cluster/view";
import { add } from "../../command-line";
import { EXIT } from "../../terminal/errors";
import { print, log, type OutputOptions } from "../../terminal/output";
import { listBackups } from "./list";
import { runBackup } from "./run";

export function addBackup(program: Command): void {
    const backup = program.command("backup").description("Takes or lists backups");
    add(backup, "now", "Takes and verifies a backup.", ["backup now"], backUpNow);
    add(
        backup,
        "list",
        "Lists this cluster's verified backups and recovery windows. It works while etcd is down.",
        ["backup list", "backup list --all", "backup list --windows -o json"],
        listBackups,
    )
        .option("--all", "also list the other clusters in the store, as -o json always does")
        .option("--windows", "list only the recovery windows of the continuous backups");
}

async function backUpNow(cluster: Cluster, options: OutputOptions): Promise<number> {
    await readObjects(cluster);
    const { job, failure, backup } = await runBackup(cluster);
    const result = { job, verified: !failure, backup };
    if (failure) {
        log(`- failed: ${failure}. The etcd cluster was not changed. See docs/backups.md, 'When a backup fails'.`);
    } else {
        log("- done");
    }
    if (options.output === "json") {
        print(options, { ...result, error: failure && { kind: "failed", message: failure } }, "");
    }
    return failure ? EXIT.failed : EXIT.ok;
}
