/** Attaches the guards in config/guards/ to the component as resource hooks. */
import type * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../args";
import type { RecordedInputs } from "../compat/format-1";
import { refuseFrozenChanges, refuseProblems } from "../config/guards/immutable";
import { hasUnresolved } from "../util/unresolved";

export interface GuardHooks {
    /** Returns the caller's options with the guards added after the caller's own hooks. */
    addTo(opts: pulumi.ComponentResourceOptions): pulumi.ComponentResourceOptions;
    /** The inputs that the previous `pulumi up` recorded. Undefined if the component is new or its inputs are unchanged. */
    previousInputs(component: pulumi.Resource): Promise<RecordedInputs | undefined>;
}

export function guardHooks(name: string, args: EtcdClusterArgs): GuardHooks {
    // The engine shows a resource's previous inputs only to its update hooks.
    let previous: RecordedInputs | undefined;
    const changeGuard = refuseFrozenChanges(name, (inputs) => (previous = inputs));
    const validation = hasUnresolved(args) ? [refuseProblems(name)] : [];
    return {
        addTo: (opts) => ({
            ...opts,
            hooks: {
                ...opts.hooks,
                beforeCreate: [...(opts.hooks?.beforeCreate ?? []), ...validation],
                beforeUpdate: [...(opts.hooks?.beforeUpdate ?? []), ...validation, changeGuard],
            },
        }),
        previousInputs: (component) => whenRegistered(component).then(() => previous),
    };
}

/**
 * Resolves once the engine has registered the component and run its hooks. It is a Promise because an Output would
 * depend on all of the component's children.
 */
const whenRegistered = (component: pulumi.Resource) =>
    new Promise<void>((resolve) => component.urn.apply(() => resolve()));
