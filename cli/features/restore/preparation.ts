/** Follows the restore Job until it has a plan, and sends it the file that it may need. Nothing has changed at that point. */
import type { V1Pod } from "@kubernetes/client-node";

import { parseRestoreFailure, RESTORE_CONTAINER, type PreparedRestore } from "../../../backup-restore/contract";
import { poll } from "../../../components/etcd-cluster/for-cli";
import { sendFile } from "../../backups/snapshot-file";
import { inRestoreJob, type Cluster } from "../../cluster/cluster";
import { containerStatuses, findPodFailure, pollJob } from "../../cluster/pods";
import { fetchRestoreStatus } from "../../recovery/restore-job";
import { Refusal } from "../../terminal/errors";
import { formatSize, log, logOnce } from "../../terminal/output";
import type { Source } from "./source";

const POLL_MS = 700;
/** How long the pod may take to start. Afterwards it has its own timeouts. */
const START_MINUTES = 10;

export async function awaitPreparation(
    cluster: Cluster,
    request: string,
    { snapshot }: Source,
): Promise<PreparedRestore> {
    const job = cluster.names.restoreNow;
    const report = logOnce();
    const began = performance.now();
    let pod: V1Pod | undefined;
    let toSend = snapshot;
    log(`- Job ${job} is testing the source. It changes nothing yet`);
    const prepared = await poll({ everyMs: POLL_MS }, async () => {
        const { pods, obstacle } = await pollJob(cluster, job);
        if (pod && pods?.every(({ metadata }) => metadata?.uid !== pod!.metadata?.uid)) {
            throw new Refusal(`the pod of Job ${job} was deleted, perhaps by another restore. Run the command again.`);
        }
        pod = pods?.at(-1) ?? pod;
        throwIfFailed(pod);
        const status = leadState(pod)?.running && (await fetchRestoreStatus(cluster, request));
        if (!status && !leadState(pod)?.running && performance.now() - began > START_MINUTES * 60_000) {
            throw new Error(
                `the pod of Job ${job} did not start within ${START_MINUTES} min: ${obstacle ?? "no reason"}`,
            );
        }
        [obstacle && `waiting: ${obstacle}`, status?.doing].forEach((line) => line && report(line));
        if (status?.needs === "file" && toSend) {
            log(`- uploading ${formatSize(toSend.size)}`);
            await sendFile(cluster, inRestoreJob(cluster, request, "receive"), toSend.path);
            toSend = undefined;
        }
        return status?.prepared;
    });
    return prepared!;
}

const leadState = (pod?: V1Pod) => pod && containerStatuses(pod).find(({ name }) => name === RESTORE_CONTAINER)?.state;

/** Unless they are killed, the couriers' failures reach the user through the leading container. */
function throwIfFailed(pod?: V1Pod): void {
    const killed = pod && containerStatuses(pod).find(({ state }) => state?.terminated?.reason === "OOMKilled");
    if (killed) {
        throw new Error(
            `container ${killed.name} of the restore ran out of memory. Raise the memory limit in resources, or for a courier in helperResources. Nothing was changed.`,
        );
    }
    if (!pod || !(leadState(pod)?.terminated ?? pod.status?.phase === "Failed")) {
        return;
    }
    const message = findPodFailure(pod, RESTORE_CONTAINER) ?? "the pod ended without a message";
    const { text, isFault } = parseRestoreFailure(message);
    throw isFault ? new Error(`${text}. Nothing was changed.`) : new Refusal(`${text}.`);
}
