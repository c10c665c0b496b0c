/** Watches the cluster through one member at a time, and decides which history its revisions belong to. */
import { setTimeout as sleep } from "timers/promises";

import type { Connection } from "../../etcd-client/connection";
import { decodeEvent } from "../../etcd-client/messages";
import { loginsPath, newHistory, REASONS, type Reason } from "../catalogue/histories";
import type { Moment } from "../catalogue/names";
import { listHistories, listSince } from "../contents/listing";
import { earliestTime, readFirstIntact, TOLERANCE, UNANSWERED, type Revision } from "../contents/segments";
import { fetchAuthRevision, LOGINS_INTERVAL, readLogins } from "../etcd/logins";
import { connect } from "../etcd/members";
import { call } from "../store/client";
import { Failure, log, errorMessage, SECOND, Timer, LastError } from "../support";
import { Backlog } from "./backlog";
import { Clock } from "./clock";
import { Outbox } from "./outbox";
import { Compacted, TooFarBehind, Watch } from "./watch";
import { Writer } from "./writer";

const LOOKUP_TIMEOUT = 10 * SECOND;
/** The pause after another cluster was found to write to the directory. Only a person can change that. */
const SHARED_PAUSE = 10 * SECOND;

export class Recorder {
    readonly outbox = new Outbox();
    readonly backlog = new Backlog();
    readonly lastError = new LastError("watch etcd");
    readonly lastLoginsError = new LastError("read the users and roles");
    writer?: Writer;
    /** After revisions were skipped, only a later base protects the writes from this time on. */
    skippedSince?: number;
    private readonly clock = new Clock();
    private etcd?: Connection;
    /** Set if the next connection must skip to the newest revision. */
    private mustSkip = false;
    /** Why the next connection begins a new history. */
    private gap?: Reason;
    /** When the watch was last known to have every revision. */
    private currentAt = Date.now();
    /** When the users and roles were last known to be those of the newest logins file. */
    private loginsSeenAt = Date.now();

    /** Every write that was acknowledged before this time is in the store. */
    get archivedUntil(): number {
        const waiting = [this.currentAt, this.skippedSince, this.writer?.since, this.outbox.since];
        return Math.min(...waiting.map((since) => (since === undefined ? Infinity : this.clock.inPast(since))));
    }

    start(): void {
        setInterval(() => {
            if (this.writer) {
                this.clock.recordCorrection(this.writer.history, this.outbox);
                void this.writer.sealIfDue();
            }
        }, 200);
        void this.followCluster();
        void this.followLogins();
    }

    /** Ends the writer's history after a failed verification, unless another writer has already replaced it. */
    abandon(writer: Writer): void {
        if (writer === this.writer) {
            this.gap = "mismatch";
            this.etcd?.close();
        }
    }

    async flush(): Promise<void> {
        await this.writer?.seal();
        await this.outbox.waitForUploads();
    }

    private async followCluster(): Promise<never> {
        for (; ; await sleep(200)) {
            let etcd: Connection | undefined;
            try {
                etcd = await connect();
                await this.record(etcd);
            } catch (error) {
                this.lastError.report(error);
                const isShared = error instanceof Failure && error.code === "shared";
                await sleep(isShared ? SHARED_PAUSE : etcd ? 0 : SECOND);
            }
            etcd?.close();
            this.etcd = undefined;
            if (this.outbox.isFull) {
                this.mustSkip = true;
                await this.outbox.waitForSpace();
            }
        }
    }

    /** The watch starts at the last archived revision, which shows whether the members still have the same history. */
    private async record(etcd: Connection): Promise<void> {
        const { writer, revision: atConnect } = await this.chooseWriter(etcd);
        this.etcd = etcd;
        let isCatchingUp = writer.last.revision < atConnect;
        const watch = new Watch(etcd, writer.last.revision, {
            onCurrent: (time) => {
                this.currentAt = Math.max(this.clock.inPast(this.currentAt), time);
                isCatchingUp = false;
                this.lastError.clear();
            },
            maxBacklog: () => writer.maxBacklog,
        });
        try {
            for await (const { revision, events } of watch.changes(atConnect - writer.last.revision)) {
                this.lastError.clear();
                const time = this.clock.now();
                const since = this.clock.inPast(this.currentAt);
                const notBefore = isCatchingUp || time - since > TOLERANCE ? since : 0;
                const each = { revision, events, time, notBefore };
                if (this.gap || this.outbox.isFull) {
                    return;
                } else if (revision === writer.last.revision + 1) {
                    await writer.add(each, (id) => this.fetchLeaseTtl(id));
                } else if (revision !== writer.last.revision || writer.contradicts(each)) {
                    this.gap = "diverged";
                    return;
                }
            }
        } catch (error) {
            if (error instanceof TooFarBehind) {
                this.mustSkip = true;
            } else if (error instanceof Compacted) {
                this.gap = "compacted";
            } else {
                throw error;
            }
        }
    }

    /** Retries long enough for an election or a switch to another member. Then it gives up, so that the segment can be sealed. */
    private async fetchLeaseTtl(id: string): Promise<number> {
        for (const timeout = new Timer(LOOKUP_TIMEOUT); !timeout.isDue; await sleep(200)) {
            const answer = await this.etcd?.call("Lease/LeaseTimeToLive", { id }, 3 * SECOND).catch(() => undefined);
            if (answer) {
                return Number(answer.grantedTtl);
            }
        }
        return UNANSWERED;
    }

    private async chooseWriter(etcd: Connection): Promise<{ writer: Writer; revision: number }> {
        const { clusterId } = await etcd.position();
        if (this.writer?.history.clusterId !== clusterId) {
            await this.writer?.seal();
            this.gap = undefined;
            this.mustSkip = false;
            await call("claim", { clusterId });
            this.writer = await this.resume(clusterId);
        }
        // Read the revision after listing the store, because a second archiver may still be uploading.
        const { revision } = await etcd.position();
        const { writer } = this;
        const skips = writer !== undefined && (this.mustSkip || revision - writer.last.revision > writer.maxBacklog);
        let reason = this.gap ?? (!writer ? "first" : revision < writer.last.revision ? "diverged" : undefined);
        reason ??= skips ? await detectBreakAfter(writer.last, etcd) : undefined;
        if (skips || reason) {
            const start = { revision, time: this.clock.now() };
            await writer?.seal();
            if (skips) {
                this.skippedSince = this.archivedUntil;
                this.outbox.postpone();
            }
            this.writer = this.beginAt(start, clusterId, reason);
        }
        return { writer: this.writer!, revision };
    }

    /** Returns a writer from `start` on: of a new history if there is a reason, else after a hole that the next base fills. */
    private beginAt(start: Moment, clusterId: string, reason?: Reason): Writer {
        const previous = this.writer;
        const history = reason ? newHistory(clusterId, start, reason) : previous!.history;
        const writer = new Writer(history, this.outbox, { ...start, notBefore: 0, events: [] });
        if (reason) {
            log(`history ${history.id} begins at revision ${start.revision}: ${REASONS[reason]}`);
        } else {
            const first = previous!.last.revision + 1;
            const last = start.revision;
            log(`skipping to revision ${last}, to spare the members. The next base has the revisions from ${first} on`);
            if (first <= last) {
                this.backlog.holes.push({ history, first, last, notBefore: this.currentAt, time: start.time });
            }
            writer.logins = previous!.logins;
        }
        this.gap = undefined;
        this.mustSkip = false;
        this.currentAt = Date.now();
        return writer;
    }

    /** Continues the cluster's newest history after its last segment. */
    private async resume(clusterId: string): Promise<Writer | undefined> {
        const history = (await listHistories(clusterId)).at(-1);
        if (!history) {
            return undefined;
        }
        const { segments, logins } = await listSince(history, Date.now());
        const segment = segments.sort((a, b) => a.last - b.last).at(-1);
        // A lifecycle rule may have deleted all segments of an idle cluster.
        const { revision, time } = segment
            ? { revision: segment.last, time: segment.time }
            : (history.bases.at(-1) ?? history);
        const writer = new Writer(history, this.outbox, { revision, time, notBefore: 0, events: [] });
        try {
            if (segment) {
                writer.last = (await readFirstIntact(history, [segment])).revisions.at(-1)!;
            }
        } catch (error) {
            // The segment's encryption key may be gone. The verification decides whether the history needs a base or has ended.
            log(`cannot read the last segment: ${errorMessage(error)}`);
        }
        writer.logins = logins.at(-1);
        this.clock.now(writer.last.time);
        this.currentAt = earliestTime(writer.last);
        this.loginsSeenAt = Math.max(this.currentAt, logins.at(-1)?.time ?? 0);
        log(`continuing history ${history.id} after revision ${writer.last.revision}`);
        return writer;
    }

    private async followLogins(): Promise<never> {
        for (; ; await sleep(this.writer?.logins || this.lastLoginsError.text ? LOGINS_INTERVAL : 200)) {
            const { etcd, writer } = this;
            const polledAt = Date.now();
            try {
                // Until the watch is current, the history may turn out to have ended.
                if (etcd && writer && polledAt - this.currentAt < TOLERANCE) {
                    if ((await fetchAuthRevision(etcd)) !== writer.logins?.authRevision) {
                        const logins = { ...(await readLogins(etcd)), notBefore: this.loginsSeenAt };
                        const time = Date.now();
                        const { authRevision } = logins;
                        const content = Buffer.from(JSON.stringify(logins));
                        this.outbox.add(loginsPath(writer.history, time, authRevision), content, time);
                        writer.logins = { time, authRevision };
                    }
                    this.loginsSeenAt = polledAt;
                }
                this.lastLoginsError.clear();
            } catch (error) {
                this.lastLoginsError.report(error);
            }
        }
    }
}

/** Checks without a watch whether the members' history continues from this revision. If not, returns the reason. */
async function detectBreakAfter({ revision, events }: Revision, etcd: Connection): Promise<Reason | undefined> {
    if (await etcd.hasCompacted(revision)) {
        return "compacted";
    }
    for (const { isDelete, kv } of events.slice(-1).map(decodeEvent)) {
        const [found] = (await etcd.call("KV/Range", { key: kv.key, revision })).kvs;
        if (isDelete ? found !== undefined : found?.modRevision !== kv.modRevision || !found.value.equals(kv.value)) {
            return "diverged";
        }
    }
    return undefined;
}
