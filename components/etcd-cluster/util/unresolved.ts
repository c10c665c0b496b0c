/** Helpers for unresolved values: Outputs and Promises, whose content is known only while the engine runs. */
import * as pulumi from "@pulumi/pulumi";

/** Whether the value is unresolved, or is an array with an unresolved element. */
export const isUnresolved = (value: unknown): boolean =>
    pulumi.Output.isInstance(value) || value instanceof Promise || (Array.isArray(value) && value.some(isUnresolved));

/** Whether any property of the object is unresolved. */
export const hasUnresolved = (values: object): boolean => Object.values(values).some(isUnresolved);

/**
 * Applies `compute` to the inputs. The result is an Output only if an input is unresolved. Plain values stay plain, so
 * that replacing one resource does not replace another.
 */
export function derive<T extends Record<string, unknown>, U>(
    inputs: { [K in keyof T]: pulumi.Input<T[K]> },
    compute: (values: T) => U,
): pulumi.Input<U> {
    return hasUnresolved(inputs) ? pulumi.output(inputs).apply((values) => compute(values as T)) : compute(inputs as T);
}

/** Waits for a value. Returns the Output itself if its value is unknown, as it can be during a preview. */
export async function awaitValue(value: unknown): Promise<{ value: unknown; secret: boolean }> {
    const output: pulumi.Output<unknown> = pulumi.output(value);
    const { isKnown, isSecret } = output as unknown as Record<"isKnown" | "isSecret", Promise<boolean>>;
    const known = await isKnown;
    return { value: known ? await new Promise((resolve) => output.apply(resolve)) : output, secret: await isSecret };
}
