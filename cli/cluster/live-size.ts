/** The size of the current keys. etcd cannot distinguish them from their history, so `reclaim` records the size that it leaves. */
import { clusterTime, type View } from "./view";

const VALID_SECONDS = 3600;

export async function recordLiveBytes(view: View, bytes: number): Promise<void> {
    const reclaimed = `${clusterTime(view)} ${bytes} ${view.state?.formed}`;
    await view.cluster.patchState({ reclaimed }, "record the database's size");
}

/** The recorded size, or 0 if the record is old or has another cluster ID, as it has after a restore. */
export function liveBytes(view: View): number {
    const [time, bytes, clusterId] = view.state?.reclaimed?.split(" ") ?? [];
    const isRecent = (clusterTime(view) ?? Infinity) - Number(time) < VALID_SECONDS;
    return isRecent && clusterId === view.state?.formed ? Number(bytes) : 0;
}
