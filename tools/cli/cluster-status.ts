/** Reads a cluster's status from Kubernetes in two calls. The member table is separate: see members.ts. */
import { X509Certificate } from "crypto";

import { CronExpressionParser } from "cron-parser";

import { CONTAINER, namesOf } from "../../components/etcd-cluster/names";
import type { Results } from "./backup-results";
import type { ClusterOfStack } from "./cluster-of-stack";
import type { Kubectl } from "./kubectl";

/** `npm run status -- --json` prints this, so the field names are public. */
export interface ClusterStatus {
    pods: {
        wanted: number;
        ready: number;
        /** Pods that run an older revision of the StatefulSet. */
        outdated: number;
    };
    /** The database size in bytes at which etcd refuses writes. */
    quota?: number;
    /** When the members' certificate expires. Absent without TLS or without permission to read its Secret. */
    certificateEnds?: Date;
    /** Absent if backups are not enabled. */
    backups?: Results;
    /** When the next backup and the next defragmentation start. Absent without a schedule. */
    nextBackup?: Date;
    nextDefragmentation?: Date;
}

/** The fields of a Kubernetes object that are used here. */
export interface ObjectOfCluster {
    kind: string;
    metadata: { name: string };
    data?: Record<string, string>;
    spec?: {
        replicas?: number;
        schedule?: string;
        timeZone?: string;
        template?: {
            spec: {
                containers: { name: string; env?: { name: string; value?: string }[] }[];
                volumes?: { name: string; secret?: { secretName: string } }[];
            };
        };
    };
    status?: { replicas?: number; readyReplicas?: number; updatedReplicas?: number };
}

/** Throws if the objects cannot be read. */
export async function clusterStatus(
    kubectl: Kubectl,
    { statefulSet, namespace }: ClusterOfStack,
): Promise<ClusterStatus> {
    const { backup, defragmentation } = namesOf(statefulSet);
    const names = [
        `statefulset/${statefulSet}`,
        `configmap/${backup}`,
        `cronjob/${backup}`,
        `cronjob/${defragmentation}`,
    ];
    const get = (output: string, ...objects: string[]) =>
        kubectl("--namespace", namespace, "get", "--ignore-not-found", "--output", output, ...objects);
    const { status, stdout, stderr } = await get("json", ...names);
    if (status !== 0) {
        throw new Error(`cannot read the cluster's Kubernetes objects: ${stderr.trim()}`);
    }
    const { items } = JSON.parse(stdout || '{"items":[]}') as { items: ObjectOfCluster[] };
    const secret = secretOf(items);
    // Print only the certificate, not the private key.
    const certificate = secret ? await get("jsonpath={.data.tls\\.crt}", "secret", secret) : undefined;
    return statusOf(statefulSet, items, certificate?.stdout);
}

/** The name of the Secret that holds the members' certificate. */
function secretOf(objects: ObjectOfCluster[]): string | undefined {
    const pod = objects.find(({ kind }) => kind === "StatefulSet")?.spec?.template?.spec;
    return pod?.volumes?.find(({ name }) => name === "tls")?.secret?.secretName;
}

/** `certificate` is base64-encoded PEM, as stored in a Secret. */
export function statusOf(
    cluster: string,
    objects: ObjectOfCluster[],
    certificate?: string,
    now = new Date(),
): ClusterStatus {
    const find = (kind: string, name: string) =>
        objects.find((object) => object.kind === kind && object.metadata.name === name);
    const { backup, defragmentation } = namesOf(cluster);
    const { spec, status } = find("StatefulSet", cluster) ?? {};
    const { replicas: existing = 0, readyReplicas: ready = 0, updatedReplicas: updated = 0 } = status ?? {};
    const etcd = spec?.template?.spec.containers.find(({ name }) => name === CONTAINER);
    const quota = etcd?.env?.find(({ name }) => name === "ETCD_QUOTA_BACKEND_BYTES")?.value;
    const results = find("ConfigMap", backup);
    return {
        pods: { wanted: spec?.replicas ?? 0, ready, outdated: existing - updated },
        quota: quota === undefined ? undefined : Number(quota),
        certificateEnds: certificate ? expiryOf(certificate) : undefined,
        backups: results && (results.data ?? {}),
        nextBackup: nextOf(find("CronJob", backup), now),
        nextDefragmentation: nextOf(find("CronJob", defragmentation), now),
    };
}

const expiryOf = (certificate: string) => new Date(new X509Certificate(Buffer.from(certificate, "base64")).validTo);

function nextOf(job: ObjectOfCluster | undefined, now: Date): Date | undefined {
    const { schedule, timeZone = "Etc/UTC" } = job?.spec ?? {};
    return schedule
        ? CronExpressionParser.parse(schedule, { tz: timeZone, currentDate: now }).next().toDate()
        : undefined;
}
