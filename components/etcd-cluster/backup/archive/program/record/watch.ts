/**
 * Watches the whole key space, and reports whole revisions.
 *
 * Fragments bound the memory of a catch-up, in which one response holds up to 1,000 revisions. But etcd takes quadratic time to
 * split many small events, a minute for a deletion of 100,000 keys. So a watch that has caught up asks for none.
 */
import { TooLarge, type Connection } from "../etcd/connection";
import { eventIn, NUL } from "../etcd/messages";
import { messageOf, MINUTE, SECOND, Timer } from "../support";

const MAX_UNFRAGMENTED = { revisions: 16, bytes: 32 << 20 };
/** A quiet watch and a dead one look alike, so the member is asked for its revision. */
const PROBE = { interval: 2 * SECOND, timeout: 4 * SECOND };
const STALL = 10 * MINUTE;

export class Compacted extends Error {}

export interface Change {
    revision: number;
    events: Buffer[];
}

export class Watch {
    /** `last` is reported again, if etcd still has it. `onCurrent` gets a time up to which every write has been reported. */
    constructor(
        private readonly etcd: Connection,
        private last: number,
        private readonly onCurrent: (time: number) => void,
    ) {}

    async *changes(behind: number): AsyncGenerator<Change> {
        for (let [start, fragment] = [this.last, behind > MAX_UNFRAGMENTED.revisions]; ; fragment = !fragment) {
            try {
                for await (const change of this.stream(start, fragment)) {
                    yield change;
                    [this.last, start] = [change.revision, change.revision + 1];
                }
            } catch (error) {
                if (!(error instanceof TooLarge)) {
                    throw error;
                }
            }
        }
    }

    /** With fragments, it ends once it has caught up. */
    private async *stream(startRevision: number, withFragments: boolean): AsyncGenerator<Change> {
        const stream = this.etcd.stream("Watch/Watch", withFragments ? Infinity : MAX_UNFRAGMENTED.bytes);
        const [quiet, stall] = [new Timer(), new Timer()];
        const probing = setInterval(() => {
            if (quiet.isDue) {
                quiet.set(PROBE.interval);
                this.probe(stall).catch((error: Error) => stream.abort(error));
            }
        }, 200);
        let pending: Change | undefined;
        try {
            stall.set(STALL);
            stream.send({ create: { key: NUL, rangeEnd: NUL, startRevision, fragment: withFragments } });
            for await (const { header, canceled, compactRevision, cancelReason, fragment, events } of stream) {
                if (canceled) {
                    throw compactRevision === "0" ? new Error(cancelReason) : new Compacted();
                }
                const received = Date.now();
                for (const event of events) {
                    const revision = Number(eventIn(event).kv.modRevision);
                    if (pending && pending.revision !== revision) {
                        yield pending;
                        pending = undefined;
                    }
                    (pending ??= { revision, events: [] }).events.push(event);
                }
                stall.set(STALL);
                if (pending && !fragment) {
                    yield pending;
                    pending = undefined;
                    if (this.last >= Number(header.revision)) {
                        this.onCurrent(received);
                        quiet.set(PROBE.interval);
                        if (withFragments) {
                            return;
                        }
                    }
                }
            }
            throw new Error(`${this.etcd.url} has ended the watch`);
        } finally {
            clearInterval(probing);
            stream.abort();
        }
    }

    private async probe(stall: Timer): Promise<void> {
        const asked = Date.now();
        const position = await this.etcd.position(PROBE.timeout).catch((error: unknown) => {
            // A running watch outlasts the minute in which a rotated password has not reached this pod.
            if (!/authentication failed/.test(messageOf(error))) {
                throw error;
            }
        });
        if (position && position.revision <= this.last) {
            this.onCurrent(asked);
            stall.set(STALL);
        } else if (stall.isDue) {
            throw new Error(`the watch on ${this.etcd.url} has stalled`);
        }
    }
}
