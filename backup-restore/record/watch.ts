/**
 * Watches the whole key space, and reports whole revisions.
 *
 * Fragments bound the memory of a catch-up, in which one response holds up to 1,000 revisions. But etcd takes quadratic time to
 * split many small events, a minute for a deletion of 100,000 keys. So a watch that has caught up asks for none.
 */
import { TooLarge, type Connection } from "../../etcd-client/connection";
import { decodeEvent, NUL } from "../../etcd-client/messages";
import type { Change } from "../../etcd-client/snapshot-file";
import { ignoring, MINUTE, SECOND, Timer } from "../support";

const MAX_UNFRAGMENTED = { revisions: 16, bytes: 32 << 20 };
/** A quiet watch, a dead one and one on a lagging member look alike, so the quorum is asked for its revision. */
const PROBE = { interval: 2 * SECOND, timeout: 4 * SECOND };
/** How long a member may take to deliver a revision that the quorum has: while it delivers others, and while it is silent. */
const DELIVERY_TIMEOUT = { slow: 30 * SECOND, silent: 10 * MINUTE };

export class Compacted extends Error {}

/** The backlog is too long: a member decodes all of it for every 1,000 revisions that it sends, and blocks writes meanwhile. */
export class TooFarBehind extends Error {}

interface Follower {
    /** Called with a time up to which the watch has reported every write. */
    onCurrent(time: number): void;
    /** How many revisions the watch may be behind before it throws TooFarBehind. */
    maxBacklog(): number;
}

export class Watch {
    /** The quorum's revision at `time`. If the probe could not log in, the member's next reported revision stands in for it. */
    private goal?: { time: number; revision?: number; late: Timer };
    private readonly stall = new Timer();

    /** The watch starts at revision `last`, which it reports again if etcd still has it. */
    constructor(
        private readonly etcd: Connection,
        private last: number,
        private readonly follower: Follower,
    ) {}

    async *changes(behind: number): AsyncGenerator<Change> {
        let start = this.last;
        for (let fragment = behind > MAX_UNFRAGMENTED.revisions; ; fragment = !fragment) {
            try {
                for await (const change of this.stream(start, fragment)) {
                    yield change;
                    this.last = change.revision;
                    start = change.revision + 1;
                }
            } catch (error) {
                if (!(error instanceof TooLarge)) {
                    throw error;
                }
            }
        }
    }

    /** Runs one watch stream. A stream with fragments ends once it has caught up. */
    private async *stream(startRevision: number, withFragments: boolean): AsyncGenerator<Change> {
        const stream = this.etcd.stream("Watch/Watch", withFragments ? Infinity : MAX_UNFRAGMENTED.bytes);
        const probe = () => void this.probe().catch((error: Error) => stream.abort(error));
        const probing = setInterval(probe, PROBE.interval);
        let pending: Change | undefined;
        try {
            this.stall.set(DELIVERY_TIMEOUT.silent);
            stream.send({ create: { key: NUL, rangeEnd: NUL, startRevision, fragment: withFragments } });
            probe();
            for await (const { header, canceled, compactRevision, cancelReason, fragment, events } of stream) {
                if (canceled) {
                    throw compactRevision === "0" ? new Error(cancelReason) : new Compacted();
                }
                for (const event of events) {
                    const revision = Number(decodeEvent(event).kv.modRevision);
                    if (pending && pending.revision !== revision) {
                        yield pending;
                        pending = undefined;
                    }
                    pending ??= { revision, events: [] };
                    pending.events.push(event);
                }
                this.stall.set(DELIVERY_TIMEOUT.silent);
                if (pending && !fragment) {
                    yield pending;
                    pending = undefined;
                    this.checkProgress(Number(header.revision));
                    if (this.goal?.late.isDue) {
                        throw new Error(`the watch on ${this.etcd.url} lags`);
                    } else if (withFragments && this.last >= Number(header.revision)) {
                        return;
                    }
                }
            }
            throw new Error(`${this.etcd.url} has ended the watch`);
        } finally {
            clearInterval(probing);
            stream.abort();
        }
    }

    /** Reports a reached goal, and checks the backlog. `known` is a revision that the member has reported. */
    private checkProgress(known: number): void {
        if (this.goal && this.last >= (this.goal.revision ?? known)) {
            this.follower.onCurrent(this.goal.time);
            this.goal = undefined;
        }
        if (known - this.last > this.follower.maxBacklog()) {
            throw new TooFarBehind();
        }
    }

    /** Asks for the quorum's revision with a linearizable read, which fails on a member that lags. */
    private async probe(): Promise<void> {
        const time = Date.now();
        const late = new Timer(DELIVERY_TIMEOUT.slow);
        // After a rotation, the new password takes a minute to reach this pod. The open watch keeps working meanwhile.
        const position = await this.etcd.position(PROBE.timeout).catch(ignoring(/authentication failed/));
        if (!this.goal || this.goal.revision === undefined || (position && position.revision <= this.last)) {
            this.goal = { time, revision: position?.revision, late };
        }
        if (position) {
            this.checkProgress(position.revision);
        }
        if (position && position.revision <= this.last) {
            this.stall.set(DELIVERY_TIMEOUT.silent);
        } else if (this.stall.isDue) {
            throw new Error(`the watch on ${this.etcd.url} has stalled`);
        }
    }
}
