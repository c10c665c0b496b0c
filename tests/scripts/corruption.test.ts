// When a member's etcd crashes, the container exits a few times and reports the cause. Only corrupt data is replaced.
import assert from "node:assert/strict";
import { randomBytes } from "crypto";
import * as fs from "fs";

import { DAMAGE, hashOfWal } from "../support/corruption";
import { login, put } from "../support/shell/client";
import { Cluster } from "../support/shell/cluster";
import type { FakePod } from "../support/shell/pod";

describe("a member whose etcd crashes", () => {
    let cluster: Cluster;

    /** More entries than snapshot-count: without a snapshot etcd rebuilds a missing database from the WAL by itself. */
    async function write(): Promise<void> {
        const { clientUrl } = await cluster.leader();
        const token = await login(clientUrl, cluster.password);
        for (let i = 0; i < 130; i++) {
            await put(clientUrl, `key/${i}`, randomBytes(2000).toString("hex"), token);
        }
        await cluster.sameData();
    }

    async function follower(): Promise<FakePod> {
        const leader = await cluster.leader();
        return cluster.pods.find((pod) => pod !== leader)!;
    }

    const crashes = (pod: FakePod) => Number(pod.file("state/crashes").split(" ")[0]);
    const crashesMoreThan = (pod: FakePod, count: number) =>
        cluster.waitFor("more crashes", () => crashes(pod) > count);

    /** Stops a follower, prepares it, and starts it again. */
    async function restarted(prepare: (pod: FakePod) => void): Promise<{ pod: FakePod; id: string }> {
        await write();
        const pod = await follower();
        await pod.delete();
        ["set-aside", "repairs"].forEach((name) => fs.rmSync(pod.path("data", name), { recursive: true, force: true }));
        pod.restarts = 0;
        prepare(pod);
        const id = pod.file("data/member-id");
        await pod.create();
        return { pod, id };
    }

    async function isRebuilt(pod: FakePod, id: string): Promise<void> {
        await cluster.waitFor("another member ID", () => ![id, ""].includes(pod.file("data/member-id")));
        await cluster.allReady();
        assert.ok(!(await cluster.settledAt(3)).some((member) => member.id === id));
        assert.ok(fs.existsSync(pod.path("data/set-aside/member/wal")), "its data was not quarantined");
        await cluster.sameData();
    }

    async function isKept(pod: FakePod, id: string): Promise<void> {
        await cluster.allReady();
        assert.equal(pod.file("data/member-id"), id);
        assert.ok(!fs.existsSync(pod.path("data/set-aside")));
    }

    before(async () => (cluster = await Cluster.ready({ replicas: 3, env: { ETCD_SNAPSHOT_COUNT: "100" } })));
    after(() => cluster.destroy());

    for (const [name, damage] of Object.entries(DAMAGE)) {
        it(`is rebuilt from the others after ${name}`, async () => {
            const { pod, id } = await restarted((pod) => damage(pod.path("data")));
            await isRebuilt(pod, id);
            assert.match(pod.file("state/verdict"), /^CRASHED: the WAL or database on this volume is corrupt \(.+\)/);
            assert.equal(pod.file("data/repairs"), "1");
        });
    }

    it("keeps its data when it is killed again and again, and names the memory limit", async () => {
        const { pod, id } = await restarted((pod) => (pod.spec.env.MEMORY_LIMIT_MIB = "1024"));
        for (let kills = 0; kills < 3; kills++) {
            await cluster.waitFor("etcd to run", () => pod.file("state/phase") === "running" && pod.etcd);
            pod.signalEtcd("SIGKILL");
            await crashesMoreThan(pod, kills);
        }
        assert.match(pod.file("state/verdict"), /out of memory: the limit is 1024Mi.*Raise resources\.limits\.memory/);
        await isKept(pod, id);
    });

    it("keeps its data with a bad flag; three crashes end the container, and then it stays running", async () => {
        const { pod, id } = await restarted((pod) => (pod.spec.env.ETCD_FEATURE_GATES = "Unknown=true"));
        await crashesMoreThan(pod, 4);
        await cluster.saysUnready(pod, /^CRASHED: etcd rejects a flag \(.*feature gate: Unknown\).*Correct etcdFlags/);
        assert.equal(pod.restarts, 3);
        await pod.delete();
        delete pod.spec.env.ETCD_FEATURE_GATES;
        await pod.create();
        await isKept(pod, id);
    });

    it("is not rebuilt a fourth time on one volume", async () => {
        const { pod, id } = await restarted((pod) => {
            DAMAGE["a damaged WAL"](pod.path("data"));
            fs.writeFileSync(pod.path("data/repairs"), "3\n");
        });
        await crashesMoreThan(pod, 3);
        await cluster.saysUnready(pod, /rebuilt 3 times already, so the disk is suspect: delete PVC datadir-/);
        assert.equal(pod.file("data/member-id"), id);
        fs.rmSync(pod.path("data/repairs"));
        await isRebuilt(pod, id);
    });

    it("touches nothing without a quorum, and is rebuilt once there is one", async () => {
        await write();
        const [pod, away, survivor] = cluster.pods as [FakePod, FakePod, FakePod];
        await Promise.all([pod.delete(), away.delete()]);
        DAMAGE["a damaged WAL"](pod.path("data"));
        const [id, before] = [pod.file("data/member-id"), hashOfWal(pod.path("data"))];
        await pod.create();
        await crashesMoreThan(pod, 4);
        await cluster.saysUnready(pod, /^CRASHED: .* is corrupt .*until then the data is left alone/);
        const { output } = await cluster.saysUnready(survivor, /has no leader/);
        assert.doesNotMatch(output, /Quorum lost|recoverFrom/);
        assert.equal(hashOfWal(pod.path("data")), before);
        await away.create();
        await isRebuilt(pod, id);
    });
});
