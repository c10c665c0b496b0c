// Checks during a refresh whether a Deployment is available and has finished its rollout.
import type { PlainObject } from "../shared/values";
import { annotation } from "./annotations";
import type { Target } from "./apply";
import { isOwnedBy, podProblems, selectorOf } from "./pods";
import { nested, objects } from "./state";
import { objectPath } from "./types";
import type { Judgement } from "./wait";

const REVISION = "deployment.kubernetes.io/revision";

export async function deploymentHealth(target: Target, live: PlainObject): Promise<Judgement> {
    const replicaSet = await currentReplicaSet(target, live);
    if (!replicaSet) {
        return { done: false, problems: () => ["the Deployment has no ReplicaSet for its current revision"] };
    }
    const desired = Number(nested(replicaSet, "spec", "replicas") ?? 1);
    const ready = Number(nested(replicaSet, "status", "readyReplicas") ?? 0);
    // The first revision replaces no pods, so it has no rollout to finish.
    const rolledOut =
        annotation(live, REVISION) === "1" || condition(live, "Progressing")?.["reason"] === "NewReplicaSetAvailable";
    const problems = [
        ...(condition(live, "Available") ? [] : ["the Deployment is not Available"]),
        ...(rolledOut ? [] : ["the Deployment's rollout has not finished"]),
        ...(ready >= desired ? [] : [`${ready} of ${desired} pods of the current revision are Ready`]),
    ];
    return {
        done: problems.length === 0,
        problems: async () => [...problems, ...[...(await podProblems(target, replicaSet)).values()].flat()],
    };
}

/** Returns the condition of that type if its status is True. */
function condition(live: PlainObject, type: string): PlainObject | undefined {
    return objects(nested(live, "status", "conditions")).find(
        (one) => one["type"] === type && one["status"] === "True",
    );
}

async function currentReplicaSet(target: Target, live: PlainObject): Promise<PlainObject | undefined> {
    const path = objectPath({ ...target.type, kind: "ReplicaSet", plural: "replicasets" }, target.namespace);
    const list = await target.rest({ method: "GET", path, query: selectorOf(live) });
    return objects(list["items"]).find(
        (one) => isOwnedBy(one, live) && annotation(one, REVISION) === annotation(live, REVISION),
    );
}
