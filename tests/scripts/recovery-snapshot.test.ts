// A cluster that lost its data recovers from a snapshot: only on request, only once, and never while a quorum is
// serving.
import assert from "node:assert/strict";
import { createHash } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { Cluster, type ClusterOptions } from "../support/shell/cluster";
import { call, login } from "../support/shell/client";
import { environment } from "../support/shell/environment";
import type { FakePod } from "../support/shell/pod";
import { etcdRuns, killWhen } from "../support/shell/points";
import { waitFor } from "../support/shell/wait";

/** Shortens the one-minute veto period. */
const OPTIONS = { replicas: 3, env: { VETO_SECONDS: "12" } };
/** The leader checks for requests to veto every ten seconds, and may be slow. */
const LONGER = { VETO_SECONDS: "25" };
const NAME = "snapshot.db";
/** Revisions after a restore start above this number. */
const BUMP = 1_000_000_000;

/** Writes `kept`, takes a snapshot, and writes `late`. Returns the snapshot's path. */
async function snapshotOf(cluster: Cluster): Promise<string> {
    const file = path.join(environment().root, `${cluster.namespace}.db`);
    await cluster.etcdctl(cluster.pod(0), ["put", "kept", "yes"]);
    await cluster.etcdctl(cluster.pod(0), ["snapshot", "save", file]);
    await cluster.etcdctl(cluster.pod(0), ["put", "late", "yes"]);
    return file;
}

/** Copies the file onto the volume as in docs/disaster-recovery.md, 'Restore a snapshot file'. */
async function place(pod: FakePod, file: string, name = NAME): Promise<void> {
    const result = await pod.exec(["/toolbox/sh", "-c", `cat >/var/run/etcd/${name}`], 30, file);
    assert.equal(result.code, 0, result.output);
}

async function revisionOf(cluster: Cluster, pod: FakePod): Promise<number> {
    const token = await login(pod.clientUrl, cluster.password);
    const { header } = (await call(pod.clientUrl, "kv/range", { key: "AA==" }, token)) as {
        header: { revision: string };
    };
    return Number(header.revision);
}

async function loseDisks(cluster: Cluster, ...ordinals: number[]): Promise<void> {
    const lost = ordinals.map((ordinal) => cluster.pod(ordinal));
    await Promise.all(lost.map((pod) => pod.vanish()));
    lost.forEach((pod) => pod.wipeData());
    await cluster.createPods(...ordinals);
}

/** Asserts that every member serves exactly the snapshot's data. */
async function assertRestored(cluster: Cluster, request: string): Promise<void> {
    await cluster.allReady();
    await cluster.settledAt(cluster.pods.length);
    for (const pod of cluster.pods) {
        assert.equal(await cluster.etcdctl(pod, ["get", "kept", "--print-value-only"]), "yes");
        assert.equal(await cluster.etcdctl(pod, ["get", "late", "--print-value-only"]), "");
        assert.equal(pod.restarts, 0);
    }
    await cluster.sameData();
    const { recovered, formed } = await cluster.readClusterState();
    assert.equal(recovered, request);
    assert.equal(formed, await cluster.clusterId(cluster.pod(0)));
}

/** Runs a test with a serving cluster and a snapshot of it. */
const withSnapshot = (options: ClusterOptions, test: (cluster: Cluster, file: string) => Promise<void>) =>
    Cluster.with(options, async (cluster) => {
        await cluster.createPods();
        await cluster.allReady();
        await test(cluster, await snapshotOf(cluster));
    });

describe("recovery from a snapshot", () => {
    it("works when all disks are lost", async () => {
        await Cluster.with(OPTIONS, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            const identity = await cluster.clusterId(cluster.pod(0));
            const file = await snapshotOf(cluster);
            const seen = await revisionOf(cluster, cluster.pod(0));
            await loseDisks(cluster, 0, 1, 2);
            await cluster.saysUnready(cluster.pod(0), /WAITING to join.*no new one is created/);
            await place(cluster.pod(0), file);
            await cluster.ask(`0 first ${NAME}`);
            await cluster.waitFor("the other to wait", () => {
                return /until the recovery from ordinal 0 is done/.test(cluster.pod(1).said);
            });
            await assertRestored(cluster, `0 first ${NAME}`);
            assert.notEqual(await cluster.clusterId(cluster.pod(0)), identity);

            // Watchers are told to read again, and no revision that a client has seen is reused.
            const { clientUrl } = cluster.pod(1);
            assert.ok((await revisionOf(cluster, cluster.pod(1))) > BUMP);
            const token = await login(clientUrl, cluster.password);
            await assert.rejects(
                call(clientUrl, "kv/range", { key: "AA==", revision: String(seen) }, token),
                /compacted/,
            );

            // The request and the file are still there, but a request is carried out only once.
            await loseDisks(cluster, 1, 2);
            await cluster.saysUnready(cluster.pod(0), /no leader.*No leader/);
            await assert.rejects(cluster.saysUnready(cluster.pod(0), /RECOVERY/, 20));
        });
    });

    it("quarantines the surviving member's data, and never lets an old disk vote again", async () => {
        await withSnapshot(OPTIONS, async (cluster, file) => {
            const [away, alive] = [cluster.pod(1), cluster.pod(2)];
            const old = away.file("data/member-id");
            await Promise.all([cluster.pod(0).vanish(), away.vanish()]);
            await cluster.saysUnready(alive, /no leader.*No leader/);
            await place(alive, file);
            await cluster.ask(`2 second ${NAME}`);
            await cluster.saysUnready(alive, /RECOVERY from the snapshot .*\(revision \d+, \d+ keys\)/);
            await cluster.allReady(2);
            assert.ok(fs.existsSync(alive.path("data/set-aside/member/wal")), "the old data is gone");
            // One member returns with data of the previous generation, which has no quorum. The other returns empty.
            cluster.pod(0).wipeData();
            await cluster.createPods(0, 1);
            await assertRestored(cluster, `2 second ${NAME}`);
            assert.match(away.said, /is serving, so the local data is superseded/);
            const members = await cluster.memberList();
            assert.ok(!members.some(({ id }) => id === old), `member ID ${old} was reused`);
        });
    });

    it("is vetoed while a quorum is serving, even if the named member cannot reach it", async () => {
        await withSnapshot({ ...OPTIONS, env: LONGER }, async (cluster, file) => {
            const lonely = cluster.pod(2);
            const { resolvConf } = lonely.spec;
            await lonely.vanish();
            lonely.wipeData();
            lonely.spec.resolvConf = "nameserver 192.0.2.1\noptions timeout:1 attempts:1\n";
            await lonely.create();
            await cluster.saysUnready(lonely, /WAITING to join/);
            await place(lonely, file);
            await cluster.ask(`2 third ${NAME}`);
            await cluster.waitForVeto(`2 third ${NAME}`);
            await cluster.saysUnready(lonely, /WAITING to join: no voter/);
            assert.doesNotMatch(lonely.said, /restoring the snapshot/);
            await lonely.vanish();
            lonely.spec.resolvConf = resolvConf;
            await lonely.create();
            await cluster.allReady();
            assert.equal(await cluster.etcdctl(lonely, ["get", "late", "--print-value-only"]), "yes");
        });
    });

    it("is blocked by a missing or invalid file, and changes nothing", async () => {
        await withSnapshot(OPTIONS, async (cluster, file) => {
            const pod = cluster.pod(2);
            await Promise.all([cluster.pod(0).vanish(), cluster.pod(1).vanish()]);
            await cluster.saysUnready(pod, /no leader/);
            const before = [pod.etcd, pod.file("data/member-id")];

            const good = fs.readFileSync(file);
            const damaged = Buffer.from(good);
            damaged[damaged.length >> 1]! ^= 1;
            const alien = Buffer.alloc(8192, "x");
            const signed = Buffer.concat([alien, createHash("sha256").update(alien).digest()]);
            // Neighbors differ in their reason, or the status about the previous file would match.
            const bad: [Buffer | undefined, RegExp][] = [
                [undefined, /does not exist/],
                [good.subarray(0, good.length - 32), /has no hash at its end/],
                [good.subarray(0, good.length - 4096), /is damaged/],
                [signed, /cannot be read: (Error|panic|fatal)/],
                [damaged, /is damaged/],
                [Buffer.alloc(0), /has no hash at its end/],
            ];
            await cluster.ask(`2 fourth ${NAME}`);
            for (const [content, reason] of bad) {
                if (content) {
                    fs.writeFileSync(`${file}.bad`, content);
                    await place(pod, `${file}.bad`);
                }
                await cluster.saysUnready(
                    pod,
                    new RegExp(`RECOVERY from ordinal \\d is blocked: .*${reason.source}.*Nothing was changed`),
                );
                assert.match((await cluster.readClusterState())["recovery-hold"] ?? "", reason);
            }
            assert.deepEqual([pod.etcd, pod.file("data/member-id")], before, "something was changed");
            assert.doesNotMatch(pod.said, /restoring the snapshot/);

            await place(pod, file);
            await cluster.createPods(0, 1);
            await cluster.allReady();
            // The two returning members restore the quorum, so no recovery is needed.
            await cluster.waitForVeto(`2 fourth ${NAME}`);
            assert.equal(pod.file("data/member-id"), before[1]);
        });
    });

    it("is blocked when the volume has too little free space", async () => {
        await withSnapshot({ ...OPTIONS, replicas: 1 }, async (cluster, file) => {
            const pod = cluster.pod(0);
            await loseDisks(cluster, 0);
            await cluster.saysUnready(pod, /WAITING to join/);
            // Raise the required space instead of shrinking the volume: df reports the file system that all pods of
            // this test share.
            await place(pod, file);
            await pod.vanish();
            pod.spec.env = { ...pod.spec.env, RESTORE_OVERHEAD_KB: String(2 ** 40) };
            await pod.create();
            await cluster.ask(`0 fifth ${NAME}`);
            await cluster.saysUnready(pod, /RECOVERY from ordinal \d is blocked: the volume lacks \d+ MB/);
            assert.equal(etcdRuns(pod), false);
        });
    });

    it("resumes after a kill at any point, and never quarantines the restored data", async () => {
        await withSnapshot(OPTIONS, async (cluster, file) => {
            const pod = cluster.pod(1);
            const old = pod.file("data/member-id");
            await loseDisks(cluster, 0);
            await cluster.pod(2).vanish();
            await cluster.saysUnready(pod, /no leader.*No leader/);
            await place(pod, file);
            await cluster.ask(`1 sixth ${NAME}`);
            for (const point of ["restoring", "restored.part", "restored", "life"]) {
                // On a busy machine the test may see the point late, or miss it because the restore has finished.
                const done = () => pod.file("data/life") === `1 sixth ${NAME}`;
                const reached = () => fs.existsSync(pod.path("data", point)) || done();
                await waitFor(`the pod to reach ${point}`, reached, { interval: 1, report: () => pod.said });
                await pod.kill9();
                if (!done() && !fs.existsSync(pod.path("data/restored"))) {
                    assert.equal(pod.file("data/member-id"), old, "the old data was touched too early");
                }
                await pod.create();
            }
            await cluster.createPods(2);
            await assertRestored(cluster, `1 sixth ${NAME}`);
            // The script logs before it acts, so a kill in between repeats the message.
            const aside = [...pod.said.matchAll(/quarantining the data of member (\S*)/g)].map(([, id]) => id);
            assert.deepEqual([...new Set(aside)], [old]);
            for (const left of ["restoring", "restored", "restored.part"]) {
                assert.ok(!fs.existsSync(pod.path("data", left)), left);
            }
        });
    });

    it("resumes when the restored member restarts before it could update the cluster state", async () => {
        await withSnapshot({ ...OPTIONS, replicas: 2 }, async (cluster, file) => {
            const [pod, request] = [cluster.pod(1), `1 untold ${NAME}`];
            await loseDisks(cluster, 0, 1);
            await place(pod, file);
            await cluster.ask(request);
            await killWhen(pod, "data/life", 180);
            await pod.api.set("refused");
            await pod.create();
            await killWhen(pod, "data/cluster-id", 180);
            await pod.api.set("up");
            await pod.create();
            await assertRestored(cluster, request);
        });
    });

    it("is abandoned without changes when a quorum vetoed it while its member was stopped", async () => {
        await withSnapshot({ ...OPTIONS, replicas: 1 }, async (cluster, file) => {
            const pod = cluster.pod(0);
            await pod.vanish();
            fs.copyFileSync(file, pod.path("data", NAME));
            const request = `0 seventh ${NAME}`;
            fs.writeFileSync(pod.path("data/restoring"), `${request}\n`);
            await cluster.ask(request);
            const refused = JSON.stringify({ data: { "recovery-refused": request } });
            await cluster.kubectl("patch", "configmap", cluster.clusterStateName, "--type=merge", "-p", refused);
            await pod.create();
            await cluster.allReady();
            assert.match(pod.said, /not restoring .*Nothing was changed/);
            assert.equal(await cluster.etcdctl(pod, ["get", "late", "--print-value-only"]), "yes");
            assert.ok(!fs.existsSync(pod.path("data/restoring")));
        });
    });

    it("works when etcd cannot start on the remaining data", async () => {
        await withSnapshot({ ...OPTIONS, replicas: 1 }, async (cluster, file) => {
            const pod = cluster.pod(0);
            await pod.vanish();
            const database = pod.path("data/default.etcd/member/snap/db");
            fs.writeFileSync(database, Buffer.alloc(fs.statSync(database).size));
            await pod.create();
            await cluster.waitFor("the container to stay running", () => /^4 /.test(pod.file("state/crashes")));
            await cluster.saysUnready(pod, /^CRASHED: .* is corrupt/);
            pod.restarts = 0;
            await place(pod, file);
            await cluster.ask(`0 eighth ${NAME}`);
            await assertRestored(cluster, `0 eighth ${NAME}`);
        });
    });

    it("seeds a new cluster with the data of another", async () => {
        let file = "";
        await Cluster.with({ replicas: 1 }, async (cluster) => {
            await cluster.createPods();
            await cluster.allReady();
            file = await snapshotOf(cluster);
        });
        await Cluster.with(OPTIONS, async (cluster) => {
            await cluster.ask(`1 ninth ${NAME}`);
            await cluster.createPods();
            await cluster.saysUnready(cluster.pod(1), /RECOVERY from ordinal \d is blocked: .* does not exist/);
            await cluster.saysUnready(cluster.pod(0), /until the recovery from ordinal 1 is done/);
            await place(cluster.pod(1), file);
            await assertRestored(cluster, `1 ninth ${NAME}`);
            assert.ok(cluster.pods.every((pod) => !/bootstrapping a new cluster/.test(pod.said)));
        });
    });
});
