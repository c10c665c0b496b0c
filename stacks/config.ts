/**
 * Converts a stack's configuration to the component's normalized arguments. It does not validate: a value that
 * cannot be converted is passed on unchanged, so that the component reports it with all other problems.
 */
import * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../components";
import { attempt, EACH_SETTING, integer, normalized, type AnySetting } from "../components/etcd-cluster/for-stacks";
import { warnAboutConfig } from "./config-warnings";

const SETTINGS = new Map<string, AnySetting>(EACH_SETTING);

export function clusterArgs(config = new pulumi.Config(), ownKeys: string[] = []): EtcdClusterArgs {
    const prefix = `${config.name}:`;
    // Unknown keys are passed on too, so that the component reports typos.
    const set = Object.keys(pulumi.runtime.allConfig())
        .filter((key) => key.startsWith(prefix))
        .map((key) => key.slice(prefix.length))
        .filter((key) => !ownKeys.includes(key));
    const keys = [...new Set([...SETTINGS.keys(), ...set])];
    // Secrets are read as plain values so that they can be validated. The component marks them as secret again.
    const texts = keys.map((key) => [key, pulumi.runtime.getConfig(`${prefix}${key}`)] as const);
    warnAboutConfig(config.name, ownKeys);
    return argsOfConfig(Object.fromEntries(texts));
}

/** `texts` has the value of each key as the engine passes it. */
export function argsOfConfig(texts: Record<string, string | undefined>): EtcdClusterArgs {
    const entries = Object.entries(texts).map(([key, text]): [string, unknown] => [
        key,
        text === undefined || text === "" ? undefined : valueOf(text, SETTINGS.get(key)),
    ]);
    return normalized(Object.fromEntries(entries.filter(([, value]) => value !== undefined)));
}

/** Converts a key's text. Returns undefined for the placeholders that mean "not set" in Pulumi.yaml, such as 0, {} and []. */
function valueOf(text: string, setting?: AnySetting): unknown {
    switch (setting?.kind) {
        case "integer": {
            const value = integer(text) ?? text;
            return setting.default === undefined && value === (setting.unset ?? 0) ? undefined : value;
        }
        case "integers":
        case "texts":
        case "object":
            return structure(text);
        default:
            return text;
    }
}

/** The engine passes lists and maps as JSON. Any other text may be a single item of a list. */
function structure(text: string): unknown {
    const value = /^\s*[[{]/.test(text) ? (attempt(() => JSON.parse(text) as object) ?? text) : text;
    return Object.keys(value).length === 0 ? undefined : value;
}
