// `npm run bench -- defragment` measures how defragmentation affects clients, for docs/performance.md. It compares the Job
// with in-place defragmentation, one member at a time, as `etcdctl defrag --cluster` does. It asserts no figure.
import { randomBytes } from "crypto";

import { call, login, put } from "../support/shell/client";
import { Cluster } from "../support/shell/cluster";
import { shown, writesDuring, type Writes } from "../support/e2e/write-gaps";

/**
 * The live data in each database. Slightly more than this is written and deleted first, so there is space to reclaim.
 */
const MEGABYTES = (process.env.BENCH_MEGABYTES ?? "100,1000").split(",").map(Number);
const VALUE = 100_000;
const LATER = 1.1;

describe("defragmentation of", function () {
    this.timeout(0);
    let cluster: Cluster;

    before(async () => {
        cluster = await Cluster.ready({ replicas: 3, env: { ETCD_QUOTA_BACKEND_BYTES: String(6 * 2 ** 30) } });
        console.log("      | data | how | seconds | longest write gap | write latency, p50 / p99 / longest |");
    });

    after(() => cluster?.destroy());

    /** Writes that many megabytes under a prefix, with several concurrent writers. */
    async function fill(prefix: string, megabytes: number): Promise<void> {
        const { clientUrl } = cluster.pod(0);
        const token = await login(clientUrl, cluster.password, 60_000);
        let left = (megabytes * 1e6) / VALUE;
        const writer = async () => {
            while (left-- > 0) {
                await put(clientUrl, `${prefix}/${left}`, randomBytes(VALUE / 2).toString("hex"), token);
            }
        };
        await Promise.all(Array.from({ length: 8 }, writer));
    }

    /** Deletes the keys under a prefix and compacts the history. */
    async function forget(prefix: string): Promise<void> {
        const { clientUrl } = cluster.pod(0);
        const token = await login(clientUrl, cluster.password, 60_000);
        const [key, range_end] = [`${prefix}/`, `${prefix}0`].map((text) => Buffer.from(text).toString("base64"));
        const answer = await call(clientUrl, "kv/deleterange", { key, range_end }, token, 120_000);
        const { revision } = answer.header as { revision: string };
        await call(clientUrl, "kv/compaction", { revision, physical: true }, token, 600_000);
    }

    for (const size of MEGABYTES) {
        const measured = async (how: string, work: () => Promise<unknown>) => {
            await fill("old", size * LATER);
            await forget("old");
            const begun = performance.now();
            const { gap, latencies }: Writes = await writesDuring(cluster, cluster.pods, work);
            const seconds = Math.round((performance.now() - begun) / 1000);
            console.log(
                `      | ${size} MB | ${how} | ${seconds} s | ${Math.round(gap)} ms | ${shown(latencies)} ms |`,
            );
        };

        it(`${size} MB`, async () => {
            await fill(`kept-${size}`, size);
            for (const round of [1, 2]) {
                await measured(`in place, ${round}`, async () => {
                    for (const pod of cluster.pods) {
                        await cluster.etcdctl(pod, ["defrag", "--command-timeout=10m"]);
                    }
                });
                await measured(`by the Job, ${round}`, async () => {
                    const job = await cluster.addDefragmentation({ PAUSE: "1" });
                    await job.create();
                    await cluster.waitFor("the Job to end", () => job.exit, 1200);
                    if (job.exit!.code !== 0 || !/ MB in use/.test(job.file("state/verdict"))) {
                        throw new Error(job.said);
                    }
                });
            }
        });
    }
});
