/**
 * Keeps a stack that has had a cluster from bootstrapping another one unasked. A new cluster-state ConfigMap beside new volumes
 * looks like a new stack to the pods, so the stack's state remembers the UID of its first one. The pods bootstrap only in that
 * ConfigMap, or in the one that `confirmEmptyCluster` names.
 *
 * A lost ConfigMap also takes the record of a finished restore with it. So a request to restore counts only in the ConfigMap that
 * existed when its nonce was generated.
 */
import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import { input } from "../../settings/options";
import type { Context } from "../shared/context";
import { remember } from "../shared/remember";

export interface Permit {
    /** The permitted UIDs, separated by spaces. Undefined if the provider reports no UID, as when it only renders YAML. */
    permitted: pulumi.Output<string | undefined>;
    /** The UID of the cluster-state ConfigMap. */
    current: pulumi.Output<string | undefined>;
    /** With `recoverSnapshot`, the UID of the ConfigMap in which its request counts. */
    restoreIn?: pulumi.Output<string | undefined>;
}

export function registerBootstrapPermit(
    context: Context,
    clusterState: Promise<k8s.core.v1.ConfigMap>,
    nonce?: pulumi.Resource,
): Permit {
    // A stack of an earlier format may have lost its first ConfigMap already. This is recorded separately and at once, because
    // a stack no longer counts as new once the ConfigMap exists.
    const isFirst = remember(context, "knows-first-state", context.isFirst);
    const uid = pulumi
        .output(clusterState)
        .apply((map): pulumi.Output<string | undefined> => context.applied(map).metadata.uid);
    const first = remember(
        context,
        "first-state",
        pulumi.all([isFirst, uid]).apply(([known, current]) => (known ? (current ?? "") : "none")),
    );
    const permitted = pulumi
        .all([first, input(context.options, "confirmEmptyCluster")])
        .apply(([original, confirmed]) => (original === "" ? undefined : [original, confirmed].join(" ").trim()));
    const restores = nonce && context.options.recoverSnapshot !== undefined;
    return { permitted, current: uid, ...(restores && { restoreIn: rememberWithNonce(context, uid, nonce) }) };
}

function rememberWithNonce(
    { name, parent }: Context,
    uid: pulumi.Output<string | undefined>,
    nonce: pulumi.Resource,
): pulumi.Output<string | undefined> {
    const opts = { parent, ignoreChanges: ["input"], dependsOn: nonce, replaceWith: [nonce] };
    const { output } = new pulumi.Stash(`${name}-restore-state`, { input: uid.apply((known) => known ?? "") }, opts);
    return output.apply((first: string) => (first === "" ? undefined : first));
}
