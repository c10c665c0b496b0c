// Measures write latency and write gaps during an operation, for the benchmarks.
import { login, put } from "../shell/client";
import type { Cluster } from "../shell/cluster";
import type { FakePod } from "../shell/pod";
import { sleep } from "../shell/wait";

export interface Writes {
    /** The latency of each write in milliseconds, in ascending order. */
    latencies: number[];
    /** The longest time without a successful write on any member, in milliseconds. */
    gap: number;
}

/** Writes small values continuously through each of these members until `work` ends. */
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

/** Formats p50, p99 and the maximum. */
export const shown = (sorted: number[]) =>
    [0.5, 0.99, 1].map((part) => Math.round(sorted[Math.ceil(part * sorted.length) - 1] ?? NaN)).join(" / ");
