/** Makes `kubectl rollout undo` harmless. */
import type { V1StatefulSet } from "@kubernetes/client-node";

import { STAMP } from "../../names";
import { poll } from "../../util/poll";
import type { ApiServer } from "../api/api-server";

const CONTROLLER_SECONDS = 10;

/**
 * `kubectl rollout undo` returns to the previous revision, whose scripts and keys Pulumi deletes. After a change to the template,
 * this adds a second revision that differs only by an annotation, so that the previous revision is the current template too.
 * The annotation holds the generation that it causes.
 */
export async function stampRevision({ apps }: ApiServer, namespace: string, name: string): Promise<void> {
    let set: V1StatefulSet = {};
    // The controller creates a revision only for a template that it has seen.
    const isObserved = async (): Promise<boolean> => {
        set = await apps.readNamespacedStatefulSet({ name, namespace });
        return set.status?.observedGeneration === set.metadata!.generation;
    };
    if (await poll({ limitMs: CONTROLLER_SECONDS * 1000 }, isObserved)) {
        const value = String(set.metadata!.generation! + 1);
        const path = `/metadata/annotations/${STAMP.replace("/", "~1")}`;
        const body = [path, `/spec/template${path}`].map((each) => ({ op: "add", path: each, value }));
        await apps.patchNamespacedStatefulSet({ name, namespace, body, fieldManager: "etcd-cluster" });
    }
}
