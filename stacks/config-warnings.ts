/** Warns about config keys that do not reach the component. */
import * as pulumi from "@pulumi/pulumi";

import { KEYS } from "../components/etcd-cluster/for-stacks";

/** Prefixes that users mistake for their own: the names of this repository's project, the repository and the package. */
const LIKELY_PREFIXES = ["etcd", "pulumi-etcd", "etcd-cluster"];

export function warnAboutConfig(namespace: string, ownKeys: string[]): void {
    const project = pulumi.getProject();
    const keys = Object.keys(pulumi.runtime.allConfig()).filter(
        (key) => !ownKeys.some((own) => key === `${project}:${own}`),
    );
    prefixWarnings(keys, namespace, project).forEach((warning) => void pulumi.log.warn(warning));
}

/** Warns of keys with the wrong prefix. With `configNamespace`, a command from the manual sets a key of the project instead. */
export function prefixWarnings(keys: string[], namespace: string, project = namespace): string[] {
    return keys.flatMap((fullKey) => {
        const [prefix = "", key = ""] = fullKey.split(":");
        const isMeant = prefix === project ? (KEYS as string[]).includes(key) : LIKELY_PREFIXES.includes(prefix);
        if (prefix === namespace || !isMeant) {
            return [];
        }
        const otherwise = prefix === project ? "list it in ownKeys" : "remove it";
        return `${fullKey} is ignored, because settings have the prefix ${namespace}. Rename it to ${namespace}:${key}, or ${otherwise}.`;
    });
}
