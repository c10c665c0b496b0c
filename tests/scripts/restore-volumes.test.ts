// What the volumes hold decides how a restore begins: at once, after the veto period, or from a fenced copy.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as net from "net";
import * as path from "path";

import { Cluster } from "../support/shell/cluster";

const REQUEST = "0 word snapshot.db";
/** Longer than any test waits, so a restore that succeeds has skipped the veto period. */
const OPTIONS = { replicas: 2, env: { VETO_SECONDS: "3600" } };
const VETO_PERIOD = /it begins unless a quorum vetoes it/;

async function startWithData(cluster: Cluster): Promise<void> {
    await cluster.createPods();
    await cluster.allReady();
    await cluster.etcdctl(cluster.pod(0), ["put", "kept", "yes"]);
}

async function assertRestored(cluster: Cluster): Promise<void> {
    await cluster.allReady();
    await cluster.settledAt(2);
    for (const pod of cluster.pods) {
        assert.equal(await cluster.etcdctl(pod, ["get", "kept", "--print-value-only"]), "yes");
    }
    assert.equal((await cluster.readClusterState()).recovered, REQUEST);
}

describe("a restore", () => {
    it("waits for a veto while one volume has data, and begins at once when all are empty", async () => {
        await Cluster.with(OPTIONS, async (cluster) => {
            const [target, other] = [cluster.pod(0), cluster.pod(1)];
            await startWithData(cluster);
            const file = path.join(cluster.folder, "snapshot.db");
            await cluster.etcdctl(target, ["snapshot", "save", file]);
            await Promise.all([target.vanish(), other.vanish()]);
            target.wipeData();
            fs.copyFileSync(file, target.path("data/snapshot.db"));
            await cluster.ask(REQUEST);
            await cluster.createPods();
            await cluster.saysUnready(target, VETO_PERIOD);
            await cluster.saysUnready(other, /no leader/);
            await assert.rejects(cluster.waitFor("the restore", () => /restoring the snapshot/.test(target.said), 15));
            const state = await cluster.readClusterState();
            assert.deepEqual([state["empty-0"], state["empty-1"]], [REQUEST, undefined]);

            await other.vanish();
            other.wipeData();
            await other.create();
            await assertRestored(cluster);
        });
    });

    it("recovers volumes from another namespace, which are fenced and dial nobody until then", async () => {
        await Cluster.with(OPTIONS, async (original) => {
            await startWithData(original);
            await original.sameData();
            await Promise.all(original.pods.map((pod) => pod.term()));
            const data = await original.readClusterState();
            const options = { replicas: 2, token: original.token, env: { VETO_SECONDS: "2" } };

            // These take the place of the original members, whose DNS names still exist.
            let dialed = 0;
            const peers = original.pods.map(({ spec }) =>
                net.createServer((socket) => (dialed++, socket.destroy())).listen(2380, spec.address),
            );
            try {
                await Cluster.with(options, async (clone) => {
                    // A tool such as Velero copies the volumes and the ConfigMaps.
                    const patch = JSON.stringify({ data });
                    await clone.kubectl("patch", "configmap", clone.clusterStateName, "--type=merge", "-p", patch);
                    clone.pods.forEach((pod, i) =>
                        fs.cpSync(original.pod(i).path("data"), pod.path("data"), { recursive: true }),
                    );
                    await clone.createPods();
                    for (const pod of clone.pods) {
                        await clone.saysUnready(
                            pod,
                            new RegExp(`HELD: .* was copied from namespace ${original.namespace}\\.`),
                        );
                        assert.equal(pod.etcd, undefined);
                    }

                    await clone.ask("0 as-it-is");
                    await clone.waitFor("the recovery to be blocked", async () =>
                        /comes from another namespace/.test((await clone.readClusterState())["recovery-hold"] ?? ""),
                    );

                    const commands = `cd /var/run/etcd && cp default.etcd/member/snap/db snapshot.db &&
                        sha256sum <snapshot.db | cut -c 1-64 | xxd -r -p >>snapshot.db`;
                    const { code, output } = await clone.pod(0).exec(["/toolbox/sh", "-c", commands], 60);
                    assert.equal(code, 0, output);
                    await clone.ask(REQUEST);
                    await assertRestored(clone);
                    for (const pod of clone.pods) {
                        assert.equal(pod.file("data/namespace"), clone.namespace);
                    }
                    assert.equal(dialed, 0);
                });
            } finally {
                peers.forEach((peer) => peer.close());
            }
        });
    });
});
