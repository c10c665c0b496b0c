/** Options that concern all of the component's resources: which comes first, which comes last, and which are protected. */
import * as pulumi from "@pulumi/pulumi";

import { namesOf } from "../../names";
import { PERMANENT, type AfterAll, type Context } from "../../resources/shared/context";
import { protectedDuringJoin } from "../../resources/shared/join-protection";
import { isUnknownInUpdate } from "../../util/awaiting";
import { dependencyOn } from "../../util/sdk-internals";
import type { Extension } from "./extension";

/** Call `finish` after all other resources are registered. The last resource also waits for `pending`, and for the resources that it yields. */
export function trackChildren(
    name: string,
): Extension & { finish(context: Context, pending: Promise<pulumi.Resource[]>): AfterAll } {
    const all: pulumi.Resource[] = [];
    let found: (clusterState: pulumi.Resource) => void;
    const clusterState = new Promise<pulumi.Resource>((resolve) => (found = resolve));
    return {
        forChild: (child) => {
            all.push(child.resource);
            if (child.name === namesOf(name).clusterState) {
                found(child.resource);
                return child.opts;
            }
            // The ConfigMap's hook refuses an update that would replace every object; see ../preflight/replacement.ts.
            return child.type.startsWith("kubernetes:")
                ? pulumi.mergeOptions(child.opts, { dependsOn: clusterState })
                : child.opts;
        },
        finish: (context, pending) => {
            // The StatefulSet may wait for joinExisting too, so the children are listed only once that is known.
            const register = (opts: pulumi.ResourceOptions) => {
                const others = [...all];
                const dependsOn = pending.then((late) => [...others, ...late]);
                return registerLast(context, { ...opts, dependsOn });
            };
            const last = dependencyOn(protectedDuringJoin(context.options, register));
            return (value) => last.apply(() => pulumi.output(value));
        },
    };
}

/**
 * The last resource is permanent, and `pulumi destroy --exclude-protected` keeps whatever a protected resource depends on.
 *
 * With `--continue-on-error`, the engine skips it after any failure. It would then delete the previous scripts and keys, which
 * running pods still mount, unless the program fails.
 */
function registerLast({ name, parent }: Context, opts: pulumi.ResourceOptions): pulumi.Stash {
    const last = new pulumi.Stash(`${name}-complete`, { input: true }, { parent, ...PERMANENT, ...opts });
    // Only the ID shows that, because the engine fills the outputs of a skipped resource from a dry run.
    pulumi.output(isUnknownInUpdate(last.id)).apply((isSkipped) => {
        if (isSkipped) {
            throw new pulumi.RunError(
                `stopped despite --continue-on-error: the update of ${name} failed, and its pods may still need the scripts and keys that Pulumi would delete next. Fix the error and run pulumi up again.`,
            );
        }
    });
    return last;
}

/**
 * Only PERMANENT resources inherit `protect`, because ordinary changes replace Jobs, scripts and certificates. A Job is
 * never retained, and is deleted before it is replaced, because its replacement has the same name.
 */
export const PROTECTION: Extension = {
    forChild: ({ type, opts }) => ({
        protect: false,
        ...(type === "kubernetes:batch/v1:Job" && { retainOnDelete: false, deleteBeforeReplace: true }),
        ...opts,
    }),
};
