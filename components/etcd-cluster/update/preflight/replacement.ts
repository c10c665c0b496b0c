/**
 * Refuses to replace the objects that last as long as the cluster. A replacement has the same name, so it fails halfway through an
 * update. With `upsertExistingObjects` it succeeds, and Pulumi then deletes the live object as the old one.
 */
import type { V1ConfigMap, V1Job, V1StatefulSet } from "@kubernetes/client-node";

import { namesOf, RECORDED_STATE, REFRESHING_UPDATE, STORAGE_MIGRATION, type Names } from "../../names";
import type { Context } from "../../resources/shared/context";
import { input } from "../../settings/options";
import { known } from "../../util/awaiting";
import { rejectionOf, tryRequest, type Connect } from "../api/api-server";
import { kubectlFor, leftoverError } from "../api/commands";
import { connectFor, hasEngine } from "../api/connect";
import { isInState, refreshedElsewhereError } from "./lost-state";

type Named = { name: string; namespace: string };
const named = ({ metadata }: V1ConfigMap | V1Job | V1StatefulSet): Named => ({
    name: metadata!.name!,
    namespace: metadata!.namespace!,
});

/** Refuses to create a cluster-state ConfigMap that exists. Every other object waits for that ConfigMap. */
export async function refuseSecondClusterState(
    connect: Connect,
    next: V1ConfigMap,
    names: Names,
    urn: string,
): Promise<void> {
    const api = await connect();
    const metadata = named(next);
    const live = api && (await tryRequest(api.core.readNamespacedConfigMap(metadata)));
    if (!live) {
        return;
    }
    const request = api.core.readNamespacedConfigMap({ ...metadata, name: names.recoveryRequest });
    const leftover = { apiVersion: "v1", kind: "ConfigMap", metadata };
    if (!live.data && (await rejectionOf(request))?.reason === "NotFound") {
        throw leftoverError(api, leftover, "It is still empty, and this creates it again:");
    }
    // The request ConfigMap names the cluster state that Pulumi has recorded.
    const recorded = (await tryRequest(request))?.metadata?.annotations?.[RECORDED_STATE];
    if (recorded !== undefined && recorded !== live.metadata!.uid) {
        throw leftoverError(api, leftover, "This creates it again, and the members fill it in:");
    }
    if ((await isInState(urn)) === false) {
        const cluster = `${names.statefulSet} in namespace ${metadata.namespace}`;
        throw new Error(refreshedElsewhereError(cluster, live.metadata!.uid!));
    }
    throw new Error(
        [
            `refused, no object was changed: Pulumi would create the ConfigMap ${metadata.name}, which exists. If the kubeconfig was edited, the provider takes it for another cluster and would replace every object. Put the previous kubeconfig back, and run:`,
            "  pulumi config set kubernetes:clusterIdentifier ANY-NAME && pulumi up",
            "After that you can edit it. With an explicit provider, set its argument clusterIdentifier. If you skipped the preview, the default provider is recorded already: keep the new kubeconfig and run pulumi up again. For other causes, see docs/troubleshooting.md, 'Interrupted or failed pulumi up'.",
        ].join("\n"),
    );
}

const migrationOf = ({ spec }: V1StatefulSet): string | undefined =>
    spec?.volumeClaimTemplates?.[0]?.metadata?.annotations?.[STORAGE_MIGRATION];

/** Whether the StatefulSet exists, and needs no storage migration to reach `target`. False if that cannot be found out. */
async function isMigratedTo(connect: Connect, set: Named, target: string | undefined): Promise<boolean> {
    const api = await connect();
    const live = api && (await tryRequest(api.apps.readNamespacedStatefulSet(set)));
    return live !== undefined && !live.metadata?.deletionTimestamp && migrationOf(live) === target;
}

/** Refuses to create a StatefulSet that exists. Only a storage migration deletes the old one without its pods. */
export async function refuseSecondStatefulSet(connect: Connect, next: V1StatefulSet): Promise<void> {
    if (await isMigratedTo(connect, named(next), migrationOf(next))) {
        const { name, namespace } = named(next);
        throw new Error(
            `refused, no member was changed: replacing the StatefulSet ${name} would stop all members at once. To restart them one at a time, give restartTrigger a new value instead of using --replace. If an interrupted update has created it, this keeps its pods and volumes:\n  ${kubectlFor((await connect())!, namespace)} delete statefulset ${name} --cascade=orphan && ${REFRESHING_UPDATE}`,
        );
    }
}

/** Pulumi retries a failed Job that has since been deleted by updating it, which fails without a remedy. */
export async function refuseDeletedJob(connect: Connect, job: V1Job): Promise<void> {
    const api = await connect();
    if (api && (await rejectionOf(api.batch.readNamespacedJob(named(job))))?.reason === "NotFound") {
        throw new Error(`the Job ${job.metadata!.name} was deleted. To run it again: ${REFRESHING_UPDATE}`);
    }
}

/** No hook runs early enough to ask whether the volumes have migrated, because the answer decides the StatefulSet's options. */
export async function hasMigrated({ options, parent }: Context): Promise<boolean> {
    const namespace = await known<string>(input(options, "namespace"));
    if (namespace === undefined || !hasEngine()) {
        return false;
    }
    const set = { name: namesOf(options.name).statefulSet, namespace };
    return isMigratedTo(() => connectFor(options, parent), set, options.confirmStorageMigration);
}
