/**
 * Rewrites the arguments as people type them to the spellings that validation accepts. It leaves valid values and Outputs in place,
 * so it can run again once the Outputs have resolved. It never fails: what it cannot read is left for validation to report.
 */
import { SETTINGS } from "../topics";
import type { EtcdClusterArgs } from "../types";
import { mapOf } from "../values/respell";
import type { Key } from "../values/setting";

const settings = mapOf((key) => {
    const setting = Object.hasOwn(SETTINGS, key) ? SETTINGS[key as Key] : undefined;
    return setting?.secret || setting?.verbatim ? undefined : setting;
});

export const normalized = (args: EtcdClusterArgs): EtcdClusterArgs => settings(args) ?? args;
