/** Dependencies that concern all of the component's resources: one comes first, and one comes last. */
import * as pulumi from "@pulumi/pulumi";

import { isUnknownInUpdate } from "../util/unresolved";
import type { Context } from "./context";

export interface Children {
    /** Returns the component's options with a transformation that sees each child. */
    addTo(opts: pulumi.ComponentResourceOptions): pulumi.ComponentResourceOptions;
    /** Registers the last resource. Call it after all others. */
    finish(context: Context): void;
}

export function trackChildren(type: string, name: string): Children {
    const all: pulumi.Resource[] = [];
    let found: (clusterState: pulumi.Resource) => void;
    const clusterState = new Promise<pulumi.Resource>((resolve) => (found = resolve));
    const track: pulumi.ResourceTransformation = (child) => {
        if (child.type === type) {
            return undefined;
        }
        all.push(child.resource);
        if (child.name === `${name}-formation`) {
            found(child.resource);
        } else if (child.type.startsWith("kubernetes:")) {
            // Its hook refuses an update that would replace every object; see preflight/replacement.ts.
            return { props: child.props, opts: pulumi.mergeOptions(child.opts, { dependsOn: clusterState }) };
        }
        return undefined;
    };
    return {
        addTo: (opts) => ({ ...opts, transformations: [...(opts.transformations ?? []), track] }),
        finish: (context) => registerLast(context, [...all]),
    };
}

/**
 * It inherits `protect`, and `pulumi destroy --exclude-protected` keeps whatever a protected resource depends on.
 *
 * With `--continue-on-error`, the engine skips it after any failure. It would then delete the previous scripts and keys, which
 * running pods still mount, unless the program fails.
 */
function registerLast({ name, parent }: Context, dependsOn: pulumi.Resource[]): void {
    const last = new pulumi.Stash(`${name}-complete`, { input: true }, { parent, dependsOn });
    pulumi.output(isUnknownInUpdate(last.output)).apply((isSkipped) => {
        if (isSkipped) {
            throw new pulumi.RunError(
                `stopped despite --continue-on-error: the update of ${name} failed, and its pods may still need the scripts and keys that Pulumi would delete next. Fix the error and run pulumi up again.`,
            );
        }
    });
}
