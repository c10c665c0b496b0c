/** Keeps the leases of a temporary etcd alive. An expiry there would delete keys and add a revision. */
import { setTimeout as sleep } from "timers/promises";

import type { Connection } from "../etcd/connection";
import { SECOND } from "../support";

/** For a lease that ended before the archiver could ask for its TTL. */
const UNKNOWN_TTL = 60;
const MIN_SWEEP = 1000;

export class Leases {
    /** When each is renewed next, on the monotonic clock. */
    private readonly due = new Map<string, number>();
    private sweepAt = MIN_SWEEP;

    private constructor(private readonly etcd: Connection) {}

    /** The renewals end with the connection. */
    static async keptAlive(etcd: Connection): Promise<Leases> {
        const leases = new Leases(etcd);
        (await etcd.call("Lease/LeaseLeases")).leases.forEach(({ id }) => leases.due.set(id, 0));
        void leases.renewUntilClosed();
        return leases;
    }

    get ids(): string[] {
        return [...this.due.keys()];
    }

    /** Call this between revisions. It keeps the number of leases near the number in use. */
    async sweepIfGrown(): Promise<void> {
        if (this.due.size >= this.sweepAt) {
            await this.revokeUnused();
        }
    }

    async grant(id: string, ttl = 0): Promise<void> {
        if (!this.due.has(id)) {
            await this.etcd.call("Lease/LeaseGrant", { id, ttl: ttl > 0 ? ttl : UNKNOWN_TTL });
            this.due.set(id, 0);
        }
    }

    /** A watch shows the end of a lease only by the deletion of its keys. Revoking a lease without keys adds no revision. */
    async revokeUnused(): Promise<void> {
        for (const id of this.ids) {
            const { grantedTtl, keys } = await this.etcd.call("Lease/LeaseTimeToLive", { id, keys: true });
            if (keys.length === 0) {
                this.due.delete(id);
                await (grantedTtl === "0" ? undefined : this.etcd.call("Lease/LeaseRevoke", { id }));
            }
        }
        this.sweepAt = Math.max(MIN_SWEEP, 2 * this.due.size);
    }

    /** etcd ends the stream if a revision takes over a second to apply. The replay notices an expiry by its revision. */
    private async renewUntilClosed(): Promise<void> {
        for (; !this.etcd.isClosed; await sleep(50)) {
            await this.renew().catch(() => {});
            this.due.forEach((time, id) => this.due.set(id, time === Infinity ? 0 : time));
        }
    }

    private async renew(): Promise<void> {
        const stream = this.etcd.stream("Lease/LeaseKeepAlive");
        const timer = setInterval(() => {
            const now = performance.now();
            for (const [id, time] of this.due) {
                if (time <= now) {
                    this.due.set(id, Infinity);
                    stream.send({ id });
                }
            }
        }, 200);
        try {
            for await (const { id, ttl } of stream) {
                if (this.due.has(id)) {
                    this.due.set(id, performance.now() + (Number(ttl) * SECOND) / 4);
                }
            }
        } finally {
            clearInterval(timer);
            stream.abort();
        }
    }
}
