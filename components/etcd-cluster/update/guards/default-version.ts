/** Refuses the etcd version that a stack has kept from its first update, once that version is known to be vulnerable. */
import * as pulumi from "@pulumi/pulumi";

import type { Context } from "../../resources/shared/context";
import { mayBeVulnerable, vulnerabilityWarning } from "../../settings/checks/images";
import { DEFAULT_IMAGES } from "../../settings/formats/default-images";
import { isSafeVersion } from "../../settings/formats/versions";
import type { EtcdClusterArgs } from "../../settings/types";
import { formatProblems } from "../../settings/values/problem";
import { known } from "../../util/awaiting";
import { resourceHook } from "../../util/hooks";
import { hasEngine } from "../api/connect";

/**
 * The version comes from the state, so validation cannot see it. Only a hook's error stops the engine, and an unchanged resource runs no
 * hook. So the hook belongs to a resource of its own, which is never created.
 */
export async function refuseVulnerableDefault(
    { name, parent }: Context,
    args: EtcdClusterArgs,
    version: string,
): Promise<void> {
    if (!hasEngine() || (args.version ?? args.image) !== undefined || isSafeVersion(version)) {
        return;
    }
    if (mayBeVulnerable(args)) {
        await pulumi.log.warn(vulnerabilityWarning(version), parent);
        return;
    }
    const fix = `So this stack keeps etcd ${version}, which has known vulnerabilities. Run "pulumi config set version ${DEFAULT_IMAGES.version}", or pass that version to EtcdCluster. A registry mirror needs its image. See SECURITY.md, 'etcd versions with known vulnerabilities'.`;
    const refuse = resourceHook(`${name}-vulnerable`, () => {
        throw new Error(formatProblems([{ key: "version", value: undefined, fix }]));
    });
    const hooks = { beforeCreate: [refuse] };
    await known(new pulumi.Stash(`${name}-vulnerable-version`, { input: version }, { parent, hooks }).output);
}
