/** Applies each revision as one transaction, so that the keys get the revisions and versions that they had. */
import { setTimeout as sleep } from "timers/promises";

import type { Connection } from "../../etcd-client/connection";
import { decodeEvent } from "../../etcd-client/messages";
import type { History, Segment } from "../catalogue/histories";
import { BrokenSegment, Damage, readFirstIntact, readRevisions, UNANSWERED } from "../contents/segments";
import { errorMessage, ignoring, MINUTE, SECOND, Timer } from "../support";
import type { Leases } from "./leases";
import { Pipeline } from "./pipeline";
import { Wave, type Step } from "./transactions";

const TIMEOUT = 10 * MINUTE;
/** The replay compacts after this many bytes, or a long replay would fill the node's disk. */
const COMPACT_AFTER_BYTES = 64 << 20;
/** How many later segments are searched for a TTL that is UNANSWERED in its own segment. */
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
    /** The revisions at which the replay may compact, oldest first. `bytes` counts from the last of them. */
    private readonly compactionPoints: number[] = [];
    private bytes = 0;

    private constructor(
        private readonly etcd: Connection,
        private readonly leases: Leases,
        private readonly mayCompact: MayCompact,
        public revision: number,
    ) {}

    static async on(etcd: Connection, leases: Leases, mayCompact: MayCompact): Promise<Replayer> {
        return new Replayer(etcd, leases, mayCompact, (await etcd.position()).revision);
    }

    /** How the result differs from the cluster, as sentences. */
    get caveats(): string[] {
        const ids = [...this.guessed].filter((id) => this.leases.ttls.has(id));
        return ids.length > 0 ? [`The TTLs of these leases are unknown, so they get 60 s: ${ids.join(", ")}`] : [];
    }

    revokeUnusedLeases(): Promise<void> {
        const pipeline = new Pipeline(this.etcd);
        return this.leases.revokeUnused(pipeline).finally(() => pipeline.close());
    }

    /** Replays up to revision `to`, and prepares each wave while etcd applies the previous one. Returns the skipped damage. */
    async replay(
        history: History,
        segments: Segment[],
        to: number,
        onProgress?: (revision: number) => void,
    ): Promise<BrokenSegment[]> {
        const pipeline = new Pipeline(this.etcd);
        let wave = new Wave();
        let applying = Promise.resolve();
        const flush = async () => {
            await applying;
            onProgress?.(this.revision);
            applying = this.applyAll(wave.steps, pipeline);
            wave = new Wave();
            // The next flush awaits `applying`, and throws its error.
            applying.catch(() => {});
        };
        try {
            const skipped = await readRevisions(history, segments, { from: this.revision, to }, async (each, ttls) => {
                const events = each.events.map(decodeEvent);
                for (const { lease } of events.map(({ kv }) => kv).filter(({ lease }) => ttls[lease] === UNANSWERED)) {
                    const later = segments.filter(({ first }) => first > each.revision);
                    ttls[lease] = await this.fetchLaterTtl(lease, history, later);
                }
                const bytes = each.events.reduce((sum, event) => sum + event.length, 0);
                if (!wave.accepts(bytes)) {
                    await flush();
                }
                wave.add(each.revision, events, ttls, bytes);
                this.bytes += bytes;
            });
            await flush();
            return skipped;
        } finally {
            await applying.finally(() => pipeline.close());
        }
    }

    async compact(revision: number): Promise<void> {
        if (revision > 0) {
            await this.etcd
                .call("KV/Compact", { revision, physical: true }, TIMEOUT)
                .catch(ignoring(/has been compacted/));
        }
    }

    async checkRevision(): Promise<void> {
        if ((await this.etcd.position()).revision !== this.revision) {
            throw new LeaseExpired();
        }
    }

    private async fetchLaterTtl(id: string, history: History, later: Segment[]): Promise<number> {
        for (const segment of this.leases.ttls.has(id) ? [] : later.slice(0, LOOK_AHEAD)) {
            const content = await readFirstIntact(history, [segment]).catch((error: Error) =>
                error instanceof BrokenSegment ? undefined : Promise.reject(error),
            );
            const ttl = content?.leases[id] ?? UNANSWERED;
            if (ttl !== UNANSWERED) {
                return ttl;
            }
        }
        if (!this.leases.ttls.has(id)) {
            this.guessed.add(id);
        }
        return 0;
    }

    private async compactIfGrown(): Promise<void> {
        if (this.bytes >= COMPACT_AFTER_BYTES) {
            this.bytes = 0;
            this.compactionPoints.push(this.revision);
            while (this.compactionPoints.length > 0 && (await this.mayCompact(this.compactionPoints[0]!))) {
                await this.compact(this.compactionPoints.shift()!);
            }
        }
    }

    private async applyAll(steps: Step[], pipeline: Pipeline): Promise<void> {
        for (let left = steps; left.length > 0; left = left.filter(({ revision }) => revision > this.revision)) {
            const ready = await this.leases.grantFor(left, pipeline);
            const requests = ready.flatMap(({ encoded }) => encoded ?? []);
            const responses = await pipeline.send("KV/Txn", requests);
            const failed = responses.findIndex((response) => !response?.succeeded);
            for (const response of responses.slice(0, failed < 0 ? undefined : failed)) {
                this.advance(Number(response!.header.revision));
            }
            if (responses.includes(undefined)) {
                await this.findPosition(left);
            }
            if (this.revision < left[0]!.revision) {
                await this.apply(left[0]!);
            }
        }
        await this.compactIfGrown();
    }

    /** Sends one step by itself, which also shows why it fails. */
    private async apply(step: Step): Promise<void> {
        try {
            const { header, succeeded } = await this.etcd.call("KV/Txn", step.request, TIMEOUT);
            // The guard fails only if a lease expiry has undone the previous step.
            this.advance(succeeded ? Number(header.revision) : Infinity);
        } catch (error) {
            if (/request timed out/.test(errorMessage(error))) {
                await this.findPosition([step]);
            }
            if (this.revision < step.revision) {
                throw /lease not found/.test(errorMessage(error)) ? new LeaseExpired() : error;
            }
        }
    }

    private advance(reached: number): void {
        if (reached > this.revision + 1) {
            throw new LeaseExpired();
        }
        if (reached <= this.revision) {
            throw new Damage(`revision ${this.revision + 1} deletes keys that the replay does not have`);
        }
        this.revision = reached;
    }

    /** Finds which unanswered steps etcd applied. The last one's postcondition shows that no lease expiry took its revision. */
    private async findPosition(steps: Step[]): Promise<void> {
        const revision = await this.fetchSettledRevision();
        const check = steps.find((step) => step.revision === revision)?.postcondition;
        if (revision > this.revision && !(check && (await this.etcd.call("KV/Txn", { compare: [check] })).succeeded)) {
            throw new LeaseExpired();
        }
        this.revision = revision;
    }

    /** etcd times a request out after seven seconds, but still applies it. A read succeeds only after that, so this retries. */
    private async fetchSettledRevision(): Promise<number> {
        for (const timeout = new Timer(TIMEOUT); ; await sleep(SECOND)) {
            try {
                return (await this.etcd.position()).revision;
            } catch (error) {
                if (this.etcd.isClosed || timeout.isDue) {
                    throw error;
                }
            }
        }
    }
}
