/** The cluster IDs that this stack has replaced by a restore or a recovery. Only their backups expire beside the current ID's. */
import { readField } from "../kubernetes";
import { DAY, errorMessage, log, SECOND, variable } from "../support";
import { Directory } from "./directory";
import { remoteName } from "./rclone";
import { checkForeign } from "./writer";

/** How long such an ID's last backup, its safety backups and its archive stay at least. */
export const REPLACED_GRACE = 7 * DAY;

export interface ReplacedCluster {
    clusterId: string;
    /** When it was replaced. */
    time: number;
}

/** A copy of a cluster has the original's records, so a directory with another writer is left out. `scratch` is a local directory. */
export async function listReplacedClusters(currentId: string, scratch: string): Promise<ReplacedCluster[]> {
    const record = await readField("configmap", variable("CLUSTER_STATE_NAME"), ".data.replaced-clusters").catch(
        (error: unknown) => {
            log(`the backups of earlier cluster IDs stay for now: ${errorMessage(error)}`);
            return "";
        },
    );
    const replaced: ReplacedCluster[] = [];
    for (const [, clusterId = "", seconds] of record.matchAll(/\b([0-9a-f]+):(\d+)\b/g)) {
        if (clusterId !== currentId && !(await checkForeign(new Directory(remoteName(clusterId)), scratch))) {
            replaced.push({ clusterId, time: Number(seconds) * SECOND });
        }
    }
    return replaced;
}
