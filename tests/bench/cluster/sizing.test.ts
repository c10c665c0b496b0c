// `npm run bench -- sizing` checks that the quota is the first limit a default cluster hits, and measures the cost of the
// derived flags, for docs/performance.md. It asserts outcomes, not times.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { resolve } from "../../../components/etcd-cluster/settings/options/resolve";
import { must } from "../../../tools/support/run";
import { backUp, createBackupClaim, ON_VOLUME } from "../../support/e2e/backups";
import { seed } from "../../support/e2e/data";
import { volumeOf } from "../../support/e2e/disks";
import { EtcdView } from "../../support/e2e/etcd";
import { etcdOf, frozen } from "../../support/e2e/processes";
import { EtcdStack, type Settings } from "../../support/e2e/stack";
import { call, login } from "../../support/shell/client";
import { waitFor } from "../../support/shell/wait";

const OVERWRITE = { seconds: 120, bytesPerSecond: 10e6, mostPerSecond: 1000 };

/** Creates the cluster, and returns a function that runs etcd's load generator against it. */
async function start(stack: EtcdStack) {
    await stack.upped();
    const view = await EtcdView.of(stack);
    const ca = path.join(process.env.TEST_WORK!, `${stack.namespace}.crt`);
    fs.writeFileSync(ca, String((await stack.outputs()).caCert));
    const load =
        (command: string) =>
        (options: Record<string, string | number | boolean>, urls = view.endpoints) =>
            must([
                ...[
                    "benchmark",
                    `--endpoints=${urls.join()}`,
                    `--cacert=${ca}`,
                    `--user=root:${view.password}`,
                    command,
                ],
                ...Object.entries(options).map(([name, value]) => `--${name}=${value}`),
            ]);
    return { view, put: load("put"), putInTransactions: load("txn-put") };
}

const metricsOf = async ({ address }: { address: string }) => (await fetch(`http://${address}:2381/metrics`)).text();
const metric = (text: string, name: string) => Number(new RegExp(`^${name}(?:{.*})? (.*)$`, "m").exec(text)?.[1] ?? 0);

/** Runs `work`, asserts that no member crashed, and prints the peaks. Returns the alarms. */
async function observed(what: string, stack: EtcdStack, view: EtcdView, work: () => Promise<unknown>) {
    const pods = await view.pods();
    const pids = pods.map(({ containerId }) => etcdOf(containerId));
    const volumes = await Promise.all(pods.map((_, ordinal) => volumeOf(stack, ordinal)));
    let [memory, used] = [0, 0];
    const timer = setInterval(() => {
        const statuses = pids.map((pid) => `/proc/${pid}/status`).filter((file) => fs.existsSync(file));
        const heaps = statuses.map((file) => Number(/RssAnon:\s+(\d+)/.exec(fs.readFileSync(file, "utf8"))?.[1] ?? 0));
        memory = Math.max(memory, ...heaps);
        used = Math.max(
            used,
            ...volumes.map((each) => fs.statfsSync(each)).map(({ bavail, blocks }) => 1 - bavail / blocks),
        );
    }, 500);
    const begun = performance.now();
    await work().finally(() => clearInterval(timer));
    const seconds = Math.round((performance.now() - begun) / 1000);
    console.log(
        `      ${what}: ${seconds} s, peak memory ${memory >> 10} MiB, peak volume use ${Math.round(100 * used)} %`,
    );
    assert.deepEqual(
        (await view.pods()).map(({ containerId }) => etcdOf(containerId)),
        pids,
        "an etcd has crashed",
    );
    const token = await waitFor("a login", () => login(view.endpoint, view.password));
    const { alarms = [] } = await call(view.endpoint, "maintenance/alarm", {}, token);
    return [...new Set((alarms as { alarm: string }[]).map(({ alarm }) => alarm))];
}

describe("with default settings", () => {
    for (const [storageSize, bytes] of [
        ["1Gi", 1e3],
        ["1Gi", 1e5],
        ["1Gi", 1e6],
        ["5Gi", 1e6],
    ] as const) {
        it(`values of ${bytes / 1000} kB on ${storageSize} reach a steady state when overwritten, and NOSPACE when added`, () =>
            EtcdStack.with({ storageSize }, async (stack) => {
                const { view, put } = await start(stack);
                const load = { "val-size": bytes, conns: 3, clients: bytes < 1e5 ? 100 : 6 };
                const rate = Math.min(OVERWRITE.mostPerSecond, OVERWRITE.bytesPerSecond / bytes);
                const compacting = { "compact-interval": "5s", "compact-index-delta": 1 };
                const overwrite = () => put({ ...load, ...compacting, rate, total: rate * OVERWRITE.seconds });
                assert.deepEqual(await observed(`one key, ${rate} times a second`, stack, view, overwrite), []);

                const total = Math.ceil((1.1 * resolve({ storageSize }).quotaBackendBytes) / bytes);
                const fill = () => put({ ...load, total, "sequential-keys": true, "key-space-size": total });
                assert.deepEqual(await observed(`${total} keys at full speed`, stack, view, fill), ["NOSPACE"]);
            }));
    }

    it("a full quota of 8-byte values survives a restart and a backup", () =>
        EtcdStack.with({ backup: ON_VOLUME }, async (stack) => {
            await createBackupClaim(stack);
            const { view, putInTransactions } = await start(stack);
            // No key takes less than 64 bytes of the database.
            const keys = resolve({}).quotaBackendBytes / 64;
            const load = { "key-size": 8, "val-size": 8, "txn-ops": 128, "key-space-size": keys, conns: 3, clients: 6 };
            const fill = () => putInTransactions({ ...load, total: keys / 128 });
            assert.deepEqual(await observed("8-byte values in transactions", stack, view, fill), ["NOSPACE"]);
            const count = async () =>
                metric(await metricsOf((await view.pods())[2]!), "etcd_debugging_mvcc_keys_total");
            const stored = await count();
            console.log(`      ${stored} keys`);

            await stack.kubectl("delete", "pod", `${stack.name}-2`);
            await view.settled(3);
            assert.equal(await count(), stored);
            assert.equal((await view.pods())[2]!.restarts, 0);
            await observed("a backup", stack, view, () => backUp(stack, "full"));
            assert.equal(await stack.kubectl("get", "job", "full", "-o", "jsonpath={.status.failed}"), "");
        }));
});

describe("the cost of the derived flags", () => {
    const ETCD_DEFAULTS = { "snapshot-count": "10000", "snapshot-catchup-entries": "5000", "max-wals": "5" };
    const SETTINGS: Record<string, Settings> = {
        "etcd's defaults": { etcdFlags: ETCD_DEFAULTS },
        "the default": {},
        "maxRequestSize 64Ki": { maxRequestSize: "64Ki" },
    };
    const ROUNDS = 7;
    const small = { "val-size": 256, conns: 3, clients: 100, "key-space-size": 1000 };
    type Cluster = Awaited<ReturnType<typeof start>>;

    async function catchUp({ view, put }: Cluster): Promise<string> {
        await seed(view, 150, 50_000);
        const [pods, leader] = [await view.pods(), await view.leader()];
        const follower = pods[(leader + 1) % 3]!;
        // A container that is frozen and then killed keeps its address, and loses what was on its way to it.
        const pid = etcdOf(follower.containerId);
        await frozen([pid], async () => {
            await put({ ...small, total: 2000 }, [view.endpoints[leader]!]);
            process.kill(pid, "SIGKILL");
        });
        const begun = performance.now();
        const applied = async (pod: { address: string }) =>
            metric(await metricsOf(pod), "etcd_server_proposals_applied_total");
        const target = await applied(pods[leader]!);
        await waitFor("the follower to catch up", async () => (await applied(follower)) >= target);
        const whole = metric(await metricsOf(follower), "etcd_network_snapshot_receive_success") > 0;
        return `${((performance.now() - begun) / 1000).toFixed(1)} s, from ${whole ? "a snapshot" : "the log"}`;
    }

    it("for values of 256 bytes, and for a member of a 150 MB cluster that missed 2,000 writes", async () => {
        const stacks = await Promise.all(Object.values(SETTINGS).map((settings) => EtcdStack.create(settings)));
        try {
            const clusters: Cluster[] = [];
            for (const stack of stacks) {
                clusters.push(await start(stack));
            }
            // The clusters take turns, so that the machine's noise affects all alike.
            const rates = clusters.map((): number[] => []);
            for (let round = 0; round < ROUNDS; round++) {
                for (const [index, { put }] of clusters.entries()) {
                    rates[index]!.push(
                        Number(/Requests\/sec:\s+([\d.]+)/.exec(await put({ ...small, total: 20_000 }))![1]),
                    );
                }
            }
            for (const [index, name] of Object.keys(SETTINGS).entries()) {
                const ratios = rates[index]!.map((rate, round) => rate / rates[0]![round]!).sort((a, b) => a - b);
                const [least, median, most] = [0, (ROUNDS - 1) / 2, ROUNDS - 1].map((at) => ratios[at]!.toFixed(2));
                console.log(
                    `      ${name}: writes ${median} (${least} to ${most}); catch-up ${await catchUp(clusters[index]!)}`,
                );
            }
        } finally {
            await Promise.all(stacks.map((stack) => stack.remove()));
        }
    });
});
