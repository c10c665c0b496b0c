/** The arguments with all defaults applied. Manifests are built from these options. */
import type { EtcdClusterArgs } from "../args";
import { EACH_SETTING, type SettingsTable } from "./settings";
import type { Key } from "./settings/setting";

type Known = Key & keyof SettingsTable;

type Option<K extends Known> = SettingsTable[K] extends { option: (args: EtcdClusterArgs) => infer Value }
    ? Value
    : SettingsTable[K] extends { defaultText: string }
      ? EtcdClusterArgs[K]
      : NonNullable<EtcdClusterArgs[K]>;

/** Excludes secrets. An option is undefined only if it has no default or Kubernetes chooses it. */
export type EtcdOptions = { [K in Known as SettingsTable[K] extends { secret: true } ? never : K]: Option<K> };

/** Applies the defaults. The arguments must be valid. */
export function resolve(args: EtcdClusterArgs): EtcdOptions {
    const entries = EACH_SETTING.filter(([, { secret }]) => !secret).map(([key, setting]) => [
        key,
        setting.default === undefined && setting.option ? setting.option(args) : (args[key] ?? setting.default),
    ]);
    return Object.fromEntries(entries) as EtcdOptions;
}
