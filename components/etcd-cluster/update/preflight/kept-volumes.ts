/** Stops a new stack that finds the volumes of a destroyed one. If the volumes' origin is uncertain, the pods decide by their content. */
import type { V1PersistentVolumeClaim } from "@kubernetes/client-node";

import { allPvcNames } from "../../resources/shared/rbac";
import { confirmationPart, deletionArguments, keepCommand } from "../../settings/formats/kept-volumes";
import type { OptionsIn } from "../../settings/options";
import { rejectionOf, tryRequest, type ApiServer } from "../api/api-server";
import { kubectlFor } from "../api/commands";

export const KEPT_KEYS = ["namespace", "adopt", "initialClusterToken", "confirmKeptVolumes", "authTokenType"] as const;

/** The field managers under which distributions run the StatefulSet controller. */
const CONTROLLERS = ["kube-controller-manager", "k3s", "kubelite"];

/** A PVC that a person has created in advance may be empty. The controller binds those too, but does not set their access modes. */
const isFromStatefulSet = ({ metadata }: V1PersistentVolumeClaim): boolean =>
    (metadata?.managedFields ?? []).some(
        ({ manager = "", fieldsV1 }) =>
            CONTROLLERS.includes(manager) && fieldsV1?.["f:spec"]?.["f:accessModes"] !== undefined,
    );

/** The message with which to stop, if any. */
export async function findKeptVolumes(
    api: ApiServer,
    options: OptionsIn<typeof KEPT_KEYS>,
): Promise<string | undefined> {
    const { namespace, adopt, initialClusterToken, confirmKeptVolumes, replicas } = options;
    const hasOwnToken = initialClusterToken !== undefined;
    if (adopt || (hasOwnToken && confirmKeptVolumes === undefined)) {
        return undefined;
    }
    // The PVCs are read by name, because a deployer need not have the permission to list them.
    const read = (name: string) => tryRequest(api.core.readNamespacedPersistentVolumeClaim({ name, namespace }));
    const pvcs = (await Promise.all(allPvcNames(options).map(read)))
        .filter((pvc) => pvc !== undefined)
        .filter(({ metadata }) => !metadata?.deletionTimestamp);
    const left = pvcs.filter(isFromStatefulSet);
    const used = left.filter(({ status }) => status?.phase === "Bound");
    const confirmed = confirmKeptVolumes?.split(",") ?? [];
    const named = used.filter((pvc) => confirmed.includes(confirmationPart(pvc)));
    // The pods ignore the volumes that a confirmation leaves out, so a choice from before the destroy must not count again.
    if (named.length === used.length || (hasOwnToken && named.length === 0)) {
        return undefined;
    }
    // The volumes of a StatefulSet that may exist must not be offered for deletion.
    const statefulSet = api.apps.readNamespacedStatefulSet({ name: options.name, namespace });
    if ((await rejectionOf(statefulSet))?.reason !== "NotFound") {
        return undefined;
    }
    return [
        `refused, nothing was created: namespace ${namespace} has the volumes of a destroyed cluster named ${options.name}.`,
        confirmKeptVolumes !== undefined && "The value of confirmKeptVolumes does not name all of these PVCs.",
        "To keep their data, with newly generated passwords and certificates:",
        `  ${keepCommand(pvcs)}`,
        options.authTokenType === undefined &&
            "This stack will use simple login tokens. If the destroyed one had JWTs, as the default of a join or of a version before 0.1.0, set authTokenType to jwt first.",
        used.length <= replicas / 2 &&
            `That is ${used.length} of ${replicas} volumes. For copies, see docs/old-volumes.md, 'Volumes from another namespace'. Otherwise, if they are no quorum, run etcd-cluster recover afterwards. It loses the writes that only the missing volumes had.`,
        "To delete their data for good, and start empty:",
        `  ${kubectlFor(api, namespace)} ${deletionArguments(left)} && pulumi up`,
        "With new EtcdCluster, confirmKeptVolumes is an argument. See docs/operations.md, 'Destroy and recreate'.",
    ]
        .filter(Boolean)
        .join("\n");
}
