/**
 * Reports a `kubectl rollout restart`, which changes the pod template and, under OnDelete, restarts nothing. scripts/job/pods.sh
 * ignores the difference that it leaves, so no later rollout restarts a member for it either.
 */
import type { V1PodTemplateSpec } from "@kubernetes/client-node";
import * as pulumi from "@pulumi/pulumi";

import { RESTART_ANNOTATIONS, RESTART_VARIABLE_PREFIX } from "../../contract/shared-constants";
import { membersOf, tryRequest, type ApiServer } from "../api/api-server";

const restartMarksOf = ({ metadata, spec }: V1PodTemplateSpec): string[] =>
    [
        ...RESTART_ANNOTATIONS.map((name) => metadata?.annotations?.[name]),
        ...(spec?.containers ?? []).flatMap(({ env = [] }) =>
            env.filter(({ name }) => name.startsWith(RESTART_VARIABLE_PREFIX)).map(({ value }) => value),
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
