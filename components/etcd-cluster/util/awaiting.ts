/** Waits for the values of Outputs. */
import * as pulumi from "@pulumi/pulumi";

import { stringsIn } from "./redact";
import { isKnown } from "./sdk-internals";
import { isUnresolved } from "./unresolved";

/** Waits for a value. Returns an Output if the value is unknown, as it can be during a preview. */
export async function awaitValue(value: unknown): Promise<{ value: unknown; secret: boolean }> {
    const output: pulumi.Output<unknown> = pulumi.output(value);
    const found = (await isKnown(output)) ? await new Promise((resolve) => output.apply(resolve)) : output;
    return { value: found, secret: await pulumi.isSecret(output) };
}

/** The value without Outputs, or undefined if any part of it is unknown. */
export async function known<T>(input: unknown): Promise<T | undefined> {
    const { value } = await awaitValue(input);
    return isUnresolved(value) ? undefined : (value as T);
}

/** Outside a preview, an ID is unknown only if the engine has skipped its resource. */
export const isUnknownInUpdate = async (output: pulumi.Output<unknown>): Promise<boolean> =>
    !pulumi.runtime.isDryRun() && pulumi.Output.isInstance((await awaitValue(output)).value);

/**
 * Resolves Outputs, including secrets, for comparison only. A value that the preview does not know is taken from `fallback`; the
 * update compares it again. The strings in secrets are added to `secrets`.
 */
export async function unwrap(
    inputs: Record<string, unknown>,
    fallback: Record<string, unknown> = {},
    secrets: string[] = [],
): Promise<Record<string, unknown>> {
    const entries = Object.entries(inputs).map(async ([key, value]): Promise<[string, unknown]> => {
        const { value: found, secret } = await awaitValue(value);
        const known = pulumi.Output.isInstance(found) ? fallback[key] : found;
        if (secret) {
            secrets.push(...stringsIn(known));
        }
        return [key, known];
    });
    return Object.fromEntries(await Promise.all(entries));
}
