/** One reading of a cluster: its Kubernetes objects, and what its pods report. The commands decide on such a view. */
import type * as k8s from "@kubernetes/client-node";

import type { ArchiveStatus } from "../../backup-restore/contract";
import {
    attempt,
    defragmentationLabelsOf,
    CONTAINER,
    ordinalsOf,
    PVC_TEMPLATE,
    describeSidecar,
    parseReport,
    remainingSidecar,
    PUBLISHED_SETTINGS,
    type ClusterState,
    type Obstacle,
    type PodReport,
    type PublishedSettings,
} from "../../components/etcd-cluster/for-cli";
import { NoCluster, UsageError } from "../terminal/errors";
import { printable } from "../terminal/output";
import type { Cluster } from "./cluster";
import { findOtherVersion, hasOwnVersion, refuseOtherVersion, type OtherVersion } from "./contract-version";
import { extractError } from "./kubectl";
import { readMembership, type Membership } from "./membership";
import { askOldMembers, type OldMember } from "./old-members";
import { readPendingChange, type PendingChange } from "./pending-change";
import { findObstacle, isReady } from "./pods";
import { isFence, parseReason, type Code, type Reason } from "./reason";

export interface Member {
    ordinal: number;
    name: string;
    pod?: k8s.V1Pod;
    claim?: k8s.V1PersistentVolumeClaim;
    isReady: boolean;
    report?: PodReport;
    /** Why a running container gave no report. */
    execError?: string;
    /** Set if the pod cannot access its volume. The member then counts as one that does not answer. */
    hasHungDisk?: boolean;
    /** The hash of the member's data, under alarm CORRUPT; see hashes.ts. */
    hash?: string;
}

export type ArchiveState = ArchiveStatus | { silence: string; isUnasked?: true; isScaledToZero?: true };

export interface View {
    cluster: Cluster;
    /** Everything with the cluster's label, of the kinds in KINDS. */
    objects: k8s.KubernetesObject[];
    statefulSet?: k8s.V1StatefulSet;
    /** The data of the cluster-state ConfigMap. Absent if the ConfigMap was deleted. */
    state?: ClusterState;
    /** One for each desired ordinal, and for each surplus pod. */
    members: Member[];
    membership?: Membership;
    /** Present only while `joinExisting` is set and `membership` could be read. */
    oldMembers?: OldMember[];
    /** `readView` sets this only if no rollout is running or has failed. */
    pendingChange?: PendingChange;
    /** Why `membership` could not be read. */
    problem?: string;
    /** Only `readViewOfAnyVersion` sets this. Pods of that version are not asked, so they have no report. */
    otherVersion?: OtherVersion;
    /** The archiver's state. Only `status` and `doctor` fetch it. */
    archive?: ArchiveState;
    /** The namespace's NetworkPolicies and PodDisruptionBudgets. Only `doctor` fetches them, if it may. */
    protection?: k8s.KubernetesObject[];
    /** What would keep a stopped member from returning; see obstacles.ts. */
    obstacles?: Obstacle[];
}

export class ExecForbidden extends Error {}

export type Objects = Pick<View, "cluster" | "objects">;

interface Kinds {
    StatefulSet: k8s.V1StatefulSet;
    Pod: k8s.V1Pod;
    PersistentVolumeClaim: k8s.V1PersistentVolumeClaim;
    ConfigMap: k8s.V1ConfigMap;
    Job: k8s.V1Job;
    CronJob: k8s.V1CronJob;
}

/** kubectl lists these kinds in order. ConfigMaps come first, because the lock must be read before the rest; see lock.ts. */
const KINDS = "configmaps,statefulsets,pods,persistentvolumeclaims,jobs,cronjobs";
/** How long a pod may take to report. A pod on a dead node never does. */
const REPORT_SECONDS = 20;
const HURRIED_MS = 1500;

export function findObject<K extends keyof Kinds>(
    { objects }: Pick<View, "objects">,
    kind: K,
    name: string,
): Kinds[K] | undefined {
    return objects.find((each) => each.kind === kind && each.metadata?.name === name) as Kinds[K] | undefined;
}

export const findPvc = (view: Objects, ordinal: number): k8s.V1PersistentVolumeClaim | undefined =>
    findObject(view, "PersistentVolumeClaim", `${PVC_TEMPLATE}-${view.cluster.name}-${ordinal}`);

export const podsOfJob = ({ objects }: View, job?: string): k8s.V1Pod[] =>
    (objects as k8s.V1Pod[]).filter(({ kind, metadata }) => kind === "Pod" && metadata?.labels?.["job-name"] === job);

/** The objects that hold a member, or that may disrupt one now. The other pods' versions matter only to their callers. */
function memberWorkloads({ cluster: { name, names }, objects }: Objects): k8s.KubernetesObject[] {
    const pods = ordinalsOf().map((ordinal) => `${name}-${ordinal}`);
    const disrupts = (job: k8s.V1Job) =>
        !jobEndCondition(job) &&
        (job.metadata?.name === names.rollout || job.metadata?.labels?.app === defragmentationLabelsOf(name).app);
    return objects.filter(
        (each) =>
            (each.kind === "StatefulSet" && each.metadata?.name === name) ||
            (each.kind === "Pod" && pods.includes(each.metadata!.name!)) ||
            (each.kind === "Job" && disrupts(each)),
    );
}

/** Refuses a cluster of another contract version. The default kinds suit a command that needs no view, nor its permissions. */
export async function readObjects(cluster: Cluster, kinds = "jobs,pods"): Promise<Objects> {
    const found = await listObjects(cluster, kinds);
    refuseOtherVersion(memberWorkloads(found));
    return found;
}

async function listObjects(cluster: Cluster, kinds: string): Promise<Objects> {
    return { cluster, objects: await cluster.list(kinds, `--selector=k8s-app=${cluster.name}`) };
}

export const readView = async (cluster: Cluster): Promise<View> => observe(await readObjects(cluster, KINDS), false);

/** A view without reports, for which no pod is asked. */
export const readViewOfObjects = async (cluster: Cluster): Promise<View> => toView(await readObjects(cluster, KINDS));

/** With `hurried`, gives up on a pod that takes much longer than the first one with a quorum. Such a view is only for display. */
export async function readViewOfAnyVersion(cluster: Cluster, hurried = false): Promise<View> {
    const found = await listObjects(cluster, KINDS);
    return { ...(await observe(found, hurried)), otherVersion: findOtherVersion(memberWorkloads(found)) };
}

function toView({ cluster, objects }: Objects): View {
    if (objects.length === 0) {
        throw new NoCluster(`namespace ${cluster.namespace} has no etcd cluster named ${cluster.name}`);
    }
    const statefulSet = findObject({ objects }, "StatefulSet", cluster.name);
    const members = ordinalsOf()
        .map((ordinal) => buildMember(cluster, objects, ordinal))
        .filter(({ ordinal, pod }) => pod || ordinal < (statefulSet?.spec?.replicas ?? 0));
    const stateMap = findObject({ objects }, "ConfigMap", cluster.names.clusterState);
    const state = stateMap && ((stateMap.data ?? {}) as ClusterState);
    return { cluster, objects, statefulSet, state, members };
}

async function observe(found: Objects, hurried: boolean): Promise<View> {
    const unasked = toView(found);
    const { cluster, statefulSet, members } = unasked;
    const answer = await askMembers(cluster, members, hurried);
    const view: View = { ...unasked, ...(typeof answer === "string" ? { problem: answer } : { membership: answer }) };
    if (view.membership && joinedUrls(view).length > 0) {
        const { name } = members.find(({ report }) => report?.hasQuorum)!;
        view.oldMembers = await askOldMembers(cluster, name, view.membership.members);
    }
    if (!rolloutState(view)) {
        view.pendingChange = await readPendingChange(cluster, members, statefulSet);
    }
    return view;
}

/** The value of `joinExisting`. It falls back to a pod, because `migrate back` deletes the StatefulSet first. */
export function joinedUrls({ statefulSet, members }: View): string[] {
    const spec = statefulSet?.spec?.template.spec ?? members[0]?.pod?.spec;
    const variables = spec?.containers?.find(({ name }) => name === CONTAINER)?.env;
    return variables?.find(({ name }) => name === "JOIN_EXISTING")?.value?.split(" ") ?? [];
}

function buildMember(cluster: Cluster, objects: k8s.KubernetesObject[], ordinal: number): Member {
    const name = `${cluster.name}-${ordinal}`;
    const pod = findObject({ objects }, "Pod", name);
    const claim = findPvc({ cluster, objects }, ordinal);
    return { ordinal, name, pod, claim, isReady: pod !== undefined && isReady(pod) };
}

/** Fills in the reports, and asks the first member with a quorum for the membership. */
async function askMembers(cluster: Cluster, members: Member[], hurried: boolean): Promise<Membership | string> {
    const began = performance.now();
    const stragglers = new AbortController();
    let timer: NodeJS.Timeout | undefined;
    let membership: Promise<Membership | string> | undefined;
    const ask = async (member: Member) => {
        const options = { seconds: REPORT_SECONDS, signal: stragglers.signal };
        const { status, stdout, stderr } = await cluster.call(member.name, ["report"], options);
        const report = status === 0 ? parseReport(stdout) : undefined;
        if (!report) {
            member.execError = printable(extractError(stderr)) || "it gave no report that this command can read";
            return;
        }
        const { code, text } = parseReason(report.status);
        if (code === "unready-disk") {
            member.execError = text;
            member.hasHungDisk = true;
            return;
        }
        member.report = report;
        if (member.report.hasQuorum) {
            membership ??= readMembership(cluster, member.name);
        }
        if (hurried && member.report.hasQuorum) {
            timer ??= setTimeout(() => stragglers.abort(), Math.max(HURRIED_MS, 2 * (performance.now() - began)));
        }
    };
    const running = members.filter((member) => etcdContainerStatus(member)?.state?.running);
    await Promise.all(running.filter(({ pod }) => hasOwnVersion(pod!)).map(ask));
    clearTimeout(timer);
    const forbidden = members.find(({ execError }) => /forbidden/i.test(execError ?? ""));
    if (forbidden) {
        throw new ExecForbidden(`this command needs the permission pods/exec: ${forbidden.execError}`);
    }
    return membership ?? "no member confirms a quorum";
}

export const etcdContainerStatus = ({ pod }: Member): k8s.V1ContainerStatus | undefined =>
    pod?.status?.containerStatuses?.find(({ name }) => name === CONTAINER);

/** Whether the member's container runs, but has another contract version. */
export const isUnasked = (member: Member): boolean =>
    etcdContainerStatus(member)?.state?.running !== undefined && !member.report && member.execError === undefined;

/** The etcd container in the StatefulSet's template. */
export const etcdTemplate = ({ statefulSet }: View): k8s.V1Container | undefined =>
    statefulSet?.spec?.template.spec?.containers.find(({ name }) => name === CONTAINER);

export const memberVariable = (view: View, name: string): string | undefined =>
    etcdTemplate(view)?.env?.find((each) => each.name === name)?.value;

/** The Unix time on the members' nodes. Undefined if no pod answers. */
export function clusterTime({ members }: View): number | undefined {
    const times = members.flatMap(({ report }) => report?.time ?? []);
    return times.length === 0 ? undefined : Math.max(...times);
}

export const quotaBytes = (view: View): number | undefined =>
    Number(memberVariable(view, "ETCD_QUOTA_BACKEND_BYTES")) || undefined;

export const largestDbSize = ({ members }: View): number =>
    Math.max(...members.map(({ report }) => report?.metrics?.dbSize ?? 0));

export const desiredReplicas = ({ statefulSet }: View): number => statefulSet?.spec?.replicas ?? 0;

export const isFenced = ({ report }: Member): boolean => isFence(parseReason(report?.status ?? ""));

/** Whether the member's volume was copied from another namespace. Its pod accepts a restore, but no recovery. */
export const isFromOtherNamespace = ({ report }: Pick<Member, "report">): boolean =>
    parseReason(report?.status ?? "").code === "held-other-namespace";

export const hasAlarm = ({ membership }: View, type: string): boolean =>
    membership?.alarms.some((alarm) => alarm.type === type) ?? false;

export function memberAt({ members, cluster }: View, ordinal: number): Member {
    const member = members.find((each) => each.ordinal === ordinal);
    if (!member) {
        const known = members.map((each) => each.ordinal).join(", ") || "none";
        throw new UsageError(`${cluster.name} has no member ${ordinal}. Its ordinals are: ${known}`);
    }
    return member;
}

export const memberNamed = (view: View, name: string): Member => memberAt(view, Number(name.split("-").at(-1)));

/** The followers, highest ordinal first, and then the leader. */
export function leaderLast({ members }: Pick<View, "members">): Member[] {
    const leads = ({ report }: Member) => Number(report?.metrics?.role === "leader");
    return members.toSorted((a, b) => leads(a) - leads(b) || b.ordinal - a.ordinal);
}

/** Codes for the reasons that Kubernetes gives a pod or container that does not start. */
const OBSTACLES: Record<string, Code> = {
    CrashLoopBackOff: "crash-unknown",
    ErrImageNeverPull: "image",
    ErrImagePull: "image",
    ImageInspectError: "image",
    ImagePullBackOff: "image",
    InvalidImageName: "image",
    RegistryUnavailable: "image",
    Unschedulable: "unschedulable",
};

/** A member's status stays the same until its scripts detect a fault, and they miss some faults. So the metrics may override it. */
function reportedReason({ status, wasUp, hasQuorum, metrics }: PodReport, isPodReady: boolean): Reason {
    const reason = parseReason(status);
    const isStale = isPodReady || (wasUp && reason.code === "starting");
    if (!isStale) {
        return reason;
    }
    if (hasQuorum) {
        return { code: "starting", text: "etcd serves, but the pod is not Ready" };
    }
    return isPodReady || metrics?.hasLeader === false
        ? { code: "unready-no-leader", text: "etcd has no quorum" }
        : { code: "other", text: "etcd has stopped answering reads" };
}

export function memberReason(member: Member): Reason {
    const { pod, report, execError } = member;
    if (!pod) {
        return { code: "other", text: "the pod does not exist" };
    }
    if (report && (report.status || member.isReady)) {
        return reportedReason(report, member.isReady);
    }
    if (member.hasHungDisk) {
        return { code: "unready-disk", text: execError! };
    }
    if (execError !== undefined) {
        return { code: "silent", text: `the pod on node ${pod.spec?.nodeName} does not answer: ${execError}` };
    }
    if (isUnasked(member)) {
        return { code: "other", text: `the pod is ${member.isReady ? "Ready" : "not Ready"}` };
    }
    const obstacle = findObstacle(pod);
    if (obstacle) {
        return { code: OBSTACLES[obstacle.split(":")[0]!] ?? "other", text: obstacle };
    }
    return pod.metadata?.deletionTimestamp
        ? { code: "leaving", text: "the pod is being deleted" }
        : { code: "starting", text: "the pod is starting" };
}

export const jobEndCondition = (job?: k8s.V1Job): k8s.V1JobCondition | undefined =>
    job?.status?.conditions?.find(
        ({ type, status }) => status === "True" && (type === "Complete" || type === "Failed"),
    );

/** Like `jobEndCondition`, but a Job has also ended once only an injected sidecar runs. */
export function workEndCondition(job: k8s.V1Job, pods: k8s.V1Pod[] = []): k8s.V1JobCondition | undefined {
    const pod = pods.at(-1);
    const sidecar = pod && remainingSidecar(job, pod);
    if (!sidecar) {
        return jobEndCondition(job);
    }
    const hasFailed = pod.status!.containerStatuses!.some(({ state }) => state?.terminated?.exitCode);
    return { type: hasFailed ? "Failed" : "Complete", status: "True", message: describeSidecar(job, sidecar) };
}

/** The settings of the last rollout. */
export function publishedSettings(view: Objects): Partial<PublishedSettings> {
    const text = findObject(view, "Job", view.cluster.names.rollout)?.metadata?.annotations?.[PUBLISHED_SETTINGS];
    return attempt(() => JSON.parse(text ?? "{}") as Partial<PublishedSettings>) ?? {};
}

export function rolloutState(view: View): "running" | "failed" | undefined {
    const job = findObject(view, "Job", view.cluster.names.rollout);
    const end = jobEndCondition(job)?.type;
    return job && !end ? "running" : end === "Failed" ? "failed" : undefined;
}
