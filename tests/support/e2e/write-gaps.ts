// What clients notice of work on a cluster, for the figures of `npm run bench:…`: nothing here asserts one.
import { login, put } from "../shell/client";
import type { Cluster } from "../shell/cluster";
import type { FakePod } from "../shell/pod";
import { sleep } from "../shell/wait";

export interface Writes {
    /** Milliseconds of each write, in order of length. */
    latencies: number[];
    /** The longest time in which no write ended well, whichever member was asked, in milliseconds. */
    gap: number;
}

/** Writes small values, one after the other through each of these members, until `work` has ended. */
export async function writesDuring(cluster: Cluster, pods: FakePod[], work: () => Promise<unknown>): Promise<Writes> {
    const token = await login(pods[0]!.clientUrl, cluster.password, 60_000);
    const latencies: number[] = [];
    let [last, gap, running] = [performance.now(), 0, true];
    const writers = pods.map(async ({ clientUrl }, n) => {
        for (let i = 0; running; i++) {
            const begun = performance.now();
            const answer = await put(clientUrl, `bench/${n}/${i % 100}`, "x", token).then(
                () => true,
                () => false,
            );
            const ended = performance.now();
            latencies.push(ended - begun);
            if (answer) {
                gap = Math.max(gap, ended - last);
                last = ended;
            }
            await sleep(10);
        }
    });
    await work().finally(() => (running = false));
    gap = Math.max(gap, performance.now() - last);
    await Promise.all(writers);
    return { latencies: latencies.sort((a, b) => a - b), gap };
}

/** p50, p99 and the longest. */
export const shown = (sorted: number[]) =>
    [0.5, 0.99, 1].map((part) => Math.round(sorted[Math.ceil(part * sorted.length) - 1] ?? NaN)).join(" / ");
