/** The finding about a StatefulSet without replicas. */
import { parseRolloutSize, ordinalsOf, REFRESHING_UPDATE } from "../../components/etcd-cluster/for-cli";
import { findPvc, podsOfJob, type View } from "../cluster/view";
import { SAFE, type Found } from "./finding";

export function scaledToZero(view: View): Found {
    const { cluster, statefulSet } = view;
    if (statefulSet?.spec?.replicas !== 0) {
        return undefined;
    }
    const size = previousSize(view);
    return {
        id: "scaled-to-zero",
        problem: "The StatefulSet is scaled to 0.",
        data: SAFE,
        advice: `This returns to ${size ? "the last known size" : "the stack's replicas"}. If you had set another size with kubectl, scale to that instead.`,
        next: size ? cluster.kubectlCommand(`scale statefulset ${cluster.name} --replicas=${size}`) : REFRESHING_UPDATE,
        manual: "docs/operations.md, 'Scale'",
    };
}

/**
 * The size before the scale to 0. Only the last rollout's result records it. The number of PVCs does not, because a scale-down
 * keeps them. But a PVC that is newer than that rollout shows a scale-up with kubectl.
 */
function previousSize(view: View): number | undefined {
    const result = podsOfJob(view, view.cluster.names.rollout)
        .map(({ status }) => status?.containerStatuses?.find((each) => each.name === "rollout")?.state?.terminated)
        .find((ended) => ended?.exitCode === 0);
    const size = parseRolloutSize(result?.message ?? "");
    if (size === undefined) {
        return undefined;
    }
    const added = ordinalsOf().filter((ordinal) => {
        const claim = findPvc(view, ordinal);
        return new Date(claim?.metadata?.creationTimestamp ?? 0) > new Date(result!.finishedAt!);
    });
    return Math.max(size, ...added.map((ordinal) => ordinal + 1));
}
