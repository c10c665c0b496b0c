/** The check's namespace, which holds everything that it creates. */
import type { V1PersistentVolume } from "@kubernetes/client-node";

import type { PlainArgs } from "../../../components/etcd-cluster/for-cli";
import type { Cluster } from "../../cluster/cluster";
import { extractError } from "../../cluster/kubectl";
import { Refusal } from "../../terminal/errors";
import { log } from "../../terminal/output";

/** Longer than the members' grace period, plus the time to detach their volumes. */
const DELETION_SECONDS = 600;

export async function fetchKubernetesVersion({ kubectl }: Cluster): Promise<string> {
    const { status, stdout, stderr } = await kubectl.run(["get", "--raw", "/version"]);
    if (status !== 0) {
        throw new Error(
            `cannot reach Kubernetes: ${extractError(stderr)}\nCheck your login, and the context's name with: kubectl config get-contexts`,
        );
    }
    return (JSON.parse(stdout) as { gitVersion: string }).gitVersion;
}

export async function createNamespace(cluster: Cluster, { commonLabels, commonAnnotations }: PlainArgs): Promise<void> {
    const labels = { ...commonLabels, "app.kubernetes.io/created-by": "etcd-cluster-check" };
    const metadata = { name: cluster.namespace, labels, annotations: commonAnnotations };
    try {
        await cluster.write({ apiVersion: "v1", kind: "Namespace", metadata });
    } catch (error) {
        const { message } = error as Error;
        if (message.includes("(Forbidden)")) {
            throw new Refusal(`${message}\nThe check needs permission to create and delete a namespace.`);
        }
        // A call that was interrupted or timed out may have taken effect.
        await deleteNamespace(cluster).catch((leftover: Error) => {
            throw new Error(`${message}\n${leftover.message}`);
        });
        throw error;
    }
}

export async function deleteNamespace(cluster: Cluster): Promise<void> {
    const words = `delete namespace ${cluster.namespace} --ignore-not-found`;
    if ((await cluster.kubectl.run(words.split(" "), { seconds: DELETION_SECONDS })).status !== 0) {
        throw new Error(`the namespace may still exist. Next: ${cluster.kubectlCommand(words)}`);
    }
    // Volumes are outside the namespace, so they are only reported, and only to a user who may list them.
    const volumes = await cluster.list<V1PersistentVolume>("persistentvolumes").catch(() => []);
    const kept = volumes
        .filter(({ spec }) => spec?.claimRef?.namespace === cluster.namespace)
        .filter(({ spec }) => spec?.persistentVolumeReclaimPolicy === "Retain")
        .map(({ metadata }) => metadata!.name);
    if (kept.length > 0) {
        log(`The StorageClass retains volumes. Delete these PersistentVolumes and their disks: ${kept.join(" ")}`);
    }
}
