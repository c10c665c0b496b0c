/** Kubernetes lets a user create a Role only with permissions that the user has. Its own error does not name the setting. */
import type { V1ResourceAttributes, V1SelfSubjectAccessReview } from "@kubernetes/client-node";

import { PVC_TEMPLATE } from "../../names";
import { tryRequest, type ApiServer } from "../api/api-server";

/** Throws only if the API server confirms that the permission is missing. */
export async function refuseWithoutPvcDeletion(
    { authorization }: ApiServer,
    name: string,
    namespace: string,
): Promise<void> {
    const isAllowed = async (attributes: V1ResourceAttributes) => {
        const body: V1SelfSubjectAccessReview = { spec: { resourceAttributes: { ...attributes, namespace } } };
        return (await tryRequest(authorization.createSelfSubjectAccessReview({ body })))?.status?.allowed ?? true;
    };
    const deletion = { verb: "delete", resource: "persistentvolumeclaims", name: `${PVC_TEMPLATE}-${name}-0` };
    const escalation = { verb: "escalate", group: "rbac.authorization.k8s.io", resource: "roles" };
    if (!(await isAllowed(deletion)) && !(await isAllowed(escalation))) {
        throw new Error(
            "replaceLostMemberAfter: you may not delete PersistentVolumeClaims in the cluster's namespace, so you cannot give its Job that permission. Ask for it, or unset replaceLostMemberAfter.",
        );
    }
}
