/** Warns about stack configuration that does not reach the component as the user wrote it. */
import * as fs from "fs";

import * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../components";
import { attempt, KEYS } from "../components/etcd-cluster/for-stacks";
import { Project } from "./project";
import { conversionWarnings } from "./yaml-conversions";

/** Prefixes that users mistake for their own: the names of this repository's project, the repository and the package. */
const LIKELY_PREFIXES = ["etcd", "pulumi-etcd", "etcd-cluster"];

export function warnAboutConfig(namespace: string, args: EtcdClusterArgs, ownKeys: string[]): void {
    const project = pulumi.getProject();
    const keys = Object.keys(pulumi.runtime.allConfig()).filter(
        (key) => !ownKeys.some((own) => key === `${project}:${own}`),
    );
    const file = Project.find()?.configFile(pulumi.getStack());
    // The file may be missing, because a stack can keep its configuration elsewhere.
    const source = file && attempt(() => fs.readFileSync(file, "utf8"));
    const warnings = [
        ...prefixWarnings(keys, namespace, project),
        ...conversionWarnings(source ?? "", namespace, args),
    ];
    warnings.forEach((warning) => void pulumi.log.warn(warning));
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
