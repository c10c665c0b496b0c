/** Reads a running cluster of the Bitnami chart, from its StatefulSet, its pods and its members. It changes nothing. */
import type {
    KubernetesObject,
    V1Container,
    V1PersistentVolumeClaim,
    V1Pod,
    V1StatefulSet,
} from "@kubernetes/client-node";

import type { Responses } from "../../../../etcd-client/messages";
import type { Cluster } from "../../../cluster/cluster";
import { withEtcd, type Access } from "../../../cluster/connection";
import { succeeding } from "../../../cluster/kubectl";
import { isRollbackAlarm } from "../../../cluster/membership";
import { isReady } from "../../../cluster/pods";
import { Refusal } from "../../../terminal/errors";
import { printable } from "../../../terminal/output";
import { fetchMetrics } from "./tunnel";

export interface SourceName {
    namespace: string;
    name: string;
}

export interface Source {
    cluster: Cluster;
    statefulSet: V1StatefulSet;
    /** The pods that exist. They may still have an earlier template. */
    pods: V1Pod[];
    /** The names of the pods that are neither Ready nor answer. */
    down: string[];
    claim?: V1PersistentVolumeClaim;
    /** The environment of the first pod that serves. It may hold secrets. */
    variables: Record<string, string | undefined>;
    /** Whether etcd has flags or a configuration file, which the environment does not show. */
    hasArguments: boolean;
    password?: string;
    members: Responses["Cluster/MemberList"]["members"];
    /** The version and the cluster ID of each pod that serves. */
    versions: string[];
    clusterIds: string[];
    hasAuth: boolean;
    /** `isFrozen` is the alarm with which a copy stops writes, and `hasAlarm` is any other alarm. */
    isFrozen?: boolean;
    hasAlarm: boolean;
    /** In bytes. */
    quota: number;
    dbSize: number;
}

export const WITH_CONFIG_KEYS = "To migrate it with config keys, see docs/migration.md, 'From other sources'.";

/** Prints the password, certificate, key, number of flags and environment. Each field ends with a NUL, as the variables do. */
const READ_POD = `show() { cat "$1" 2>/dev/null; printf '\\0'; }
show "$ETCD_ROOT_PASSWORD_FILE"
show "$ETCD_CERT_FILE"
show "$ETCD_KEY_FILE"
for process in /proc/[0-9]*; do grep -qsx etcd "$process/comm" && cat "$process/cmdline"; done | grep -c -e -
printf '\\0'
cat /proc/self/environ`;

export const etcdContainer = ({ spec }: V1StatefulSet): V1Container | undefined =>
    spec?.template.spec?.containers.find(({ name }) => name === "etcd");

export const podNames = ({ metadata, spec }: V1StatefulSet): string[] =>
    Array.from({ length: spec?.replicas ?? 0 }, (_, ordinal) => `${metadata!.name}-${ordinal}`);

export const uidsOf = (object?: KubernetesObject): string[] => (object?.metadata?.uid ? [object.metadata.uid] : []);

export const readFirstPvc = (old: Cluster): Promise<V1PersistentVolumeClaim | undefined> =>
    old.get("persistentvolumeclaim", `data-${old.name}-0`);

export async function readPods(old: Cluster, statefulSet: V1StatefulSet): Promise<V1Pod[]> {
    const pods = await Promise.all(podNames(statefulSet).map((name) => old.get<V1Pod>("pod", name)));
    return pods.filter((pod) => pod !== undefined);
}

export async function readStatefulSet(old: Cluster): Promise<V1StatefulSet> {
    const { namespace, name } = old;
    const statefulSet = await old.get<V1StatefulSet>("statefulset", name).catch((error: Error) => {
        // Kubernetes does not tell a user with namespace permissions whether another namespace exists.
        const advice = `Check that the chart is in a namespace named ${namespace}, and that you have permissions there.`;
        throw /\(Forbidden\)/.test(error.message) ? new Error(`${error.message}\n${advice}`) : error;
    });
    if (statefulSet) {
        return statefulSet;
    }
    if (!(await old.get("namespace", namespace).catch(() => "unknown"))) {
        throw new Refusal(`the namespace ${namespace} does not exist.`, old.kubectlCommand("get statefulsets -A"));
    }
    throw new Refusal(`namespace ${namespace} has no StatefulSet ${name}.`, old.kubectlCommand("get statefulsets"));
}

export async function readOldPod(
    old: Cluster,
    pod: string,
): Promise<Access & Pick<Source, "variables" | "hasArguments">> {
    const call = old.kubectl.run(["exec", pod, "--container=etcd", "--", "sh", "-c", READ_POD]);
    const [passwordFile, cert, key, flags, ...environment] = (await succeeding(call, `read ${pod}`)).split("\0");
    const variables = Object.fromEntries(environment.map((entry) => entry.split(/=(.*)/s, 2))) as Source["variables"];
    const url = new URL(variables.ETCD_LISTEN_CLIENT_URLS!.split(",")[0]!);
    return {
        cluster: old,
        pod,
        port: Number(url.port),
        password: passwordFile!.replace(/\n+$/, "") || variables.ETCD_ROOT_PASSWORD,
        tls: url.protocol === "https:" ? { cert: cert || undefined, key: key || undefined } : undefined,
        variables,
        hasArguments: Number(flags) > 0,
    };
}

export async function findOldAccess(old: Cluster): Promise<Access> {
    let cause = "the StatefulSet is scaled to 0";
    for (const pod of podNames(await readStatefulSet(old))) {
        try {
            const access = await readOldPod(old, pod);
            await withEtcd(access, (etcd) => etcd.position());
            return access;
        } catch (error) {
            cause = printable((error as Error).message);
        }
    }
    throw new Refusal(`no member of ${old.name} serves: ${cause}. Repair that first.`, old.kubectlCommand("get pods"));
}

export async function readSource(old: Cluster): Promise<Source> {
    const statefulSet = await readStatefulSet(old);
    const declared = etcdContainer(statefulSet)?.env?.map(({ name }) => name) ?? [];
    if (!["ETCD_ON_K8S", "ETCD_LISTEN_CLIENT_URLS"].every((name) => declared.includes(name))) {
        throw new Refusal(
            `${old.name} is not from the Bitnami chart: it has no container etcd with the chart's variables. ${WITH_CONFIG_KEYS}`,
        );
    }
    const names = podNames(statefulSet);
    if (names.length === 0) {
        throw new Refusal(`${old.name} is scaled to 0. Start its members first.`);
    }
    const pods = await readPods(old, statefulSet);
    const results = await Promise.all(names.map((name) => inspect(old, name).catch((error: Error) => error)));
    const serving = results.filter((result): result is Inspection => !(result instanceof Error));
    const down = names.filter((_, ordinal) => results[ordinal] instanceof Error);
    // A Ready pod gets clients, and may have started a cluster of its own.
    const unknown = down.find(
        (name) => serving.length === 0 || pods.some((pod) => pod.metadata?.name === name && isReady(pod)),
    );
    if (unknown !== undefined) {
        throw new Refusal(
            `cannot inspect ${unknown}: ${printable((results[names.indexOf(unknown)] as Error).message)}. A quorum and every Ready pod must serve with etcd 3.5 or later, and accept the root password in its pod. You need the permissions pods/exec and pods/portforward there.`,
            old.kubectlCommand(`logs ${unknown} -c etcd --tail=20`),
        );
    }
    return {
        ...serving[0]!.facts,
        cluster: old,
        statefulSet,
        pods,
        down,
        claim: await readFirstPvc(old),
        versions: serving.map(({ version }) => version),
        clusterIds: serving.map(({ clusterId }) => clusterId),
    };
}

interface Inspection {
    version: string;
    clusterId: string;
    facts: Omit<Source, "cluster" | "statefulSet" | "pods" | "down" | "versions" | "clusterIds">;
}

async function inspect(old: Cluster, pod: string): Promise<Inspection> {
    const { variables, hasArguments, ...access } = await readOldPod(old, pod);
    return withEtcd(access, async (etcd) => {
        const { clusterId } = await etcd.position();
        const { version, dbSize } = await etcd.call("Maintenance/Status");
        const { alarms } = await etcd.call("Maintenance/Alarm");
        const facts = {
            variables,
            hasArguments,
            password: access.password,
            members: (await etcd.call("Cluster/MemberList")).members,
            hasAuth: (await etcd.call("Auth/AuthStatus")).enabled,
            isFrozen: alarms.some(isRollbackAlarm),
            hasAlarm: !alarms.every(isRollbackAlarm),
            quota: Number(/^etcd_server_quota_backend_bytes (.*)/m.exec(await fetchMetrics(access, etcd))?.[1]),
            dbSize: Number(dbSize),
        };
        return { version, clusterId, facts };
    });
}
