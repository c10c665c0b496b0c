// Checks whether a Job has succeeded, and reports why not. A failed Job never recovers, so a failure ends the wait.
import { isPlainObject, type PlainObject } from "../shared/values";
import { nameOf, namespaceOf } from "./annotations";
import type { Target } from "./apply";
import { podProblems, warningsAbout } from "./pods";
import { nested } from "./state";
import type { Judgement } from "./wait";

/**
 * The failure reasons that end the official provider's wait. For any other (a pod failure policy), it keeps waiting.
 */
const FINAL = new Set(["BackoffLimitExceeded", "DeadlineExceeded"]);

/** Returns a checker for polling one Job. It remembers pod problems, because a failing Job may delete its pods. */
export function jobJudge(target: Target): (live: PlainObject) => Promise<Judgement> {
    const pods = new Map<string, readonly string[]>();
    return async (live) => {
        const done = isJobReady(live);
        for (const [pod, problems] of done ? [] : await podProblems(target, live)) {
            pods.set(pod, problems);
        }
        const failure = failureOf(live);
        return {
            done,
            failed: failure !== undefined,
            progress: progressOf(live),
            warnings: () => warningsAbout(target, live),
            problems: () => [...[...pods.values()].flat(), ...(failure === undefined ? [] : [failure])],
        };
    };
}

export function isJobReady(live: PlainObject): boolean {
    return hasStarted(live) && failureOf(live) === undefined && condition(live, "Complete") !== undefined;
}

function hasStarted(live: PlainObject): boolean {
    return nested(live, "status", "startTime") !== undefined;
}

/** Returns the condition of that type if its status is True. */
function condition(live: PlainObject, type: string): PlainObject | undefined {
    const all = nested(live, "status", "conditions");
    return (Array.isArray(all) ? all.filter(isPlainObject) : []).find(
        (one) => one["type"] === type && one["status"] === "True",
    );
}

function failureOf(live: PlainObject): string | undefined {
    const failed = hasStarted(live) ? condition(live, "Failed") : undefined;
    const reason = String(failed?.["reason"] ?? "");
    return failed && FINAL.has(reason) ? `[${reason}] ${String(failed["message"] ?? "")}` : undefined;
}

function progressOf(live: PlainObject): string {
    const namespace = namespaceOf(live);
    const name = namespace === "default" ? nameOf(live) : `${namespace}/${nameOf(live)}`;
    if (!hasStarted(live)) {
        return `Waiting for Job "${name}" to start`;
    }
    const count = (key: string): string => String(nested(live, "status", key) ?? 0);
    const counts = `(Active: ${count("active")} | Succeeded: ${count("succeeded")} | Failed: ${count("failed")})`;
    return `Waiting for Job "${name}" to succeed ${counts}`;
}
