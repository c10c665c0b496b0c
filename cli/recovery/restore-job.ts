/** Creates the restore Job from the templates that the program publishes. The Job owns its permissions, so they end with it. */
import type { KubernetesObject, V1Job } from "@kubernetes/client-node";

import { RESTORE_CONTAINER, type RestoreStatus, type RestoreVariables } from "../../backup-restore/contract";
import { attempt, parseLog } from "../../components/etcd-cluster/for-cli";
import { inheritedAnnotations } from "../cluster/annotations";
import { inRestoreJob, type Cluster } from "../cluster/cluster";
import { copyPodTemplate } from "../cluster/job-template";
import { succeeding } from "../cluster/kubectl";
import { allContainers } from "../cluster/pods";
import { ownedBy, REQUEST } from "../cluster/recovery-request";
import { findObject, type View } from "../cluster/view";
import { printable } from "../terminal/output";

/** Removes a finished Job whose command was killed. */
const TTL_SECONDS = 3600;
/** Well within the times after which backup-restore/restore/progress.ts takes the command for killed. */
const ATTENDANCE_MS = 5000;

/** Creates the Job suspended, so that its pod never starts without its permissions. It changes nothing until its request is written. */
export async function startRestoreJob(view: View, template: string, variables: RestoreVariables): Promise<void> {
    const { cluster } = view;
    const { restoreNow: name, restoreTemplate } = cluster.names;
    if (findObject(view, "Job", name)) {
        await deleteRestoreJob(cluster);
    }
    const copy = copyJobTemplate(view, template, name, { ...variables });
    const { annotations } = copy.metadata!;
    copy.metadata!.annotations = { ...annotations, [REQUEST]: variables.RECOVERY };
    copy.spec!.ttlSecondsAfterFinished = TTL_SECONDS;
    const job = await cluster.write(copy);
    const account = job.spec!.template.spec!.serviceAccountName;
    const rbac = "rbac.authorization.k8s.io";
    const metadata = { name, labels: job.metadata!.labels, annotations, ownerReferences: ownedBy(job) };
    const owned = [
        ...(account === name
            ? [{ apiVersion: "v1", kind: "ServiceAccount", automountServiceAccountToken: false }]
            : []),
        {
            apiVersion: `${rbac}/v1`,
            kind: "RoleBinding",
            roleRef: { apiGroup: rbac, kind: "Role", name: restoreTemplate },
            subjects: [{ kind: "ServiceAccount", name: account, namespace: cluster.namespace }],
        },
    ];
    await Promise.all(owned.map((object) => cluster.write<KubernetesObject>({ ...object, metadata })));
    await succeeding(
        cluster.kubectl.run(["patch", "job", name, "--type=merge", '--patch={"spec":{"suspend":false}}']),
        `start Job ${name}`,
    );
}

/** A suspended copy of a template, with these values for the variables that it has. */
function copyJobTemplate(
    view: View,
    template: string,
    name: string,
    values: Record<string, string | undefined>,
): V1Job {
    const job = findObject(view, "Job", template)!;
    const pod = copyPodTemplate(job);
    for (const variable of allContainers(pod.spec).flatMap(({ env }) => env ?? [])) {
        variable.value = values[variable.name] ?? variable.value;
    }
    const { backoffLimit, podFailurePolicy, activeDeadlineSeconds } = job.spec!;
    const spec = { suspend: true, backoffLimit, podFailurePolicy, activeDeadlineSeconds, template: pod };
    const metadata = { name, labels: job.metadata!.labels, annotations: inheritedAnnotations(job.metadata) };
    return { apiVersion: "batch/v1", kind: "Job", metadata, spec };
}

/** Deletes the Job's pod before its permissions, which the pod needs to let client writes resume. */
export async function deleteRestoreJob({ kubectl, names }: Cluster): Promise<void> {
    const { restoreNow: name } = names;
    await kubectl.run(["patch", "job", name, "--type=merge", '--patch={"spec":{"suspend":true}}']);
    const remove = (...what: string[]) =>
        succeeding(kubectl.run(["delete", ...what, "--ignore-not-found"], { seconds: 180 }), `delete Job ${name}`);
    await remove("pods", `--selector=job-name=${name}`);
    await remove(`job/${name}`, `rolebinding/${name}`, `serviceaccount/${name}`);
}

/** Undefined while the Job has no pod that answers. */
export async function fetchRestoreStatus(cluster: Cluster, request: string): Promise<RestoreStatus | undefined> {
    const { stdout, stderr } = await cluster.kubectl.run(inRestoreJob(cluster, request, "status"));
    if (/forbidden/i.test(stderr)) {
        throw new Error(`this command needs the permission pods/exec: ${printable(stderr.trim())}`);
    }
    // The answer may be cut short.
    return attempt(() => JSON.parse(stdout) as RestoreStatus);
}

/** Shows the Job, as long as `work` lasts, that this command is still there. */
export async function attending<T>(cluster: Cluster, request: string, work: () => Promise<T>): Promise<T> {
    const timer = setInterval(() => void fetchRestoreStatus(cluster, request).catch(() => {}), ATTENDANCE_MS);
    return work().finally(() => clearInterval(timer));
}

/** What the restore Job has logged so far, without the preparation of a plan that was approved. */
export async function fetchRestoreProgress({ kubectl, names }: Cluster): Promise<string[]> {
    const { stdout } = await kubectl.run([
        "logs",
        `job/${names.restoreNow}`,
        `--container=${RESTORE_CONTAINER}`,
        "--pod-running-timeout=1s",
    ]);
    const lines = parseLog(stdout);
    return lines
        .slice(lines.findIndex(({ code }) => code === "approved") + 1)
        .map(({ text }) => printable(text.replace(/^waiting: */, "")));
}
