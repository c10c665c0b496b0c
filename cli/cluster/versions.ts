/** What the pods can do, by the version that their scripts' ConfigMap publishes. */
import type { V1Job, V1PodSpec } from "@kubernetes/client-node";

import { defragmentationLabelsOf, SCRIPTS_VERSION } from "../../components/etcd-cluster/for-cli";
import { findObject, jobEndCondition, type View } from "./view";

const READS_COMMAND_REQUESTS = 4;
const TAKES_THE_LOCK = 5;
const EXPIRES_REQUESTS = 5;
const KEEPS_VOLUMES = 6;
const RESETS_PASSWORDS = 6;

function scriptsVersion(view: View, pod?: V1PodSpec): number {
    const scripts = findObject(
        view,
        "ConfigMap",
        pod?.volumes?.find(({ name }) => name === "scripts")?.configMap?.name ?? "",
    );
    // Versions up to 4 publish nothing, and their scripts no longer change.
    const unpublished = scripts?.data?.["lib.env.sh"]?.includes("COMMAND_NAME") ? 4 : 3;
    return Number(scripts?.metadata?.annotations?.[SCRIPTS_VERSION] ?? unpublished);
}

function oldestMember(view: View): number {
    const pods = [view.statefulSet?.spec?.template.spec, ...view.members.flatMap(({ pod }) => pod?.spec ?? [])];
    return Math.min(...pods.map((pod) => scriptsVersion(view, pod)));
}

/** Whether every pod reads this command's recovery request. An older pod could not veto it. */
export const takesRequests = (view: View): boolean => oldestMember(view) >= READS_COMMAND_REQUESTS;

export const expiresRequests = (view: View): boolean => oldestMember(view) >= EXPIRES_REQUESTS;

export const resetsPasswords = (view: View): boolean => oldestMember(view) >= RESETS_PASSWORDS;

export const keepsVolumes = (view: View): boolean =>
    scriptsVersion(view, view.statefulSet?.spec?.template.spec) >= KEEPS_VOLUMES;

/** Whether the archiver in this pod can undo `restore --prefix`. An older one would treat every key as changed. */
export const undoesPrefixes = (view: View, pod: string): boolean => {
    const { containers = [] } = findObject(view, "Pod", pod)?.spec ?? {};
    // Only version 0.2.0 has this script. The ConfigMap cannot tell, because Pulumi deletes it while an old pod still runs.
    return !containers.some(({ command }) => command?.includes("/scripts/backup/courier.sh"));
};

/** The name of a running rollout or defragmentation that disrupts members without the lock. */
export function findUnlockedJob(view: View): string | undefined {
    const { name, names } = view.cluster;
    const disrupts = ({ kind, metadata }: V1Job) =>
        kind === "Job" &&
        (metadata?.name === names.rollout || metadata?.labels?.app === defragmentationLabelsOf(name).app);
    return (view.objects as V1Job[]).find(
        (job) =>
            disrupts(job) && !jobEndCondition(job) && scriptsVersion(view, job.spec?.template.spec) < TAKES_THE_LOCK,
    )?.metadata?.name;
}
