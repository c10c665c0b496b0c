/**
 * Arguments that are or contain Outputs. Manifests are written for plain options, and `resolved` delays just those parts that read
 * such an argument. Each part is unknown, secret or dependent on another resource only if an argument that it read is. That
 * matters: the engine replaces a resource whose immutable field is unknown.
 */
import * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../args";
import { isUnresolved, unknownOutput } from "../util/unresolved";
import { optionOf, OPTIONS, resolve, type EtcdOptions } from "./options";
import { KEYS } from "../features";
import type { Key, PlainArgs } from "./setting";
import { awaitArguments, type AwaitedArguments } from "../validation/awaited";

interface Source {
    args: EtcdClusterArgs;
    /** Undefined if all arguments are plain. */
    awaited?: Promise<AwaitedArguments>;
}

const sources = new WeakMap<EtcdOptions, Source>();

/** Ends a computation that has read an argument without a value. */
const PENDING = new Error("an argument is not resolved");

/** Computes something from the options. It may run twice, so it must register no resource. */
type Build<T> = (options: EtcdOptions, args: PlainArgs) => T;

/** The options for these valid arguments. */
export function optionsOf(args: EtcdClusterArgs): EtcdOptions {
    if (!isUnresolved(args)) {
        const options = resolve(args as PlainArgs);
        sources.set(options, { args });
        return options;
    }
    const options = {} as EtcdOptions;
    sources.set(options, { args, awaited: awaitArguments(args) });
    const entries = OPTIONS.map(([key, setting]) => {
        const option = resolved(options, (_, plain) => optionOf(key, setting, plain));
        return [key, setting.layout && isUnresolved(option) ? setting.layout.option(args as PlainArgs) : option];
    });
    return Object.assign(options, Object.fromEntries(entries) as object);
}

/** The result of `build`. It is an Output only if `build` reads an unresolved argument. */
export function resolved<T>(options: EtcdOptions, build: Build<T>): T | pulumi.Output<T> {
    const { args, awaited } = sources.get(options) ?? { args: {} };
    if (awaited === undefined) {
        return build(options, args as PlainArgs);
    }
    const now = attempt(args, build);
    if (now.done) {
        return now.value;
    }
    const later = awaited.then(({ values, problems }) => {
        // The component's hook reports the problems and stops the program.
        if (problems !== undefined) {
            return unknownOutput<T>();
        }
        const outcome = attempt(values, build);
        const used = pulumi.all(outcome.read.map((key): unknown => args[key]));
        return used.apply(() => (outcome.done ? outcome.value : unknownOutput<T>()));
    });
    // pulumi.output(later) would merge the Outputs inside the result, so one generated value would make all of it unknown.
    return pulumi.output(undefined).apply((): unknown => later) as pulumi.Output<T>;
}

/** The options with some values replaced. Inside `resolved`, a computation may see the original ones. */
export function overridden(options: EtcdOptions, values: Partial<EtcdOptions>): EtcdOptions {
    const result = Object.create(options, Object.getOwnPropertyDescriptors(values)) as EtcdOptions;
    sources.set(result, sources.get(options) ?? { args: {} });
    return result;
}

/** Resolves when all arguments have, or are found to be unknown. Undefined if they are all plain. */
export const awaitedArguments = (options: EtcdOptions): Promise<AwaitedArguments> | undefined =>
    sources.get(options)?.awaited;

type Attempt<T> = { read: Key[] } & ({ done: true; value: T } | { done: false });

/** Runs `build` until it finishes or reads an unresolved argument, and notes the arguments that it reads. */
function attempt<T>(args: EtcdClusterArgs, build: Build<T>): Attempt<T> {
    const read = new Set<Key>();
    const argument = (key: Key): unknown => {
        read.add(key);
        if (isUnresolved(args[key])) {
            throw PENDING;
        }
        return args[key];
    };
    const plain = withGetters<PlainArgs>(KEYS.map((key) => [key, () => argument(key)]));
    const options = withGetters<EtcdOptions>(OPTIONS.map(([key, each]) => [key, () => optionOf(key, each, plain)]));
    sources.set(options, { args: plain });
    try {
        return { done: true, value: build(options, plain), read: [...read] };
    } catch (error) {
        if (error !== PENDING) {
            throw error;
        }
        return { done: false, read: [...read] };
    }
}

const withGetters = <T>(getters: [string, () => unknown][]): T =>
    Object.defineProperties({}, Object.fromEntries(getters.map(([key, get]) => [key, { get, enumerable: true }]))) as T;
