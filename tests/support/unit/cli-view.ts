// Readings of a cluster, for the tests of the commands' decisions.
import type { V1ContainerStatus } from "@kubernetes/client-node";

import { Cluster } from "../../../cli/cluster/cluster";
import type { Kubectl } from "../../../cli/cluster/kubectl";
import type { Member, View } from "../../../cli/cluster/view";
import { CONTRACT, CONTRACT_VERSION } from "../../../components/etcd-cluster/contract/version";
import type { PodReport } from "../../../components/etcd-cluster/for-cli";

export const cluster = new Cluster("db", "infra", {} as Kubectl, { context: "my context" });

/** The annotations of a pod with the command's contract version. */
export const OWN_VERSION = { [CONTRACT]: String(CONTRACT_VERSION) };

export function member(ordinal: number, report: Partial<PodReport> = {}, raftIndex = 10): Member {
    const metrics = {
        id: `a${ordinal}`,
        role: "follower",
        hasLeader: report.hasQuorum ?? true,
        version: "3.6.16",
        raftIndex,
        revision: 5,
        dbSize: 1e6,
        dbInUse: 1e6,
    } as const;
    const all = {
        status: "",
        metrics,
        hasQuorum: true,
        hasData: true,
        isJoining: false,
        freeBytes: 1e9,
        time: 1000,
        ...report,
    };
    return {
        ordinal,
        name: `db-${ordinal}`,
        pod: {
            metadata: { uid: `pod-${ordinal}` },
            spec: { nodeName: "n", containers: [] },
            status: { containerStatuses: [{ name: "etcd", state: { running: {} } } as V1ContainerStatus] },
        },
        claim: { metadata: { uid: `claim-${ordinal}` } },
        isReady: all.hasQuorum,
        report: all,
    };
}

export const silent = (ordinal: number): Member => ({
    ...member(ordinal),
    isReady: false,
    report: undefined,
    execError: "no answer in time",
});

export function view(members: Member[], more: Partial<View> = {}): View {
    const env = [{ name: "ETCD_QUOTA_BACKEND_BYTES", value: "2000000000" }];
    const spec = {
        replicas: members.length,
        selector: {},
        template: { spec: { containers: [{ name: "etcd", env }] } },
    };
    const listed = members.map(({ ordinal, name }) => ({ id: `a${ordinal}`, name, isLearner: false }));
    const membership = members.some(({ report }) => report?.hasQuorum) ? { members: listed, alarms: [] } : undefined;
    return { cluster, objects: [], statefulSet: { spec }, state: {}, members, membership, ...more };
}

/** The objects without which the command makes no request. */
export const SUPPORTED = [
    { kind: "ConfigMap", metadata: { name: "db-recovery", resourceVersion: "7" } },
    { kind: "Job", metadata: { name: "db-restore-template" } },
    { kind: "Job", metadata: { name: "db-replay-template" } },
];

/** Its pod is Ready, but kubectl exec fails. */
export const unseen = (ordinal: number): Member => ({ ...silent(ordinal), isReady: true });

export const LEADERLESS = {
    hasQuorum: false,
    status: "NOT READY: member a0 has no leader\nreason-code: unready-no-leader",
};
export const supported = (members: Member[], more: Partial<View> = {}) =>
    view(members, { ...more, objects: [...SUPPORTED, ...(more.objects ?? [])] });
export const deleting = (each: Member, part: "pod" | "claim"): Member => ({
    ...each,
    [part]: { ...each[part], metadata: { ...each[part]!.metadata, deletionTimestamp: new Date(0) } },
});

/** What a member can look like. */
export const KINDS = {
    serving: (n: number) => member(n),
    "serving, PVC deleted": (n: number) => deleting(member(n), "claim"),
    "serving, pod deleted": (n: number) => ({ ...deleting(member(n), "pod"), isReady: false }),
    "unknown, Ready": unseen,
    "unknown, check timed out": (n: number) => ({
        ...member(n, { hasQuorum: false, metrics: undefined }),
        isReady: true,
    }),
    "unknown, not Ready": silent,
    "down, leaderless": (n: number) => member(n, LEADERLESS),
    "down, empty": (n: number) => member(n, { hasQuorum: false, hasData: false, metrics: undefined }),
    "down, no pod": (n: number) => ({ ...silent(n), pod: undefined, execError: undefined }),
};
export type Kind = keyof typeof KINDS;
