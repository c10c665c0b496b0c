/** Removing `joinExisting` closes the peer port to the old members, and lets `pulumi destroy` take their quorum. */
import type { ClusterState } from "../../contract/cluster-state";
import { rejectionOf, tryRequest, type ApiServer } from "../api/api-server";

/** Throws unless the members have reported that no old member remains, or have never joined. */
export async function refuseWhileOldMembersRemain(api: ApiServer, name: string, namespace: string): Promise<void> {
    const request = api.core.readNamespacedConfigMap({ name, namespace });
    const clusterState = await tryRequest(request);
    if (!clusterState && (await rejectionOf(request))?.reason !== "NotFound") {
        throw new Error(
            `refused, nothing was changed: joinExisting cannot be removed, because ConfigMap ${name} cannot be read to check that the old members have left. Run this again. If it still fails, and etcd-cluster status shows no old members, set preflightChecks to false for this update.`,
        );
    }
    const data = (clusterState?.data ?? {}) as ClusterState;
    const hasJoined = data.formed !== undefined || data["old-members"] !== undefined;
    if (hasJoined && data["old-members"] !== "0") {
        throw new Error(
            "refused, nothing was changed: joinExisting cannot be removed while the old members are in the member list. Set it again. Then remove the old members, or return to them with etcd-cluster migrate back. If you have just removed the last one, wait a minute instead. See docs/migration.md, 'Migrate without downtime'.",
        );
    }
}
