/** Waits for the Job that makes a new `backup.volume` writable, which may outlast `pulumi up`. */
import type { V1Job } from "@kubernetes/client-node";

import { poll } from "../../../components/etcd-cluster/for-cli";
import type { Cluster } from "../../cluster/cluster";
import { logOnce } from "../../terminal/output";

/** The Job needs two pods. If it takes longer, the backup's own failure says why. */
const LIMIT_MS = 120_000;

/** A backup would fail meanwhile, and also hold up that Job: the kubelet does not change a local volume that another pod uses. */
export async function awaitNewVolume(cluster: Cluster): Promise<void> {
    const name = cluster.names.backupVolume;
    const report = logOnce();
    await poll({ limitMs: LIMIT_MS }, async () => {
        // The creation of the backup's Job reports an API server that cannot be asked.
        const job = await cluster.get<V1Job>("job", name).catch(() => undefined);
        const isWorking = job?.spec?.suspend === false;
        if (isWorking) {
            report(`waiting: Job ${name} is making the new volume writable`);
        }
        return !isWorking;
    });
}
