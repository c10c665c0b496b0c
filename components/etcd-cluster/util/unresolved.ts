/** Helpers for unresolved values: Outputs and Promises, whose content is known only while the engine runs. */
import * as pulumi from "@pulumi/pulumi";

/** The type without Outputs and Promises, at any depth. */
export type Plain<T> = T extends pulumi.OutputInstance<unknown> | Promise<unknown>
    ? never
    : T extends object
      ? { [K in keyof T]: Plain<T[K]> }
      : T;

export const isOutputOrPromise = (value: unknown): boolean =>
    pulumi.Output.isInstance(value) || value instanceof Promise;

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
export const derive = <T, U>(input: pulumi.Input<T>, compute: (value: T) => U): pulumi.Input<U> =>
    isUnresolved(input) ? pulumi.output(input).apply((value) => compute(value as T)) : compute(input as T);

/** Waits for a value. Returns an Output if the value is unknown, as it can be during a preview. */
export async function awaitValue(value: unknown): Promise<{ value: unknown; secret: boolean }> {
    const output: pulumi.Output<unknown> = pulumi.output(value);
    const { isKnown, isSecret } = output as unknown as Record<"isKnown" | "isSecret", Promise<boolean>>;
    const known = await isKnown;
    return { value: known ? await new Promise((resolve) => output.apply(resolve)) : output, secret: await isSecret };
}

/** Outside a preview, an output is unknown only if the engine has skipped its resource. */
export const isUnknownInUpdate = async (output: pulumi.Output<unknown>): Promise<boolean> =>
    !pulumi.runtime.isDryRun() && pulumi.Output.isInstance((await awaitValue(output)).value);

/** An Output without a value. The SDK does not declare the type of its marker. */
export const unknownOutput = <T>(): pulumi.Output<T> =>
    pulumi.output((pulumi as unknown as { unknown: unknown }).unknown) as pulumi.Output<T>;
