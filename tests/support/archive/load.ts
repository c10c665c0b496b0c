// Writes at a fixed offered rate, whether or not the earlier writes have been answered.
import { sleep, waitFor } from "../shell/wait";

/** Beyond this many unanswered writes, further ones are dropped, which lowers the rate. */
const MAX_PENDING = 64;

export class PacedWrites {
    readonly prefix = `paced/${Date.now()}/`;
    /** When each key was acknowledged, and how long that took, in milliseconds. */
    private readonly acknowledged = new Map<string, { at: number; took: number }>();
    private readonly began = performance.now();
    private readonly timer: NodeJS.Timeout;
    private ended = 0;
    private pending = 0;

    constructor(perSecond: number, write: (key: string) => Promise<unknown>) {
        let offered = 0;
        this.timer = setInterval(() => {
            while (offered < ((performance.now() - this.began) * perSecond) / 1000) {
                const key = `${this.prefix}${offered++}`;
                const sent = performance.now();
                if (this.pending < MAX_PENDING) {
                    this.pending++;
                    write(key)
                        .then(() =>
                            this.acknowledged.set(key, { at: performance.now(), took: performance.now() - sent }),
                        )
                        .catch(() => sleep(100))
                        .finally(() => this.pending--);
                }
            }
        }, 2);
    }

    get rate(): number {
        return (this.acknowledged.size * 1000) / (this.ended - this.began);
    }

    get p99(): number {
        const times = [...this.acknowledged.values()].map(({ took }) => took).sort((a, b) => a - b);
        return times[Math.floor(times.length * 0.99)]!;
    }

    async stop(): Promise<void> {
        clearInterval(this.timer);
        this.ended = performance.now();
        await waitFor("the last writes", () => this.pending === 0);
    }

    /** The acknowledged writes that are missing, and how long before the last write the oldest of them was acknowledged. */
    lossIn(found: Map<string, unknown>): { count: number; seconds: number } {
        const all = [...this.acknowledged];
        const missing = all.filter(([key]) => !found.has(key));
        return {
            count: missing.length,
            seconds: missing.length === 0 ? 0 : (all.at(-1)![1].at - missing[0]![1].at) / 1000,
        };
    }
}
