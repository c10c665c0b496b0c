/** Warns about stack configuration that does not reach the component as the user wrote it. */
import * as fs from "fs";
import * as path from "path";

import * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../components";
import { conversionWarnings } from "./yaml-conversions";

/** The names of the repository and of the package, which users mistake for the project's. */
const WRONG_PREFIX = /^(?:pulumi-etcd|etcd-cluster):(.*)$/;

export function warnAboutConfig(project: string, args: EtcdClusterArgs): void {
    const file = process.env.PULUMI_OPTION_CONFIG_FILE ?? path.join(__dirname, `../Pulumi.${pulumi.getStack()}.yaml`);
    const warnings = [
        ...prefixWarnings(Object.keys(pulumi.runtime.allConfig()), project),
        ...conversionWarnings(readIfPossible(file), project, args),
    ];
    warnings.forEach((warning) => void pulumi.log.warn(warning));
}

/** A fork may have renamed the project to one of those names. */
export const prefixWarnings = (keys: string[], project: string): string[] =>
    keys
        .filter((key) => WRONG_PREFIX.test(key) && !key.startsWith(`${project}:`))
        .map(
            (key) =>
                `${key} is ignored, because settings have the prefix ${project}. Rename it to ${key.replace(WRONG_PREFIX, `${project}:$1`)}, or remove it.`,
        );

/** The stack may keep its configuration elsewhere. */
function readIfPossible(file: string): string {
    try {
        return fs.readFileSync(file, "utf8");
    } catch {
        return "";
    }
}
