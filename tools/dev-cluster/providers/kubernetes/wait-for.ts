// Implements pulumi.com/waitFor, which replaces the built-in readiness check with the program's own condition.
import { isPlainObject, type PlainObject } from "../shared/values";
import { annotation } from "./annotations";
import { nested } from "./state";
import type { Judgement } from "./wait";

const NAME = "pulumi.com/waitFor";
const FIELD = /^jsonpath=\{((?:\.[A-Za-z0-9_-]+)+)\}(?:=(.+))?$/;
const CONDITION = /^condition=([A-Za-z0-9_-]+)(?:=(.+))?$/;

/** Rejects unsupported expressions during the preview, before anything is created. */
export function checkWaitFor(inputs: PlainObject): void {
    const text = annotation(inputs, NAME);
    if (text !== undefined && !FIELD.test(text) && !CONDITION.test(text)) {
        throw new Error(
            `the stand-in Kubernetes plugin does not support ${NAME}: ${text}; it knows jsonpath={.a.b}, jsonpath={.a.b}=value, condition=TYPE and condition=TYPE=value`,
        );
    }
}

/**
 * Returns a checker for the annotation, if set. It tests that a field exists, a field's value, or a status condition.
 */
export function ownReadiness(inputs: PlainObject): ((live: PlainObject) => Promise<Judgement>) | undefined {
    const text = annotation(inputs, NAME) ?? "";
    const [, path, value] = FIELD.exec(text) ?? [];
    const [, type, status = "True"] = CONDITION.exec(text) ?? [];
    if (path === undefined && type === undefined) {
        return undefined;
    }
    return async (live) => {
        const found = type === undefined ? undefined : conditionOf(live, type);
        const done = type === undefined ? hasField(live, path!, value) : hasStatus(live, found, status);
        const why = typeof found?.["message"] === "string" ? `: ${found["message"]}` : "";
        return { done, progress: `Waiting for ${text}${why}`, problems: () => [`${text} is not fulfilled${why}`] };
    };
}

function hasField(live: PlainObject, path: string, value: string | undefined): boolean {
    const found = nested(live, ...path.split(".").slice(1));
    return !isOutdated(live) && (value === undefined ? found !== undefined : String(found) === value);
}

const same = (a: unknown, b: string) => String(a).toLowerCase() === b.toLowerCase();

function conditionOf(live: PlainObject, type: string): PlainObject | undefined {
    const conditions = nested(live, "status", "conditions");
    return Array.isArray(conditions)
        ? conditions.filter(isPlainObject).find((condition) => same(condition["type"], type))
        : undefined;
}

function hasStatus(live: PlainObject, condition: PlainObject | undefined, status: string): boolean {
    return condition !== undefined && !isOutdated(live, condition) && same(condition["status"], status);
}

/** A status or condition that was observed for an earlier generation of the object does not count. */
function isOutdated(live: PlainObject, condition?: PlainObject): boolean {
    const observed = condition?.["observedGeneration"] ?? nested(live, "status", "observedGeneration");
    return observed !== undefined && Number(observed) < Number(nested(live, "metadata", "generation") ?? 0);
}
