/**
 * The observations of one run, as plain data. They are the checker's only input. Times are milliseconds from pace.ts.
 */
import { now } from "./pace";

/** A write that etcd acknowledged. */
export interface Ack {
    key: string;
    /** The ordinal that it was sent to. */
    pod: number;
    begin: number;
    end: number;
    /** The cluster ID in the response. */
    cluster: string;
    revision: number;
}

export interface Entry {
    id: string;
    /** -1 for a member outside this StatefulSet. */
    ordinal: number;
    learner: boolean;
}

/** A linearizable member list, and the pod that returned it. */
export interface ListSeen {
    at: number;
    pod: number;
    cluster: string;
    members: Entry[];
}

/** The contents of a disk from time `at` onwards. */
export interface DiskSeen {
    at: number;
    pod: number;
    /** The member ID on the disk, or empty. */
    member: string;
    wal: boolean;
    /** The recovery generation of the data, or empty. */
    generation: string;
}

/** Data with a WAL that the scripts, not the explorer, moved out of the data directory. */
export interface Quarantine {
    at: number;
    pod: number;
    member: string;
}

/** A period during which a pod had a fault. Without `to`, the fault is still active. */
export interface Span {
    pod: number;
    from: number;
    to?: number;
    /** `frozen`, `cut` (from the API server), `nameless` (no DNS), `wiped`, or a disk defect. */
    how: string;
}

/** A recovery request. */
export interface Asked {
    at: number;
    pod: number;
    request: string;
    /** When the requested snapshot was started. */
    snapshot?: number;
    /** The request was left in the config, and `pulumi up` applied it again after a destroy. */
    stale: boolean;
}

/** Writes that were acknowledged before `at` may be lost, because the explorer destroyed their disks. */
export interface Gone {
    at: number;
    why: string;
}

/** A volume rollback. */
export interface Rollback {
    at: number;
    pod: number;
    /** The member ID and epoch on the disk after the rollback. */
    member: string;
    epoch: number;
    /** The scripts cannot distinguish it from the disk that it replaced. */
    unseen: boolean;
}

export class History {
    readonly acks: Ack[] = [];
    readonly lists: ListSeen[] = [];
    readonly disks: DiskSeen[] = [];
    readonly quarantines: Quarantine[] = [];
    readonly spans: Span[] = [];
    readonly asked: Asked[] = [];
    /** The times at which a request was removed from the config. */
    readonly withdrawn: number[] = [];
    readonly gone: Gone[] = [];
    /** Each change of the desired replica count, and the pods that were running at that time. */
    readonly wanted: { at: number; replicas: number; up: number[] }[] = [];
    /** When each pod was killed. */
    readonly killed: { at: number; pod: number }[] = [];
    readonly rolledBack: Rollback[] = [];

    /** The voters of a member list at the moment of a disk loss, since no later list may have been observed. */
    readonly voted = new Map<ListSeen, Entry[]>();

    /** When each request was first seen as refused in the cluster state. */
    readonly refused = new Map<string, number>();

    /** Whether the explorer ever deleted, recreated or edited the cluster-state ConfigMap. */
    clusterStateChanged = false;

    /** When the stack was last destroyed and recreated. */
    comeBack: number | undefined;

    begin(pod: number, how: string): void {
        if (!this.spans.some((span) => span.pod === pod && span.how === how && span.to === undefined)) {
            this.spans.push({ pod, how, from: now() });
        }
    }

    end(pod: number, how: string): void {
        this.spans
            .filter((span) => span.pod === pod && span.how === how && span.to === undefined)
            .forEach((span) => (span.to = now()));
    }

    /** The last observation of a disk at or before `at`. */
    diskAt(pod: number, at: number): DiskSeen | undefined {
        return this.disks.filter((each) => each.pod === pod && each.at <= at).at(-1);
    }

    /** The newest member list from any pod. */
    get lastList(): ListSeen | undefined {
        return this.lists.at(-1);
    }

    /** The voters of the newest list, including known later changes. */
    get voters(): Entry[] {
        const list = this.lastList;
        return list ? (this.voted.get(list) ?? list.members.filter(({ learner }) => !learner)) : [];
    }
}
