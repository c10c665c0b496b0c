/**
 * The only uses of what the Pulumi SDK does not declare. It has no public way to ask whether an Output is unknown, to create
 * one that is, or to give one a dependency without waiting for it.
 * A test runs this file against the oldest and the newest supported SDK.
 */
import * as pulumi from "@pulumi/pulumi";
import * as state from "@pulumi/pulumi/runtime/state";

interface Internals {
    isKnown: Promise<boolean>;
    promise(withUnknowns: true): Promise<unknown>;
}

const internalsOf = (output: pulumi.Output<unknown>): Internals => output as unknown as Internals;

export const isKnown = (output: pulumi.Output<unknown>): Promise<boolean> => internalsOf(output).isKnown;

export const unknownOutput = <T>(): pulumi.Output<T> =>
    pulumi.output((pulumi as unknown as { unknown: unknown }).unknown) as pulumi.Output<T>;

type OutputConstructor = new (
    resources: pulumi.Resource[],
    value: Promise<undefined>,
    isKnown: Promise<boolean>,
    isSecret: Promise<boolean>,
    allResources: Promise<pulumi.Resource[]>,
) => pulumi.Output<undefined>;

/** An Output without a value that resolves before `resource` exists. A resource that uses it is still registered afterwards. */
export function dependencyOn(resource: pulumi.Resource | Promise<pulumi.Resource>): pulumi.Output<undefined> {
    const Output = pulumi.Output as unknown as OutputConstructor;
    const resources = Promise.all([resource]);
    return new Output([], Promise.resolve(undefined), Promise.resolve(true), Promise.resolve(false), resources);
}

/**
 * The value that a resource was given for an input: undefined if it was omitted, and an object if it is unknown. The SDK gives
 * a resource an Output for each input, even if its class declares none, and a preview calls an omitted one unknown too.
 */
export const rawInput = (resource: pulumi.Resource, key: string): Promise<unknown> | undefined =>
    (resource as unknown as Record<string, Internals | undefined>)[key]?.promise(true);

/** Identifies one run of the engine, also in the provider for other languages, which resets the SDK for each component. */
export const monitorAddress = (): string | undefined =>
    (state as unknown as { getStore(): { settings: { options: { monitorAddr?: string } } } }).getStore().settings
        .options.monitorAddr;
