/**
 * Verifies that the live objects are the ones in the stack's state, before any of them changes. Another Kubernetes cluster may have
 * objects of the same names: a refresh there puts them into the state, and the pin cannot tell clusters with one CA apart.
 */
import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import { BOOTSTRAP_PERMIT, namesOf, RECORDED_STATE } from "../../names";
import type { Context } from "../../resources/shared/context";
import { input } from "../../settings/options";
import { known } from "../../util/awaiting";
import { resourceHook } from "../../util/hooks";
import { redacted } from "../../util/redact";
import { tryRequest, type ApiServer } from "../api/api-server";
import { checksAreOn, connectTo, hasEngine } from "../api/connect";
import type { Extension } from "../engine/extension";
import { refreshedElsewhereError } from "./lost-state";

/** The UIDs of the cluster-state ConfigMap in the stack's state. A refresh changes `current`, but never `first`. */
export interface RecordedUids {
    current: string;
    first: string;
}

export async function otherObjectsError(
    { core }: ApiServer,
    name: string,
    namespace: string,
    recorded: RecordedUids,
): Promise<string | undefined> {
    const { clusterState, recoveryRequest } = namesOf(name);
    const [live, request] = await Promise.all(
        [clusterState, recoveryRequest].map((each) =>
            tryRequest(core.readNamespacedConfigMap({ name: each, namespace })),
        ),
    );
    const uid = live?.metadata?.uid;
    const annotations = request?.metadata?.annotations ?? {};
    // A ConfigMap that no update has recorded was recreated or copied. That is no evidence of another stack.
    if (uid === undefined || annotations[RECORDED_STATE] !== uid) {
        return undefined;
    }
    const cluster = `${name} in namespace ${namespace}`;
    const [first] = annotations[BOOTSTRAP_PERMIT]?.split(" ") ?? [recorded.first];
    if (first !== recorded.first) {
        return `refused, no object was changed: another stack has created the etcd cluster ${cluster} on this Kubernetes cluster. Use the kubeconfig and the context of this stack's own cluster, and run pulumi up again.`;
    }
    return uid === recorded.current ? undefined : refreshedElsewhereError(cluster, uid);
}

/** `context` is available once the component has been constructed. */
export function sameObjects(name: string, context: () => Context): Extension {
    let foundState: (resource: k8s.core.v1.ConfigMap) => void;
    let foundFirst: (resource: pulumi.Stash) => void;
    const clusterState = new Promise<k8s.core.v1.ConfigMap>((resolve) => (foundState = resolve));
    const firstState = new Promise<pulumi.Stash>((resolve) => (foundFirst = resolve));
    const verified = Promise.all([clusterState, firstState]).then(([state, first]) =>
        verify(context(), { current: state.metadata.uid, first: first.output }),
    );
    return {
        forChild: ({ name: child, type, resource, opts }) => {
            if (child === namesOf(name).clusterState) {
                foundState(resource as k8s.core.v1.ConfigMap);
            } else if (child === `${name}-first-state`) {
                foundFirst(resource as pulumi.Stash);
            } else if (type.startsWith("kubernetes:") && hasEngine()) {
                return pulumi.mergeOptions(opts, { dependsOn: verified });
            }
            return opts;
        },
    };
}

/**
 * Returns a resource whose creation fails with the refusal, or none. Only an error in a hook stops the engine, and the objects' own
 * hooks would be too late for one that Pulumi deletes before it replaces it.
 */
async function verify(context: Context, uids: pulumi.Inputs): Promise<pulumi.Resource[]> {
    const { name, options, parent, history, secrets } = context;
    if (!hasEngine() || (await history).isNew || !(await checksAreOn(options))) {
        return [];
    }
    const found = await known<RecordedUids & { namespace: string }>({
        ...uids,
        namespace: input(options, "namespace"),
    });
    const api = found?.current && found.first ? await connectTo(parent) : undefined;
    const error = api && (await otherObjectsError(api, options.name, found!.namespace, found!));
    if (error === undefined) {
        return [];
    }
    const refuse = resourceHook(`${name}-same-objects`, async () => {
        throw new Error(redacted(error, await secrets));
    });
    return [new pulumi.Stash(`${name}-same-objects`, { input: false }, { parent, hooks: { beforeCreate: [refuse] } })];
}
