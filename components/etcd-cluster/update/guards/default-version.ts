/** Checks the arguments against the etcd version that a stack has kept from its first update. */
import * as pulumi from "@pulumi/pulumi";

import type { Context } from "../../resources/shared/context";
import { vulnerabilityWarning } from "../../settings/checks/images";
import { isSafeVersion, nextSafeVersion } from "../../settings/formats/versions";
import { usesDefaultVersion } from "../../settings/topics/images";
import type { EtcdClusterArgs } from "../../settings/types";
import { problemsOf } from "../../settings/validation/validate";
import { formatProblems, type Problem } from "../../settings/values/problem";
import { known } from "../../util/awaiting";
import { resourceHook } from "../../util/hooks";
import { redacted } from "../../util/redact";
import { hasEngine } from "../api/connect";

/** The problems that validation cannot see, because the version comes from the state. */
export function defaultVersionProblems(args: EtcdClusterArgs, version: string): Problem[] {
    const fix = `So this stack keeps etcd ${version}, which has known vulnerabilities. Run "pulumi config set version ${nextSafeVersion(version)}", or pass that version to EtcdCluster. A registry mirror needs its image. See SECURITY.md, 'etcd versions with known vulnerabilities'.`;
    return problemsOf({ ...args, version }).map((problem) =>
        problem.key === "version" ? { key: "version", value: undefined, fix } : problem,
    );
}

/**
 * Only a hook's error stops the engine, and an unchanged resource runs no hook. So the hook belongs to a resource of its own, which is
 * never created.
 */
export async function checkDefaultVersion(
    { name, parent, secrets }: Context,
    args: EtcdClusterArgs,
    version: string,
): Promise<void> {
    if (!hasEngine() || !usesDefaultVersion(args)) {
        return;
    }
    const problems = defaultVersionProblems(args, version);
    if (problems.length > 0) {
        const refuse = resourceHook(`${name}-default-version`, async () => {
            throw new Error(redacted(formatProblems(problems), await secrets));
        });
        const hooks = { beforeCreate: [refuse] };
        await known(new pulumi.Stash(`${name}-default-version`, { input: version }, { parent, hooks }).output);
    } else if (!isSafeVersion(version)) {
        await pulumi.log.warn(vulnerabilityWarning(version), parent);
    }
}
