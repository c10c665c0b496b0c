/** Saves the keys that a restore replaces to a local file, for a cluster without a store. Client writes are stopped meanwhile. */
import * as fs from "fs";

import { downloadSnapshot } from "../backups/snapshot-file";
import type { Cluster } from "../cluster/cluster";
import { withMember } from "../cluster/connection";
import { succeeding } from "../cluster/kubectl";
import type { View } from "../cluster/view";
import { log } from "../terminal/output";
import { fetchRestoreStatus, inRestoreJob } from "./restore-job";

/** The name is in the working directory. It comes from the request, so that a second run of the command finds the file. */
export const safetyCopyName = ({ name }: Cluster, request: string): string =>
    `${name}-before-restore-${request.split(" ")[1]!}.db`;

/** Saves the copy if the Job waits for it now. */
export async function saveSafetyCopyIfDue(view: View, request: string): Promise<void> {
    const { cluster } = view;
    if ((await fetchRestoreStatus(cluster, request))?.needs !== "safety-copy") {
        return;
    }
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
