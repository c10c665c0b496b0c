/** Applies each revision as one transaction, so that the keys get the revisions and versions that they had. */
import type { Connection } from "../etcd/connection";
import { eventIn, NUL, type Event } from "../etcd/messages";
import type { History, Segment } from "../store/layout";
import { Damage, readRevisions, type Content, type Revision } from "../store/segments";
import { messageOf, MINUTE } from "../support";
import { Leases } from "./leases";

const TIMEOUT = 10 * MINUTE;

export class LeaseExpired extends Error {
    constructor() {
        super("a lease expired during the replay");
    }
}

export class Replayer {
    private constructor(
        private readonly etcd: Connection,
        private readonly kept: Leases,
        public revision: number,
    ) {}

    static async on(etcd: Connection): Promise<Replayer> {
        return new Replayer(etcd, await Leases.keptAlive(etcd), (await etcd.position()).revision);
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
        afterEach?: (each: Revision) => Promise<void>,
    ): Promise<void> {
        await readRevisions(history, segments, { from: this.revision, to }, async (each, leases) => {
            await this.apply(each, leases);
            await afterEach?.(each);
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

    private async apply({ revision, events: encoded }: Revision, ttls: Content["leases"]): Promise<void> {
        const events = encoded.map(eventIn);
        await this.kept.sweepIfGrown();
        for (const { kv } of events) {
            await this.kept.grant(kv.lease, ttls[kv.lease]);
        }
        const { header } = await this.etcd
            .call("KV/Txn", { success: operationsOf(events) }, TIMEOUT)
            .catch((error: unknown) => {
                throw /lease not found/.test(messageOf(error)) ? new LeaseExpired() : error;
            });
        if (Number(header.revision) > revision) {
            throw new LeaseExpired();
        }
        if (Number(header.revision) < revision) {
            throw new Damage(`revision ${revision} deletes keys that the replay does not have`);
        }
        this.revision = revision;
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
