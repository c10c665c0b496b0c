/**
 * Helpers for unresolved values: Outputs and Promises, whose content is known only while the engine runs. The command
 * `etcd-cluster` loads this file with the settings, so only an actual Output may load the Pulumi SDK, which takes seconds.
 */
import type * as pulumi from "@pulumi/pulumi";
import { createRequire } from "module";

/** The type without Outputs and Promises, at any depth. */
export type Plain<T> = T extends pulumi.OutputInstance<unknown> | Promise<unknown>
    ? never
    : T extends object
      ? { [K in keyof T]: Plain<T[K]> }
      : T;

const loadSdk = () => createRequire(__filename)("@pulumi/pulumi") as typeof pulumi;

/** The SDK marks an Output with this field, so that other copies of the SDK recognize it. */
export const isOutputOrPromise = (value: unknown): boolean =>
    (value as { __pulumiOutput?: unknown } | undefined)?.__pulumiOutput === true || value instanceof Promise;

/** Whether the value is an Output or a Promise, or contains one. */
export function isUnresolved(value: unknown, seen = new Set<unknown>()): boolean {
    if (isOutputOrPromise(value)) {
        return true;
    }
    if (typeof value !== "object" || value === null || seen.has(value)) {
        return false;
    }
    seen.add(value);
    return Object.values(value).some((part) => isUnresolved(part, seen));
}

/** Applies `compute` to the input. The result is an Output only if the input is unresolved. */
export const derive = <T, U>(input: T, compute: (value: pulumi.Unwrap<T>) => U): U | pulumi.Output<U> =>
    isUnresolved(input) ? loadSdk().output(input).apply(compute) : compute(input as pulumi.Unwrap<T>);
