/** Writes keys that are never overwritten, to detect lost writes and measure the longest write gap. */
import { sleep } from "../../support/shell/wait";
import type { Session } from "./session";
import { clock } from "./history";
import type { Tally } from "./tally";

export class Stream {
    /** The writes that the cluster must hold. */
    readonly acknowledged = new Map<string, string>();
    private readonly times = new Map<string, number>();

    /** Writes `<prefix><client>/<n>` through each client's session in turn. */
    constructor(
        readonly prefix: string,
        private readonly sessions: Session[],
        private readonly tally: Tally,
    ) {}

    /**
     * Starts a write every `every` milliseconds, without waiting for earlier ones. Otherwise all clients could be
     * waiting for a dead leader, and the measured gap would be their timeout.
     */
    async run(every: number, running: () => boolean): Promise<void> {
        const pending = new Set<Promise<void>>();
        for (let n = 0; running(); n++) {
            const write = this.write(n).finally(() => pending.delete(write));
            pending.add(write);
            await sleep(every);
        }
        await Promise.all(pending);
    }

    /** Forgets the writes that were acknowledged at or after `to`. */
    rewind(to: number): void {
        [...this.times].filter(([, time]) => time >= to).forEach(([key]) => this.acknowledged.delete(key));
    }

    private async write(n: number): Promise<void> {
        const client = n % this.sessions.length;
        const key = `${this.prefix}${client}/${n}`;
        const begin = clock();
        try {
            await this.sessions[client]!.ready();
            await this.sessions[client]!.put(key, String(n));
            this.acknowledged.set(key, String(n));
            this.times.set(key, clock());
            this.tally.succeeded(true);
        } catch (error) {
            // The write may or may not have happened; both are correct.
            this.tally.failed(client, begin, error);
        }
    }
}
