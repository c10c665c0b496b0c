// No revision is used twice after a recovery from one member or after acceptVolumes, and the data is kept.
import assert from "node:assert/strict";
import { execFileSync } from "child_process";
import * as fs from "fs";

import { base64, call, login, put, readPrefix } from "../support/shell/client";
import { Cluster } from "../support/shell/cluster";
import type { FakePod } from "../support/shell/pod";

const MEBI = 2 ** 20;
const SHORT_VETO = { VETO_SECONDS: "4" };
const DATABASE = "data/default.etcd/member/snap/db";

async function write(cluster: Cluster, pod: FakePod, key: string, ...flags: string[]): Promise<number> {
    return JSON.parse(await cluster.etcdctl(pod, ["put", key, "yes", "-w", "json", ...flags])).header.revision;
}

async function writeMany(cluster: Cluster, pod: FakePod): Promise<number> {
    const token = await login(pod.clientUrl, cluster.password);
    for (let i = 0; i < 100; i++) {
        await put(pod.clientUrl, "lost", String(i), token);
    }
    return write(cluster, pod, "lost");
}

/** The next write must come after the revision that a client has seen, and that client's watch must not miss it. */
async function assertContinuesAfter(cluster: Cluster, pod: FakePod, seen: number): Promise<void> {
    const next = await write(cluster, pod, "next");
    assert.ok(next > seen, `revision ${next} was used twice, because a client has seen ${seen}`);
    await assert.rejects(cluster.etcdctl(pod, ["watch", "next", `--rev=${seen + 1}`]), /has been compacted/);
}

/** Leaves the last member as the only one with data. It has missed the writes up to the revision that is returned. */
async function loseAllButLaggingMember(cluster: Cluster, beforeLoss = async () => {}): Promise<number> {
    const lost = [cluster.pod(0), cluster.pod(1)];
    await cluster.pod(2).delete();
    await cluster.allReady(0, 1);
    const seen = await writeMany(cluster, lost[0]!);
    await beforeLoss();
    await Promise.all(lost.map((pod) => pod.vanish()));
    lost.forEach((pod) => pod.wipeData());
    await cluster.createPods();
    return seen;
}

describe("a recovery from a member that lags", () => {
    it("raises the revision, and keeps leases, JWTs and quarantined data", async () => {
        await Cluster.with({ replicas: 3, authTokenType: "jwt", env: SHORT_VETO }, async (cluster) => {
            const survivor = cluster.pod(2);
            await cluster.createPods();
            await cluster.allReady();
            const previousId = await cluster.clusterId(survivor);
            const lease = (await cluster.etcdctl(survivor, ["lease", "grant", "600"])).split(" ")[1]!;
            const created = await write(cluster, survivor, "lock", `--lease=${lease}`);
            const token = await login(survivor.clientUrl, cluster.password);
            fs.mkdirSync(survivor.path("data/set-aside"));
            fs.writeFileSync(survivor.path("data/set-aside/unique"), "yes");
            const seen = await loseAllButLaggingMember(cluster);

            await cluster.ask("2 first");
            await cluster.allReady();
            await cluster.settledAt(3);
            await assertContinuesAfter(cluster, cluster.pod(0), seen);
            const { kvs } = await call(cluster.pod(1).clientUrl, "kv/range", { key: base64("lock") }, token);
            assert.equal((kvs as { mod_revision: string }[])[0]!.mod_revision, String(created));
            assert.match(await cluster.etcdctl(survivor, ["lease", "timetolive", lease, "--keys"]), /\[lock\]/);
            assert.equal(survivor.file("data/set-aside/unique"), "yes");
            assert.equal((await cluster.readClusterState())["previous-cluster-ids"], previousId);
            await cluster.sameData();
        });
    });

    // A simple token ends with the Raft index of its login, and etcd waits for that index before it looks the token up.
    it("rejects an old simple token once the Raft index has passed it, and accepts a new login at once", async () => {
        await Cluster.with({ replicas: 3, authTokenType: "simple", env: SHORT_VETO }, async (cluster) => {
            const url = cluster.pod(2).clientUrl;
            await cluster.createPods();
            await cluster.allReady();
            let old = "";
            await loseAllButLaggingMember(cluster, async () => {
                old = await login(cluster.pod(0).clientUrl, cluster.password);
            });
            await cluster.ask("2 first");
            await cluster.allReady(2);
            const useOld = () => call(url, "kv/put", { key: base64("key") }, old, 3000);
            await assert.rejects(useOld(), /timed out/);
            await cluster.allReady();
            const token = await login(url, cluster.password);
            for (let i = 0; i < Number(old.split(".")[1]); i++) {
                await put(url, "key", "value", token);
            }
            await assert.rejects(useOld(), /invalid auth token/);
        });
    });
});

describe("a recovery of a database at its quota", () => {
    it("needs no more space than a defragmentation, and changes nothing while it lacks that", async () => {
        const env = { ...SHORT_VETO, ETCD_QUOTA_BACKEND_BYTES: String(32 * MEBI) };
        await Cluster.with({ replicas: 2, env }, async (cluster) => {
            const [survivor, lost] = [cluster.pod(0), cluster.pod(1)];
            const volume = survivor.path("data");
            const leaveFree = (bytes: number) => {
                fs.writeFileSync(survivor.path("data/filler"), "");
                const { bavail, bsize } = fs.statfsSync(volume);
                fs.writeFileSync(survivor.path("data/filler"), Buffer.alloc(bavail * bsize - bytes));
            };
            fs.mkdirSync(volume, { recursive: true });
            execFileSync("busybox", ["mount", "-t", "tmpfs", "-o", "size=300m", "volume", volume]);
            try {
                await cluster.createPods();
                await cluster.allReady();
                const token = await login(survivor.clientUrl, cluster.password);
                let count = 0;
                await assert.rejects(async () => {
                    for (; ; count++) {
                        await put(survivor.clientUrl, `full/${count}`, "x".repeat(500_000), token);
                    }
                }, /database space exceeded/);
                const id = survivor.file("data/member-id");
                await lost.vanish();
                lost.wipeData();
                await lost.create();
                const size = fs.statSync(survivor.path(DATABASE)).size;

                leaveFree(size / 2);
                await cluster.ask("0 first");
                await cluster.saysUnready(survivor, /blocked: the volume lacks \d+ MB.*Nothing was changed/);
                assert.deepEqual([survivor.file("data/member-id"), survivor.file("data/forced")], [id, ""]);

                leaveFree(size + 2 * MEBI);
                await cluster.waitFor("the recovery", async () => (await cluster.readClusterState()).recovered);
                await cluster.settledAt(2);
                const found = await readPrefix(lost.clientUrl, "full/", await login(lost.clientUrl, cluster.password));
                assert.ok(found.size >= count, `${found.size} of ${count} keys`);
                await cluster.sameData();
            } finally {
                await survivor.vanish();
                execFileSync("busybox", ["umount", volume]);
            }
        });
    });
});

describe("acceptVolumes", () => {
    const epochIsPublished = (cluster: Cluster, pod: FakePod) =>
        cluster.waitFor(`the epoch of ${pod.name}`, async () =>
            (await cluster.readClusterState())[`epoch-${pod.spec.ordinal}`]?.endsWith(` ${pod.file("data/epoch")}`),
        );

    it("raises the revision, and keeps a write that is only in the WAL", async () => {
        await Cluster.with({ replicas: 1, env: { ETCD_BACKEND_BATCH_INTERVAL: "1h" } }, async (cluster) => {
            const pod = cluster.pod(0);
            const copy = `${pod.path("data")}-copy`;
            await cluster.createPods();
            await cluster.allReady();
            const inWal = await write(cluster, pod, "in the WAL");
            // The WAL records that an entry is committed only with the next one.
            await write(cluster, pod, "last");
            await pod.vanish();
            const status = execFileSync("etcdutl", ["snapshot", "status", "-w", "json", pod.path(DATABASE)]);
            assert.ok(JSON.parse(String(status)).revision < inWal, "the database must lack the write");
            fs.cpSync(pod.path("data"), copy, { recursive: true });
            await pod.create();
            await cluster.allReady();
            const seen = await writeMany(cluster, pod);
            await epochIsPublished(cluster, pod);
            await pod.vanish();
            pod.wipeData();
            fs.cpSync(copy, pod.path("data"), { recursive: true });
            await pod.create();
            await cluster.saysUnready(pod, /HELD: the volume of \S+ was rolled back/);

            await cluster.acceptVolumes("today");
            await cluster.allReady();
            assert.equal(await cluster.etcdctl(pod, ["get", "in the WAL", "--print-value-only"]), "yes");
            await assertContinuesAfter(cluster, pod, seen);
        });
    });
});
