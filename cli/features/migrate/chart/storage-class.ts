/** The migration ends with the removal of the chart, which may also delete the new members' StorageClass. */
import type { KubernetesObject } from "@kubernetes/client-node";

import { printable } from "../../../terminal/output";
import type { Source } from "./source";

/** Helm annotates what it installs. Argo CD only renders the chart, and marks the objects with the application's name. */
function releaseOf({ metadata }: KubernetesObject): string | undefined {
    const { annotations = {}, labels = {} } = metadata ?? {};
    const helm = annotations["meta.helm.sh/release-name"];
    if (helm) {
        return `${annotations["meta.helm.sh/release-namespace"]}/${helm}`;
    }
    return annotations["argocd.argoproj.io/tracking-id"]?.split(":")[0] ?? labels["app.kubernetes.io/instance"];
}

const EFFECT =
    "If the release's removal deletes that class or its provisioner, no member can get a new volume. Remove only etcd from the release, or use another storageClass.";

/** Returns a warning, unless the class is known to be no part of the chart's release. */
export async function checkStorageClass({ cluster, statefulSet }: Source, name?: string): Promise<string | undefined> {
    if (name === undefined) {
        return undefined;
    }
    let storageClass: KubernetesObject | undefined;
    try {
        storageClass = await cluster.get<KubernetesObject>("storageclass", name);
    } catch {
        return printable(
            `The StorageClass ${name} cannot be read, so check whether it belongs to the chart's release. ${EFFECT}`,
        );
    }
    const release = releaseOf(statefulSet);
    return storageClass && release !== undefined && releaseOf(storageClass) === release
        ? printable(`WARNING: the StorageClass ${name} belongs to the chart's release. ${EFFECT}`)
        : undefined;
}
