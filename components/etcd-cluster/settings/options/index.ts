/**
 * Options are the arguments with their defaults applied. Most of them may be Outputs, so their type does not show them: the only
 * ways to reach one are the functions here. A part of a manifest is then unknown, secret or dependent on another resource
 * only if an option that it names is. That matters: the engine replaces a resource whose immutable field is unknown.
 */
import type * as pulumi from "@pulumi/pulumi";

import { derive, type Plain } from "../../util/unresolved";
import type { SettingsTable } from "../topics";
import type { EtcdClusterArgs } from "../types";
import type { Key, PlainArgs } from "../values/setting";

type KeysWith<Trait> = { [K in Key]: SettingsTable[K] extends Trait ? K : never }[Key];

type Option<K extends Key> = SettingsTable[K] extends { option: (args: EtcdClusterArgs) => infer Value }
    ? Plain<Value>
    : SettingsTable[K] extends { default: unknown } | { fallback: unknown }
      ? NonNullable<PlainArgs[K]>
      : PlainArgs[K];

/** Secrets have no option. */
export type OptionKey = Exclude<Key, KeysWith<{ secret: true }>>;

/** What is known at once about the objects that may contain Outputs. */
type Layouts = {
    [K in KeysWith<{ layout: object }>]: SettingsTable[K] extends { layout: { facts: (args: never) => infer Facts } }
        ? Facts
        : never;
};

/** The images that the pods run, and etcd's exact version. Their defaults come from the stack's state, so they are Outputs. */
export type Images = Record<"version" | "etcd" | "kubectl" | "rclone" | "node", pulumi.Input<string>>;

/** The options that cannot be Outputs, and those named in `K`, which have been resolved. */
export type Options<K extends OptionKey = never> = { [P in KeysWith<{ plain: string }> | K]: Option<P> } & {
    layout: Layouts;
    images: Images;
};

/** `Options` for a list of keys. */
export type OptionsIn<Keys extends readonly OptionKey[]> = Options<Keys[number]>;

/** All options, as they are if no argument is an Output. */
export type EtcdOptions = Options<OptionKey>;

type TextKey = { [K in OptionKey]: Option<K> extends string | undefined ? K : never }[OptionKey];
type OptionalKey = { [K in OptionKey]: undefined extends Option<K> ? K : never }[OptionKey];

const valueOf = (options: Options, key: OptionKey): unknown => (options as Record<string, unknown>)[key];

/** A text option as it is, only to pass it on to a resource. Validation refuses an Output that yields undefined. */
export const input = <K extends TextKey>(options: Options, key: K): Option<K> | pulumi.Output<NonNullable<Option<K>>> =>
    valueOf(options, key) as Option<K>;

/** An Output counts as set. */
export const isSet = (options: Options, key: OptionalKey): boolean => valueOf(options, key) !== undefined;

/** Calls `build` once the options in `keys` have their values. The result is an Output only if one of them is. */
export function resolved<K extends OptionKey, T>(
    options: Options,
    keys: readonly K[],
    build: (options: Options<NoInfer<K>>) => T,
): T | pulumi.Output<T> {
    return derive(inputsOf(options, keys), (values) => build({ ...options, ...values } as Options<K>));
}

/** The options in `keys`, with their Outputs unresolved. */
export const inputsOf = (options: Options, keys: readonly OptionKey[]): Record<string, unknown> =>
    Object.fromEntries(keys.map((key) => [key, valueOf(options, key)]));
