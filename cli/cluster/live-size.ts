/** How much space the current keys need. etcd cannot tell them from their history, so `reclaim` records what it has left. */
import { succeeding } from "./kubectl";
import type { View } from "./view";

const VALID_SECONDS = 3600;

const clusterTime = ({ members }: View): number => Math.max(...members.map(({ report }) => report?.time ?? 0));

export async function recordLiveBytes(view: View, bytes: number): Promise<void> {
    const { kubectl, names } = view.cluster;
    const patch = JSON.stringify({ data: { reclaimed: `${clusterTime(view)} ${bytes}` } });
    const flags = ["--field-manager=etcd-cluster", "--type=merge", `--patch=${patch}`];
    await succeeding(kubectl.run(["patch", "configmap", names.clusterState, ...flags]), "record the database's size");
}

/** 0 unless that was measured recently. */
export function liveBytes(view: View): number {
    const [time = NaN, bytes = 0] = view.state?.reclaimed?.split(" ").map(Number) ?? [];
    return clusterTime(view) - time < VALID_SECONDS ? bytes : 0;
}
