// Decides when a created or updated object is ready, and whether a refreshed one is healthy. Kinds without a check are
// always both.
import { isPlainObject, type PlainObject } from "../shared/values";
import { skipsAwait } from "./annotations";
import type { Target } from "./apply";
import { deploymentHealth } from "./deployment";
import { jobJudge } from "./job";
import { podProblems } from "./pods";
import { judgeService, serviceHealth } from "./service";
import { nested } from "./state";
import type { Judgement } from "./wait";
import { ownReadiness } from "./wait-for";

type Checker = (live: PlainObject) => Promise<Judgement>;

/**
 * Returns the checker for pulumi.com/waitFor or for the target's kind, or undefined if there is nothing to wait for.
 */
export function readiness(target: Target, inputs: PlainObject): Checker | undefined {
    return skipsAwait(inputs) ? undefined : (ownReadiness(inputs) ?? readinessOfKind(target));
}

/** Returns the checker for a refresh. Like the official provider, it honors skipAwait but ignores waitFor. */
export function health(target: Target, inputs: PlainObject): Checker | undefined {
    if (skipsAwait(inputs)) {
        return undefined;
    }
    switch (`${target.type.apiVersion}/${target.type.kind}`) {
        case "apps/v1/Deployment":
            return (live) => deploymentHealth(target, live);
        case "v1/Service":
            return (live) => serviceHealth(target, live);
        default:
            return readinessOfKind(target);
    }
}

function readinessOfKind(target: Target): Checker | undefined {
    switch (`${target.type.apiVersion}/${target.type.kind}`) {
        case "apps/v1/StatefulSet":
            return async (live) => judgeStatefulSet(target, live);
        case "batch/v1/Job":
            return jobJudge(target);
        case "v1/Service":
            return (live) => judgeService(target, live);
        case "v1/Pod":
            return async (live) => judgePod(live);
        default:
            return undefined;
    }
}

function count(object: PlainObject, ...path: string[]): number {
    return Number(nested(object, ...path) ?? 0);
}

function judgeStatefulSet(target: Target, live: PlainObject): Judgement {
    const generation = count(live, "metadata", "generation");
    const replicas = Number(nested(live, "spec", "replicas") ?? 1);
    const ready = count(live, "status", "readyReplicas");
    const updated = count(live, "status", "updatedReplicas");
    const current = String(nested(live, "status", "currentRevision") ?? "");
    const next = String(nested(live, "status", "updateRevision") ?? "");
    const observed = count(live, "status", "observedGeneration") >= generation;
    const all = observed && count(live, "status", "replicas") === replicas && ready === replicas;
    const onDelete = generation > 1 && nested(live, "spec", "updateStrategy", "type") === "OnDelete";
    const revisionReady = onDelete || (current !== "" && current === next);
    const replicasReady = all && (onDelete || count(live, "status", "currentReplicas") === replicas);
    // During a rollout, Ready pods on the old revision do not count as progress.
    const shown = observed && revisionReady ? ready : Math.min(ready, updated);
    return {
        done: replicasReady && revisionReady,
        progress: statefulSetProgress(generation, replicasReady, `${shown}/${replicas} Pods ready`),
        problems: async () => [
            ...(replicasReady ? [] : [`${shown} out of ${replicas} replicas succeeded readiness checks`]),
            ...(revisionReady
                ? []
                : [`StatefulSet controller failed to advance from revision "${current}" to revision "${next}"`]),
            ...[...(await podProblems(target, live)).values()].flat(),
        ],
    };
}

function statefulSetProgress(generation: number, replicasReady: boolean, pods: string): string {
    if (generation <= 1) {
        return `[1/2] Waiting for StatefulSet to create Pods (${pods})`;
    }
    return replicasReady
        ? "[2/3] Waiting for StatefulSet to update .status.currentRevision"
        : `[1/3] Waiting for StatefulSet update to roll out (${pods})`;
}

function judgePod(live: PlainObject): Judgement {
    const conditions = nested(live, "status", "conditions");
    const ready = (Array.isArray(conditions) ? conditions.filter(isPlainObject) : []).find(
        (condition) => condition["type"] === "Ready",
    );
    const phase = nested(live, "status", "phase");
    return {
        done: phase === "Succeeded" || ready?.["status"] === "True",
        progress: "Waiting for Pod to become ready",
        problems: () => [`Pod is in phase ${String(phase ?? "Pending")}: ${String(ready?.["message"] ?? "not ready")}`],
    };
}
