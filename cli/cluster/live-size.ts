/** How much space the current keys need. etcd cannot tell them from their history, so `reclaim` records what it has left. */
import { succeeding } from "./kubectl";
import { clusterTime, type View } from "./view";

const VALID_SECONDS = 3600;

export async function recordLiveBytes(view: View, bytes: number): Promise<void> {
    const { kubectl, names } = view.cluster;
    const patch = JSON.stringify({ data: { reclaimed: `${clusterTime(view)} ${bytes} ${view.state?.formed}` } });
    const flags = ["--field-manager=etcd-cluster", "--type=merge", `--patch=${patch}`];
    await succeeding(kubectl.run(["patch", "configmap", names.clusterState, ...flags]), "record the database's size");
}

/** 0 unless that was measured recently. A restore brings other data, and a new cluster ID. */
export function liveBytes(view: View): number {
    const [time, bytes, clusterId] = view.state?.reclaimed?.split(" ") ?? [];
    const isRecent = (clusterTime(view) ?? Infinity) - Number(time) < VALID_SECONDS;
    return isRecent && clusterId === view.state?.formed ? Number(bytes) : 0;
}
