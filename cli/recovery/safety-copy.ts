/** The copy of the keys that a restore replaces. Without a store, this command saves it to a local file while client writes are stopped. */
import * as fs from "fs";

import { parseBackupName } from "../../archiver/contract";
import { findBackupResults } from "../backups/results";
import { downloadSnapshot } from "../backups/snapshot-file";
import { inRestoreJob, type Cluster } from "../cluster/cluster";
import { withMember } from "../cluster/connection";
import { succeeding } from "../cluster/kubectl";
import type { Request } from "../cluster/recovery-request";
import { findObject, type View } from "../cluster/view";
import { restoreWords } from "../diagnosis/unfinished";
import { Refusal } from "../terminal/errors";
import { log } from "../terminal/output";

/** The name is in the working directory. It comes from the request, so that a second run of the command finds the file. */
export const safetyCopyName = ({ name }: Cluster, request: string): string =>
    `${name}-before-restore-${request.split(" ")[1]!}.db`;

/** Call it before the writes are stopped. */
export function refuseUnlessWritable(): void {
    try {
        fs.accessSync(".", fs.constants.W_OK);
    } catch {
        throw new Refusal(
            "the current directory cannot hold the safety copy. Run the command in one that you can write to.",
        );
    }
}

export async function saveSafetyCopy(view: View, request: string): Promise<void> {
    const { cluster } = view;
    const file = safetyCopyName(cluster, request);
    log(`- saving the current data to ${file}`);
    await withMember(view, (etcd) => downloadSnapshot(etcd, file));
    // The file may become the only copy, so its name must survive a power loss too. Windows cannot open a directory.
    if (process.platform !== "win32") {
        const directory = await fs.promises.open(".", "r");
        await directory.sync().finally(() => directory.close());
    }
    await succeeding(cluster.kubectl.run(inRestoreJob(cluster, request, "saved")), "report the safety copy");
}

/** The command that restores the safety copy. Undefined without one, or if the record of the safety backup is gone. */
export function undoCommand(view: View, request: Request): string | undefined {
    const { cluster } = view;
    const source = request.safety === "file" ? safetyCopyName(cluster, request.request) : findSafetyBackup(view);
    return source && request.safety !== "none" ? cluster.command(restoreWords(request, source)) : undefined;
}

function findSafetyBackup(view: View): string | undefined {
    const { proven = "", "proven-run": run } = findBackupResults(view) ?? {};
    const isSafetyBackup = run && run === findObject(view, "Job", view.cluster.names.safetyNow)?.metadata?.uid;
    const name = parseBackupName(proven.split("/").at(-1)!);
    return isSafetyBackup && name ? `backup:${name}` : undefined;
}
