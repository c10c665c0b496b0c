/**
 * Converts a stack's configuration to the component's arguments, by each setting's `kind`. It does not validate: a value that
 * cannot be converted is passed on unchanged, so that the component reports it with all other problems.
 */
import * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../components";
import { EACH_SETTING } from "../components/etcd-cluster/config/settings";
import type { AnySetting } from "../components/etcd-cluster/config/settings/setting";

export function clusterArgs(config = new pulumi.Config()): EtcdClusterArgs {
    const prefix = `${config.name}:`;
    const settings = new Map<string, AnySetting>(EACH_SETTING);
    // Unknown keys are passed on too, so that the component reports typos.
    const set = Object.keys(pulumi.runtime.allConfig())
        .filter((key) => key.startsWith(prefix))
        .map((key) => key.slice(prefix.length));
    const keys = [...new Set([...settings.keys(), ...set])];
    const entries = keys.map((key): [string, unknown] => {
        // Secrets are read as plain values so that they can be validated. The component marks them as secret again.
        const text = pulumi.runtime.getConfig(`${prefix}${key}`);
        return [key, text === undefined || text === "" ? undefined : valueOf(key, text, settings.get(key))];
    });
    return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}

/** Undefined for the placeholders that mean "not set" in Pulumi.yaml, such as 0, {} and []. */
function valueOf(key: string, text: string, setting?: AnySetting): unknown {
    switch (setting?.kind) {
        case "integer":
            return integer(text, setting.default === undefined ? Number(setting.unset ?? 0) : undefined);
        case "boolean":
            return text === "true" || text === "false" ? text === "true" : text;
        case "integers":
            return object(text);
        case "structure":
            // A PodSpec has real numbers and booleans, which must keep their types.
            return object(text, key === "pod" ? undefined : asText);
        case "texts":
        case "object":
            return object(text, asText);
        default:
            return text;
    }
}

function integer(text: string, unset: number | undefined): unknown {
    const value = Number(text);
    if (text.trim() === "" || Number.isNaN(value)) {
        return text;
    }
    return value === unset ? undefined : value;
}

/**
 * `pulumi config set --path` stores values such as `4` or `true` unquoted, but Kubernetes wants strings except for
 * tolerationSeconds.
 */
const asText = (key: string, value: unknown) =>
    key !== "tolerationSeconds" && (typeof value === "number" || typeof value === "boolean") ? String(value) : value;

function object(text: string, reviver?: typeof asText): unknown {
    try {
        const value: unknown = JSON.parse(text, reviver);
        return typeof value === "object" && value !== null && Object.keys(value).length === 0 ? undefined : value;
    } catch {
        return text;
    }
}
