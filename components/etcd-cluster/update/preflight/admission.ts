/**
 * Tests a new pod template with a dry run before the StatefulSet gets it. Kubernetes checks admission only when it creates a pod.
 * With a refused template the members would keep running, but none that is evicted could return.
 */
import type { V1Pod, V1StatefulSet } from "@kubernetes/client-node";
import * as pulumi from "@pulumi/pulumi";

import { PVC_TEMPLATE } from "../../names";
import { poll } from "../../util/poll";
import { redacted } from "../../util/redact";
import { isFinalRefusal, rejectionOf, type ApiServer, type Connect } from "../api/api-server";
import { quotaShortfall } from "./resource-quota";

/** How long to wait for a PriorityClass or quota that the same program creates without a dependency. */
const WAIT_SECONDS = 10;

/** These refusals concern the user who runs Pulumi, not the pod. */
const NO_PERMISSION = /cannot create resource|cannot set an ownerRef/;

/**
 * Throws if Kubernetes admits the pods of `previous` but not those of `next`. In any other case a refusal is only a warning,
 * because a policy may treat the StatefulSet controller differently from this user. A preview only warns too, because it has not
 * created the program's other resources.
 */
export async function checkAdmission(
    connect: Connect,
    next: V1StatefulSet,
    previous: V1StatefulSet | undefined,
    secrets: string[] = [],
): Promise<void> {
    const api = await connect();
    if (api === undefined) {
        return;
    }
    const findRefusal = async (): Promise<string | undefined> =>
        (await refusalOf(api, next)) ?? (previous && quotaShortfall(api, next, previous));
    let refusal = await findRefusal();
    if (refusal === undefined) {
        return;
    }
    if (pulumi.runtime.isDryRun() || previous === undefined || (await refusalOf(api, previous)) !== undefined) {
        const warning = `Kubernetes refuses a dry run of the members' pod: ${refusal}. Unless this program fixes that, pulumi up will probably fail.`;
        void pulumi.log.warn(redacted(warning, secrets));
        return;
    }
    const isAdmitted = async (): Promise<boolean> => {
        refusal = await findRefusal();
        return refusal === undefined;
    };
    if (!(await poll({ limitMs: WAIT_SECONDS * 1000 }, isAdmitted))) {
        const error = `refused, the members were not changed: Kubernetes would not create their new pods: ${refusal}. Fix the cause or revert the change, then run pulumi up again. See docs/troubleshooting.md, 'Kubernetes refuses a pod'.`;
        throw new Error(redacted(error, secrets));
    }
}

/** Why the first pod would be refused permanently. Admission comes before the check that the name is free. */
async function refusalOf({ core }: ApiServer, set: V1StatefulSet): Promise<string | undefined> {
    const request = core.createNamespacedPod({ namespace: set.metadata!.namespace!, body: podOf(set), dryRun: "All" });
    const { message = "" } = (await rejectionOf(request)) ?? {};
    return isFinalRefusal(message) && !NO_PERMISSION.test(message) ? message : undefined;
}

/** The first pod as the controller would create it. Some policies refuse a pod without an owner. */
function podOf({ metadata, spec }: V1StatefulSet): V1Pod {
    const name = `${metadata!.name}-0`;
    const { metadata: podMetadata, spec: podSpec } = spec!.template;
    const uid = "00000000-0000-0000-0000-000000000000";
    const owner = { apiVersion: "apps/v1", kind: "StatefulSet", name: metadata!.name!, uid, controller: true };
    const data = { name: PVC_TEMPLATE, persistentVolumeClaim: { claimName: `${PVC_TEMPLATE}-${name}` } };
    return {
        metadata: { ...podMetadata, name, ownerReferences: [owner] },
        spec: { ...podSpec!, volumes: [data, ...(podSpec!.volumes ?? [])] },
    };
}
