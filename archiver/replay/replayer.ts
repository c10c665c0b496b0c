/** Applies each revision as one transaction, so that the keys get the revisions and versions that they had. */
import { setTimeout as sleep } from "timers/promises";

import type { Connection } from "../etcd/connection";
import { eventIn, NUL, type Event } from "../etcd/messages";
import { read } from "../store/client";
import type { History, Segment } from "../catalogue/histories";
import { Damage, readRevisions, UNANSWERED, unpack, type Content, type Revision } from "../contents/segments";
import { messageOf, MINUTE, SECOND, Timer } from "../support";
import { Leases } from "./leases";

const TIMEOUT = 10 * MINUTE;
/** Without compaction, a long replay would outgrow the node's disk. */
const COMPACT_AFTER_BYTES = 64 << 20;
/** How many later segments may have a TTL that the archiver could not get at first. */
const LOOK_AHEAD = 5;

/** Whether the revisions before this one are no longer needed. */
type MayCompact = (revision: number) => Promise<boolean>;

export class LeaseExpired extends Error {
    constructor() {
        super("a lease expired during the replay");
    }
}

export class Replayer {
    private readonly guessed = new Set<string>();
    /** Where the replay may compact, oldest first, and the bytes since the last of them. */
    private readonly marks: number[] = [];
    private bytes = 0;

    private constructor(
        private readonly etcd: Connection,
        private readonly kept: Leases,
        private readonly mayCompact: MayCompact,
        public revision: number,
    ) {}

    static async on(etcd: Connection, mayCompact: MayCompact): Promise<Replayer> {
        return new Replayer(etcd, await Leases.keptAlive(etcd), mayCompact, (await etcd.position()).revision);
    }

    /** How the result differs from the cluster, as sentences. */
    get caveats(): string[] {
        const ids = this.leases.filter((id) => this.guessed.has(id));
        return ids.length > 0 ? [`The TTLs of these leases are unknown, so they get 60 s: ${ids.join(", ")}`] : [];
    }

    get leases(): string[] {
        return this.kept.ids;
    }

    revokeUnusedLeases(): Promise<void> {
        return this.kept.revokeUnused();
    }

    async replay(
        history: History,
        segments: Segment[],
        to: number,
        afterEach?: (each: Revision) => void,
    ): Promise<void> {
        await readRevisions(history, segments, { from: this.revision, to }, async (each, leases) => {
            const events = each.events.map(eventIn);
            for (const { lease } of events.map(({ kv }) => kv).filter(({ lease }) => leases[lease] === UNANSWERED)) {
                leases[lease] = await this.laterTtl(
                    lease,
                    history,
                    segments.filter(({ first }) => first > each.revision),
                );
            }
            await this.apply(each.revision, events, leases);
            await this.compactIfGrown(each);
            afterEach?.(each);
        });
    }

    /** Does nothing if the revision is already compacted. */
    async compact(revision: number): Promise<void> {
        if (revision > 0) {
            await this.etcd.call("KV/Compact", { revision, physical: true }, TIMEOUT).catch((error: unknown) => {
                if (!/has been compacted/.test(messageOf(error))) {
                    throw error;
                }
            });
        }
    }

    async checkRevision(): Promise<void> {
        if ((await this.etcd.position()).revision !== this.revision) {
            throw new LeaseExpired();
        }
    }

    private async laterTtl(id: string, history: History, later: Segment[]): Promise<number> {
        for (const segment of this.leases.includes(id) ? [] : later.slice(0, LOOK_AHEAD)) {
            const ttl = unpack(history, segment, await read(segment)).leases[id] ?? UNANSWERED;
            if (ttl !== UNANSWERED) {
                return ttl;
            }
        }
        if (!this.leases.includes(id)) {
            this.guessed.add(id);
        }
        return 0;
    }

    private async compactIfGrown({ revision, events }: Revision): Promise<void> {
        this.bytes += events.reduce((sum, event) => sum + event.length, 0);
        if (this.bytes >= COMPACT_AFTER_BYTES) {
            this.bytes = 0;
            this.marks.push(revision);
            while (this.marks.length > 0 && (await this.mayCompact(this.marks[0]!))) {
                await this.compact(this.marks.shift()!);
            }
        }
    }

    private async apply(revision: number, events: Event[], ttls: Content["leases"]): Promise<void> {
        await this.kept.sweepIfGrown();
        for (const { kv } of events) {
            await this.kept.grant(kv.lease, ttls[kv.lease]);
        }
        const reached = await this.etcd.call("KV/Txn", { success: operationsOf(events) }, TIMEOUT).then(
            ({ header }) => Number(header.revision),
            (error: unknown) => this.outcomeOf(error),
        );
        if (reached > revision) {
            throw new LeaseExpired();
        }
        if (reached < revision) {
            throw new Damage(`revision ${revision} deletes keys that the replay does not have`);
        }
        this.revision = revision;
    }

    /** etcd gives up on a request after seven seconds, but still applies it. A read is answered once it has. */
    private async outcomeOf(error: unknown): Promise<number> {
        const patience = new Timer();
        for (
            patience.set(TIMEOUT);
            /request timed out/.test(messageOf(error)) && !patience.isDue;
            await sleep(SECOND)
        ) {
            const position = await this.etcd.position().catch(() => undefined);
            if (position && position.revision > this.revision) {
                return position.revision;
            } else if (position || this.etcd.isClosed) {
                break;
            }
        }
        throw /lease not found/.test(messageOf(error)) ? new LeaseExpired() : error;
    }
}

const operationOf = ({ isDelete, kv: { key, value, lease } }: Event): object =>
    isDelete ? { remove: { key } } : { put: { key, value, lease } };

/**
 * etcd refuses a transaction that changes a key twice, but overlooks two cases, which a client can therefore have used: a put before
 * a delete in separate nested transactions, and a put after a delete from some key to the end.
 */
function operationsOf(events: Event[]): object[] {
    const keys = events.map(({ kv }) => kv.key.toString("latin1"));
    if (new Set(keys).size === keys.length) {
        return events.map(operationOf);
    }
    const putAt = new Map(events.flatMap(({ isDelete }, index) => (isDelete ? [] : [[keys[index]!, index] as const])));
    return events.map((event, index) => {
        // The deletes of the later keys then find nothing, and add no event.
        const isPutAgain = event.isDelete && (putAt.get(keys[index]!) ?? -1) > index;
        return {
            txn: { success: [isPutAgain ? { remove: { key: event.kv.key, rangeEnd: NUL } } : operationOf(event)] },
        };
    });
}
