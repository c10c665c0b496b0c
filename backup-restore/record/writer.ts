/** Collects the revisions of one history into segments. */
import { setTimeout as sleep } from "timers/promises";

import { decodeEvent } from "../../etcd-client/messages";
import { segmentPath, replayWork, type History } from "../catalogue/histories";
import { hashEvents, earliestTime, pack, sha256, UNANSWERED, type Revision } from "../contents/segments";
import { SECOND, Timer } from "../support";
import type { Outbox } from "./outbox";

/** This interval plus the time of the upload is the recovery point objective. */
const SEGMENT_INTERVAL = 5 * SECOND;
const SEGMENT_BYTES = 2 << 20;
/** The memory that an event needs in addition to its bytes. */
const EVENT_OVERHEAD = 200;
const MAX_LOOKUPS = 32;
/** A member sends up to 1,000 revisions in one pass over the backlog. More passes are harmless only if they are short. */
const BACKLOG = { onePass: 1000, revisions: 10_000, bytes: 32 << 20 };

/** Finds the granted TTL of a lease, 0 if it has ended, or UNANSWERED. */
type FetchTtl = (id: string) => Promise<number>;

export class Writer {
    /** The sum of `replayWork` over the segments of this writer. */
    work = 0;
    /** The time and the auth revision of the newest logins file. */
    logins?: { time: number; authRevision: number };
    /** The last revision whose segment was uploaded. */
    stored: number;
    private revisions: Revision[] = [];
    private leases = new Map<string, Promise<number>>();
    /** The leases that were used again since their lookup, and so may have been granted again. */
    private readonly reused = new Map<string, FetchTtl>();
    private lookups = 0;
    private readonly unanswered = new Set<string>();
    private bytes = 0;
    private averageBytes = 0;
    private readonly interval = new Timer();
    private sealing = Promise.resolve();
    private readonly sealingSince: number[] = [];

    /** `last` is the newest revision so far. It has no events at the start of a history. */
    constructor(
        readonly history: History,
        private readonly outbox: Outbox,
        public last: Revision,
    ) {
        this.stored = last.revision;
    }

    /** The time of the oldest change that is not in the outbox yet. */
    get since(): number | undefined {
        return this.sealingSince[0] ?? (this.revisions[0] && earliestTime(this.revisions[0]));
    }

    /** How many revisions like the recent ones a member can send at once without slowing its clients. */
    get maxBacklog(): number {
        const averageBytes = this.averageBytes || revisionBytes(this.last);
        return Math.max(BACKLOG.onePass, Math.min(BACKLOG.revisions, BACKLOG.bytes / averageBytes));
    }

    /** Whether the members' revision of the same number differs from the one that was archived last. */
    contradicts(revision: Revision): boolean {
        return this.last.events.length > 0 && hashEvents(revision) !== hashEvents(this.last);
    }

    async add(revision: Revision, fetchTtl: FetchTtl): Promise<void> {
        const ids = new Set([...this.unanswered, ...revision.events.map((event) => decodeEvent(event).kv.lease)]);
        ids.delete("0");
        // Add the TTLs only after the await: a segment may be sealed meanwhile, and they must be in the revision's segment.
        for (const [id, ttl] of await this.startLookups(ids, fetchTtl)) {
            if (this.leases.has(id)) {
                this.reused.set(id, fetchTtl);
            }
            this.leases.set(id, ttl);
        }
        this.bytes += revisionBytes(revision);
        this.averageBytes += (revisionBytes(revision) - this.averageBytes) / 100;
        if (this.revisions.push(revision) === 1) {
            this.interval.set(SEGMENT_INTERVAL);
        }
        this.last = revision;
        if (this.bytes >= SEGMENT_BYTES) {
            await this.seal();
        }
    }

    /** While uploads wait, segments grow to their full size, so that an outage leaves few files. */
    async sealIfDue(): Promise<void> {
        if (this.interval.isDue && this.outbox.isEmpty) {
            await this.seal();
        }
    }

    seal(): Promise<void> {
        const { revisions, leases } = this;
        if (revisions.length > 0) {
            this.reused.forEach((fetchTtl, id) => leases.set(id, latestTtl(leases.get(id)!, fetchTtl(id))));
            this.reused.clear();
            this.revisions = [];
            this.leases = new Map<string, Promise<number>>();
            this.bytes = 0;
            this.sealingSince.push(earliestTime(revisions[0]!));
            this.sealing = this.sealing.then(() => this.write(revisions, leases));
        }
        return this.sealing;
    }

    private async write(revisions: Revision[], lookups: Map<string, Promise<number>>): Promise<void> {
        const leases: Record<string, number> = {};
        for (const [id, ttl] of lookups) {
            leases[id] = await ttl;
            if (leases[id] === UNANSWERED) {
                this.unanswered.add(id);
            } else {
                this.unanswered.delete(id);
            }
        }
        const content = await pack({ history: this.history.id, revisions, leases });
        const { revision: last, time } = revisions.at(-1)!;
        const segment = { first: revisions[0]!.revision, last, time, hash: sha256(content) };
        this.work += replayWork({ ...segment, size: content.length });
        const since = this.sealingSince.shift()!;
        this.outbox.add(segmentPath(this.history, segment), content, since, () => (this.stored = last));
    }

    /** Starts a TTL lookup for each new lease at once, because an event has only the lease's ID, and the lease may end soon. */
    private async startLookups(ids: Set<string>, fetchTtl: FetchTtl): Promise<Map<string, Promise<number>>> {
        const ttls = new Map<string, Promise<number>>();
        for (const id of ids) {
            let ttl = this.leases.get(id);
            if (!ttl) {
                ttl = fetchTtl(id).finally(() => this.lookups--);
                if (++this.lookups >= MAX_LOOKUPS) {
                    await ttl;
                }
            }
            ttls.set(id, ttl);
        }
        return ttls;
    }
}

const revisionBytes = ({ events }: Revision): number =>
    events.reduce((sum, event) => sum + event.length + EVENT_OVERHEAD, 0);

/** Prefers a reused lease's second lookup, but waits only a second: if the members are gone, the upload must not be delayed. */
async function latestTtl(first: Promise<number>, second: Promise<number>): Promise<number> {
    const ttl = await Promise.race([second, sleep(SECOND, UNANSWERED)]);
    return ttl > 0 ? ttl : first;
}
