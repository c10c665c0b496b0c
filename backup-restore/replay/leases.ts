/** The leases of a temporary etcd. A watch shows a grant only by a put, and the end of a lease only by the deletion of its keys. */
import type { Pipeline } from "./pipeline";
import type { Step } from "./transactions";

/** The TTL for a lease that ended before the archiver could look it up. */
const UNKNOWN_TTL = 60;
const MIN_SWEEP = 1000;

export class Leases {
    shortestTtl = Infinity;
    /** The TTL that the members granted, by lease ID. The temporary etcd may have raised it. */
    readonly ttls = new Map<string, number>();
    private sweepAt: number;

    /** `initial` has the leases of the base. */
    constructor(initial: Map<string, number>) {
        initial.forEach((ttl, id) => this.add(id, ttl));
        this.sweepAt = Math.max(MIN_SWEEP, 2 * initial.size);
    }

    /** Grants the leases of the leading steps, and returns those steps. It stops before a step that reuses an ID with a new TTL. */
    async grantFor(steps: Step[], pipeline: Pipeline): Promise<Step[]> {
        if (this.ttls.size >= this.sweepAt) {
            await this.revokeUnused(pipeline);
        }
        const granted = new Map<string, number>();
        const ready: Step[] = [];
        for (const step of steps) {
            const ids = new Set(step.events.map(({ kv }) => kv.lease).filter((id) => id !== "0"));
            const regranted = [...ids].filter((id) => isNewTtl(step.ttls[id], granted.get(id) ?? this.ttls.get(id)));
            if (regranted.length > 0) {
                if (ready.length > 0) {
                    break;
                }
                await this.revokeIfUnused(regranted, pipeline);
            }
            for (const id of [...ids].filter((each) => !this.ttls.has(each) && !granted.has(each))) {
                granted.set(id, step.ttls[id]! > 0 ? step.ttls[id]! : UNKNOWN_TTL);
            }
            ready.push(step);
        }
        const grants = Array.from(granted, ([id, ttl]) => ({ id, ttl }));
        await pipeline.callAll("Lease/LeaseGrant", grants, /already exists/);
        granted.forEach((ttl, id) => this.add(id, ttl));
        return ready;
    }

    /** Revokes the leases without keys, which adds no revision. The next sweep waits until the number of leases has doubled. */
    async revokeUnused(pipeline: Pipeline): Promise<void> {
        await this.revokeIfUnused([...this.ttls.keys()], pipeline);
        this.sweepAt = Math.max(MIN_SWEEP, 2 * this.ttls.size);
    }

    private async revokeIfUnused(ids: string[], pipeline: Pipeline): Promise<void> {
        const lookups = ids.map((id) => ({ id, keys: true }));
        const answers = await pipeline.callAll("Lease/LeaseTimeToLive", lookups);
        const unused = ids.filter((_, index) => answers[index]!.lastKey.length === 0);
        const revocations = unused.map((id) => ({ id }));
        await pipeline.callAll("Lease/LeaseRevoke", revocations, /lease not found/);
        unused.forEach((id) => this.ttls.delete(id));
    }

    private add(id: string, ttl: number): void {
        this.ttls.set(id, ttl);
        this.shortestTtl = Math.min(this.shortestTtl, ttl);
    }
}

const isNewTtl = (ttl = 0, known?: number): boolean => ttl > 0 && known !== undefined && ttl !== known;
