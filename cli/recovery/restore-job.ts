/** Creates the restore Job from the templates that the program publishes. The Job owns its permissions, so they end with it. */
import type { KubernetesObject, V1Job } from "@kubernetes/client-node";

import { parseLog } from "../../components/etcd-cluster/for-cli";
import { inheritedAnnotations } from "../cluster/annotations";
import type { Cluster } from "../cluster/cluster";
import { copyPodTemplate } from "../cluster/job-template";
import { succeeding } from "../cluster/kubectl";
import { allContainers } from "../cluster/pods";
import { ownedBy, REQUEST, type Request } from "../cluster/recovery-request";
import { findObject, type View } from "../cluster/view";
import { refuseWithoutTemplates } from "../diagnosis/templates";
import { printable } from "../terminal/output";

/** Removes a finished Job whose command was killed. */
const TTL_SECONDS = 3600;

/** Creates the Job suspended, so that its pod never starts without its permissions. If the command is killed, the Job never runs. */
export async function startRestoreJob(view: View, request: Request): Promise<void> {
    const { cluster } = view;
    const { restoreNow: name, restoreTemplate, replayTemplate, safetyNow, safetyTemplate } = cluster.names;
    const { backup, confirmation = "" } = request;
    refuseWithoutTemplates(view);
    await deleteRestoreJob(cluster);
    const copy = copyJobTemplate(view, request.replays ? replayTemplate : restoreTemplate, name, {
        RECOVERY: request.request,
        BACKUP_SELECTOR: backup!,
        CONFIRMATION: confirmation,
    });
    const { annotations } = copy.metadata!;
    copy.metadata!.annotations = { ...annotations, [REQUEST]: request.request };
    copy.spec!.ttlSecondsAfterFinished = TTL_SECONDS;
    const job = await cluster.write(copy);
    const account = job.spec!.template.spec!.serviceAccountName;
    const rbac = "rbac.authorization.k8s.io";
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
        ...(confirmation
            ? [copyJobTemplate(view, safetyTemplate, safetyNow, { REASON: `before a rollback to ${confirmation}` })]
            : []),
    ] as KubernetesObject[];
    for (const object of owned) {
        const metadata = {
            name,
            labels: job.metadata!.labels,
            annotations,
            ...object.metadata,
            ownerReferences: ownedBy(job),
        };
        await cluster.write({ ...object, metadata });
    }
    await succeeding(
        cluster.kubectl.run(["patch", "job", name, "--type=merge", '--patch={"spec":{"suspend":false}}']),
        `start Job ${name}`,
    );
}

/** A suspended copy of a template, with these values for the variables that it has. */
function copyJobTemplate(view: View, template: string, name: string, values: Record<string, string>): V1Job {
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
    const { restoreNow: name, safetyNow } = names;
    await kubectl.run(["patch", "job", name, "--type=merge", '--patch={"spec":{"suspend":true}}']);
    const remove = (...what: string[]) =>
        succeeding(kubectl.run(["delete", ...what, "--ignore-not-found"], { seconds: 180 }), `delete Job ${name}`);
    await remove("pods", `--selector=job-name=${name}`);
    await remove(`job/${name}`, `job/${safetyNow}`, `rolebinding/${name}`, `serviceaccount/${name}`);
}

/** What the restore Job has logged so far. */
export async function fetchRestoreProgress({ kubectl, names }: Cluster): Promise<string[]> {
    const { stdout } = await kubectl.run([
        "logs",
        `job/${names.restoreNow}`,
        "--container=place",
        "--pod-running-timeout=1s",
    ]);
    return parseLog(stdout).map(({ text }) => printable(text.replace(/^waiting: */, "")));
}
