/** The arguments with all defaults applied. Manifests are built from these options. */
import type { EtcdClusterArgs } from "../args";
import type { Plain } from "../util/unresolved";
import { EACH_SETTING, type SettingsTable } from "../features";
import type { AnySetting, Key, PlainArgs } from "./setting";

type Known = Key & keyof SettingsTable;

type Option<K extends Known> = SettingsTable[K] extends { option: (args: PlainArgs) => infer Value }
    ? Value
    : SettingsTable[K] extends { defaultText: string }
      ? Plain<EtcdClusterArgs[K]>
      : NonNullable<Plain<EtcdClusterArgs[K]>>;

/**
 * Excludes secrets. An option is undefined only if it has no default or Kubernetes chooses it.
 *
 * The types are those of the resolved values. Unless its setting is `plain`, an option may still be an Output, so compute with it
 * only inside `resolved` (outputs.ts). It is safe to pass it to a resource, and to test whether it is set.
 */
export type EtcdOptions = { [K in Known as SettingsTable[K] extends { secret: true } ? never : K]: Option<K> };

/** The settings that have an option. */
export const OPTIONS = EACH_SETTING.filter(([, { secret }]) => !secret);

export const optionOf = (key: Key, setting: AnySetting, args: PlainArgs): unknown =>
    setting.default === undefined && setting.option ? setting.option(args) : (args[key] ?? setting.default);

/** Applies the defaults. The arguments must be valid. */
export const resolve = (args: PlainArgs): EtcdOptions =>
    Object.fromEntries(OPTIONS.map(([key, setting]) => [key, optionOf(key, setting, args)])) as EtcdOptions;
