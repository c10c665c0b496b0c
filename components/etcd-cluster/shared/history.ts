/** Attaches the guards in config/guards/ to the component as resource hooks. */
import * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../args";
import type { RecordedInputs } from "../compat/format-1";
import { refuseFrozenChanges, refuseProblems } from "../validation/changes";
import { hookName } from "../util/hook-name";
import { isUnresolved } from "../util/unresolved";

/** What the engine knows about earlier runs. */
export interface History {
    /** Whether this run creates the component. */
    isNew: boolean;
    /** The inputs that the previous `pulumi up` recorded. Undefined if the component is new or its inputs are unchanged. */
    previousInputs?: RecordedInputs;
}

export interface GuardHooks {
    /** Returns the caller's options with the guards added after the caller's own hooks. */
    addTo(opts: pulumi.ComponentResourceOptions): pulumi.ComponentResourceOptions;
    history(component: pulumi.Resource): Promise<History>;
}

export function guardHooks(name: string, args: EtcdClusterArgs): GuardHooks {
    // The engine shows a resource's previous inputs only to its update hooks.
    const history: History = { isNew: false };
    const changeGuard = refuseFrozenChanges(name, (inputs) => (history.previousInputs = inputs));
    const creation = new pulumi.ResourceHook(hookName(`${name}-new`), () => void (history.isNew = true), {
        onDryRun: true,
    });
    const validation = isUnresolved(args) ? [refuseProblems(name)] : [];
    return {
        addTo: (opts) => ({
            ...opts,
            hooks: {
                ...opts.hooks,
                beforeCreate: [...(opts.hooks?.beforeCreate ?? []), ...validation, creation],
                beforeUpdate: [...(opts.hooks?.beforeUpdate ?? []), ...validation, changeGuard],
            },
        }),
        history: (component) => whenRegistered(component).then(() => history),
    };
}

/**
 * Resolves once the engine has registered the component and run its hooks. It is a Promise because an Output would
 * depend on all of the component's children.
 */
const whenRegistered = (component: pulumi.Resource) =>
    new Promise<void>((resolve) => component.urn.apply(() => resolve()));
