/**
 * Makes `kubectl rollout` harmless. Both of its commands change the pod template and, under OnDelete, restart nothing.
 * scripts/job/pods.sh ignores the differences that they leave, so no later rollout restarts a member for them either.
 */
import type { V1PodTemplateSpec, V1StatefulSet } from "@kubernetes/client-node";
import * as pulumi from "@pulumi/pulumi";
import { setTimeout as sleep } from "timers/promises";

import { STAMP } from "../../names";
import { membersOf, tryRequest, type ApiServer } from "../api/api-server";

const CONTROLLER_SECONDS = 10;

/**
 * `kubectl rollout undo` returns to the previous revision, whose scripts and keys Pulumi deletes. After a change to the template,
 * this adds a second revision that differs only by an annotation, so that the previous revision is the current template too.
 * The annotation holds the generation that it causes.
 */
export async function stampRevision({ apps }: ApiServer, namespace: string, name: string): Promise<void> {
    for (let passed = 0; passed < CONTROLLER_SECONDS; passed++) {
        const { metadata, status }: V1StatefulSet = await apps.readNamespacedStatefulSet({ name, namespace });
        // The controller creates a revision only for a template that it has seen.
        if (status?.observedGeneration === metadata!.generation) {
            const value = String(metadata!.generation! + 1);
            const path = `/metadata/annotations/${STAMP.replace("/", "~1")}`;
            const body = [path, `/spec/template${path}`].map((each) => ({ op: "add", path: each, value }));
            await apps.patchNamespacedStatefulSet({ name, namespace, body, fieldManager: "etcd-cluster" });
            return;
        }
        await sleep(1000);
    }
}

/** What kubectl and Reloader put into a template to restart its pods. Must match scripts/job/pods.sh. */
const restartMarksOf = ({ metadata, spec }: V1PodTemplateSpec): string[] =>
    [
        metadata?.annotations?.["kubectl.kubernetes.io/restartedAt"],
        metadata?.annotations?.["reloader.stakater.com/last-reloaded-from"],
        ...(spec?.containers ?? []).flatMap(({ env = [] }) =>
            env.filter(({ name }) => name.startsWith("STAKATER_")).map(({ value }) => value),
        ),
    ].filter((mark) => mark !== undefined);

const reported = new WeakSet<object>();

/** Warns if a restart was requested that some member has not had. `once` identifies the cluster and the update. */
export async function reportIgnoredRestart(
    { apps, core }: ApiServer,
    namespace: string,
    name: string,
    once: object,
): Promise<void> {
    const set = await tryRequest(apps.readNamespacedStatefulSet({ name, namespace }));
    const marks = set?.spec ? restartMarksOf(set.spec.template) : [];
    const pods = marks.length === 0 ? [] : ((await tryRequest(membersOf(core, namespace, name))) ?? []);
    if (pods.some((pod) => marks.some((mark) => !restartMarksOf(pod).includes(mark))) && !reported.has(once)) {
        reported.add(once);
        await pulumi.log.warn(
            `kubectl rollout restart or Reloader asked to restart ${name}, which has no effect. To restart the members one at a time, give restartTrigger a new value and run pulumi up.`,
        );
    }
}
