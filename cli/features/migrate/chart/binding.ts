/**
 * Binds a migration to the UIDs of the objects that it began on. Names are not enough: two kubeconfigs may have the same context,
 * and two clusters the same release, with the same etcd cluster ID.
 */
import type { KubernetesObject, V1StatefulSet } from "@kubernetes/client-node";

import { PROGRESS_KEY } from "../../../procedures/run";
import { Refusal } from "../../../terminal/errors";
import { stackFlag, type Migration } from "./progress";
import { readFirstPvc, uidsOf } from "./source";

const CHECK_SELECTION = "Check KUBECONFIG, --kubeconfig and the stack's kubernetes:context.";

/** Reads the source's StatefulSet, and whether it or its first PVC has a recorded UID. Either may be recreated without the other. */
async function readSourceObjects({ old, progress }: Migration): Promise<[V1StatefulSet | undefined, boolean]> {
    const statefulSet = await old.get<V1StatefulSet>("statefulset", old.name);
    const isRecorded = (uid: string) => progress.sourceUids.includes(uid);
    return [statefulSet, uidsOf(statefulSet).some(isRecorded) || uidsOf(await readFirstPvc(old)).some(isRecorded)];
}

/** The source's StatefulSet, or undefined if it was deleted. Refuses a different StatefulSet of that name if it has replicas. */
export async function readBoundSource(migration: Migration): Promise<V1StatefulSet | undefined> {
    const { old } = migration;
    const [statefulSet, isSame] = await readSourceObjects(migration);
    if (statefulSet?.spec?.replicas && !isSame) {
        const stop = old.kubectlCommand(`scale statefulset ${old.name} --replicas=0`);
        throw new Refusal(
            `the StatefulSet ${old.name} and its PVC are not those that this migration began on. If the chart was installed again, the old data is gone, and you cannot go back. To keep the new cluster, stop that installation first: ${stop}`,
        );
    }
    return statefulSet;
}

/** Refuses unless the objects show that this is the Kubernetes cluster on which the migration began. */
export async function requireSameObjects(migration: Migration): Promise<void> {
    const { stack, cluster, progress } = migration;
    if (!progress.sourceUids) {
        throw new Refusal(
            "an older version has begun this migration. Finish or undo it with the etcd-cluster of 0.6.0.",
        );
    }
    const { clusterState } = cluster.names;
    const recorded = (await stack.readState()).placeOf()?.uid;
    const remedy = `${CHECK_SELECTION} Only if the migration's objects are gone for good, drop its record: pulumi config rm ${PROGRESS_KEY}${stackFlag(stack)}`;
    const [live] = uidsOf(await cluster.get<KubernetesObject>("configmap", clusterState));
    if (recorded && live && live !== recorded) {
        throw new Refusal(
            `the ConfigMap ${clusterState} in namespace ${cluster.namespace} is not the one that stack ${stack.name} has created. ${remedy}`,
        );
    }
    const hasOwnObject = live !== undefined && live === recorded;
    // A killed update may not have recorded the ConfigMap, and `migrate back` deletes it.
    const [, hasSourceObject] = await readSourceObjects(migration);
    if (!hasOwnObject && !hasSourceObject) {
        const { namespace, name } = progress.source;
        throw new Refusal(
            `this Kubernetes cluster has neither the objects of stack ${stack.name}, nor the ${namespace}/${name} that the migration began on. ${remedy}`,
        );
    }
    await readBoundSource(migration);
}
