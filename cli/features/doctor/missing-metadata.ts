/** Finds `commonLabels` and `commonAnnotations` that were set after Pulumi created the two ConfigMaps that it never updates. */
import type { KubernetesObject } from "@kubernetes/client-node";

import { inheritedAnnotations } from "../../cluster/annotations";
import { findObject, type View } from "../../cluster/view";
import { quoted } from "../../terminal/output";

type Entries = (object: KubernetesObject) => Record<string, string>;

const KINDS: [setting: string, verb: string, Entries][] = [
    ["commonLabels", "label", ({ metadata }) => metadata?.labels ?? {}],
    ["commonAnnotations", "annotate", ({ metadata }) => inheritedAnnotations(metadata)],
];

/** The checklist's items. An entry counts as common if two objects that Pulumi updates have it, because other tools add their own. */
export function missingMetadataItems(view: View): string[] {
    const { cluster, statefulSet } = view;
    const request = findObject(view, "ConfigMap", cluster.names.recoveryRequest);
    if (!statefulSet || !request) {
        return [];
    }
    return KINDS.flatMap(([setting, verb, entriesOf]) => {
        const common = Object.entries(entriesOf(request)).filter(
            ([key, value]) => entriesOf(statefulSet)[key] === value,
        );
        return [cluster.names.clusterState, cluster.names.backup].flatMap((name) => {
            const map = findObject(view, "ConfigMap", name);
            const missing = common.filter(([key, value]) => map && entriesOf(map)[key] !== value);
            const words = missing.map(([key, value]) => quoted(`${key}=${value}`)).join(" ");
            const command = cluster.kubectlCommand(`${verb} --overwrite configmap ${name} ${words}`);
            return missing.length > 0 ? `Give the ConfigMap ${name} the current ${setting}: ${command}` : [];
        });
    });
}
