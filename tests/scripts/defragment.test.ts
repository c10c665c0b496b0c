// Members are defragmented one at a time and never while they lead. A database that was full of history accepts writes
// again.
import assert from "node:assert/strict";

import { etcdContainer } from "../../components/etcd-cluster/resources/members/etcd-container";
import { resolve } from "../../components/etcd-cluster/settings/options/resolve";
import { login, put, readPrefix } from "../support/shell/client";
import { Cluster } from "../support/shell/cluster";
import type { FakePod } from "../support/shell/pod";

const QUOTA = 16 * 2 ** 20;
const VALUE = "x".repeat(50_000);

/** The pod template's ETCD_ variables. */
const env = Object.fromEntries(
    (etcdContainer(resolve({ quotaBackendBytes: String(QUOTA) }), "token").env as { name: string; value?: string }[])
        .filter(({ name }) => name.startsWith("ETCD_"))
        .map(({ name, value }) => [name, value!]),
);

async function sizeOf({ metricsUrl }: FakePod): Promise<number> {
    const metrics = await (await fetch(`${metricsUrl}/metrics`)).text();
    return Number(/^etcd_mvcc_db_total_size_in_bytes (\S+)$/m.exec(metrics)![1]);
}

describe("defragmentation", () => {
    let cluster: Cluster;

    before(async () => {
        cluster = await Cluster.ready({ replicas: 3, env });
    });

    after(() => cluster.destroy());

    /** Runs the Job to completion and returns its termination message. */
    async function run(...codes: number[]): Promise<string> {
        const job = await cluster.addDefragmentation({ PAUSE: "1" });
        await job.create();
        await cluster.waitFor("the Job to end", () => job.exit, 240);
        assert.ok(codes.includes(job.exit!.code!), `${job.said}\n${cluster.report()}`);
        return job.file("state/verdict");
    }

    const url = () => cluster.pod(0).clientUrl;
    const token = () => login(url(), cluster.password);
    const write = async () => put(url(), "after", "1", await token());

    /** Writes until a write is refused. */
    async function fill(key: (i: number) => string): Promise<void> {
        const access = await token();
        const refused = await cluster.waitFor("a write to be refused", async () => {
            for (let i = 0; i < 1000; i++) {
                const error = await put(url(), key(i), VALUE, access).then(() => undefined, String);
                if (error !== undefined) {
                    return error;
                }
            }
            return undefined;
        });
        assert.match(refused, /database space exceeded/);
    }

    it("skips databases that have little space to reclaim", async () => {
        assert.equal(await run(0), "no database needs defragmentation");
    });

    it("makes a database that is full of history writable again, leader last and without restarts", async () => {
        const leader = await cluster.leader();
        await fill(() => "history");
        await assert.rejects(write(), /database space exceeded/);
        const said = await run(0);
        const order = [...said.matchAll(/-(\d) \(was \d+ MB/g)].map(([, ordinal]) => Number(ordinal));
        assert.deepEqual([...order].sort(), [0, 1, 2], said);
        assert.equal(order.at(-1), leader.spec.ordinal, said);
        assert.match(said, /alarm NOSPACE was disarmed, and writes are accepted again$/);
        await write();
        for (const pod of cluster.pods) {
            assert.ok((await sizeOf(pod)) < QUOTA / 2);
            assert.equal(pod.restarts, 0);
        }
        assert.equal((await readPrefix(url(), "history", await token())).get("history"), VALUE);
    });

    it("reports that live data fills the quota, and leaves the alarm armed", async () => {
        // Each run frees a little space between the pages, until none is left.
        let said = "";
        for (let round = 0; round < 5 && !said.startsWith("full"); round++) {
            await fill((i) => `data-${round}-${i}`);
            said = await run(0, 1);
        }
        assert.match(said, /^full: writes are still refused: live data, not history, fills the quota/);
        assert.match(await cluster.kubectl("get", "events", "-o", "jsonpath={.items[*].message}"), /full: writes are/);
        await assert.rejects(write(), /database space exceeded/);
    });

    it("does nothing while a member is down", async () => {
        await cluster.pod(2).vanish();
        assert.match(
            await run(0),
            /^nothing was defragmented: a member is not serving\. The next run will check again$/,
        );
    });
});
