// No request without a login is served from a member's first second on, even if its data had auth off.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { Agent, request } from "undici";

import { Backup, Store } from "../support/shell/backup";
import { base64 } from "../support/shell/client";
import { Cluster } from "../support/shell/cluster";
import { environment } from "../support/shell/environment";
import type { FakePod } from "../support/shell/pod";
import { sleep } from "../support/shell/wait";

/** With TLS, the port for clients differs from the one that a pod uses itself. */
const OPTIONS = { tls: true, env: { VETO_SECONDS: "2" } };

/** Writes to every pod without a login while `start` runs, and until each pod has refused that. */
async function assertNoAnonymousWrite(cluster: Cluster, start: () => Promise<unknown>): Promise<void> {
    const dispatcher = new Agent({ connect: { rejectUnauthorized: false } });
    const refusing = new Set<FakePod>();
    let accepted = 0;
    let isRunning = true;
    const keepWriting = async (pod: FakePod) => {
        while (isRunning) {
            const body = JSON.stringify({ key: base64("anonymous") });
            const answer = await request(`https://${pod.spec.address}:2379/v3/kv/put`, {
                method: "POST",
                body,
                dispatcher,
            }).then(
                (response) => response.body.text(),
                () => "",
            );
            accepted += Number(answer.includes('"revision"'));
            if (answer.includes("user name is empty")) {
                refusing.add(pod);
            }
            await sleep(20);
        }
    };
    const writers = cluster.pods.map(keepWriting);
    try {
        await start();
        await cluster.allReady();
        await cluster.waitFor("every pod to refuse a write", () => refusing.size === cluster.pods.length);
    } finally {
        isRunning = false;
        await dispatcher.destroy();
        await Promise.all(writers);
    }
    assert.equal(accepted, 0, "writes without a login");
}

/** Runs one member with auth off, lets `save` keep its data, and stops it. The pod then has auth on. */
async function runWithoutAuth(cluster: Cluster, save: (pod: FakePod) => Promise<unknown>): Promise<FakePod> {
    const pod = cluster.pod(0);
    pod.spec.env.AUTH = "off";
    await pod.create();
    await cluster.allReady();
    await cluster.etcdctl(pod, ["put", "kept", "yes"], "");
    await save(pod);
    await pod.delete();
    pod.spec.env.AUTH = "on";
    return pod;
}

const assertKept = async (cluster: Cluster) =>
    assert.equal(await cluster.etcdctl(cluster.pod(0), ["get", "kept", "--print-value-only"]), "yes");

describe("a client without a login is never served", () => {
    it("during the bootstrap", async () => {
        await Cluster.with({ ...OPTIONS, replicas: 3 }, async (cluster) => {
            await assertNoAnonymousWrite(cluster, () => cluster.createPods());
            assert.deepEqual(
                cluster.pods.map(({ restarts }) => restarts),
                [0, 0, 0],
            );
        });
    });

    it("when a cluster that never had auth gets it", async () => {
        await Cluster.with({ ...OPTIONS, replicas: 1 }, async (cluster) => {
            const pod = await runWithoutAuth(cluster, async () => {});
            await assertNoAnonymousWrite(cluster, () => pod.create());
            await assertKept(cluster);
        });
    });

    for (const [title, env] of Object.entries<Record<string, string>>({
        "had it turned off": { AUTH: "off" },
        "was adopted without it": { ADOPT: "yes" },
    })) {
        it(`when auth is turned on in a cluster that ${title}`, async () => {
            await Cluster.with({ ...OPTIONS, replicas: 1 }, async (cluster) => {
                const pod = cluster.pod(0);
                const usual = pod.spec.env;
                await pod.create();
                await cluster.allReady();
                await pod.delete();
                pod.spec.env = { ...usual, ...env };
                await pod.create();
                await cluster.allReady();
                await cluster.etcdctl(pod, ["auth", "disable"]);
                await pod.delete();
                pod.spec.env = usual;
                await assertNoAnonymousWrite(cluster, () => pod.create());
            });
        });
    }

    it("after the restore of a snapshot file whose auth was off", async () => {
        await Cluster.with({ ...OPTIONS, replicas: 1 }, async (cluster) => {
            const file = path.join(cluster.folder, "snapshot.db");
            const pod = await runWithoutAuth(cluster, (each) => cluster.etcdctl(each, ["snapshot", "save", file], ""));
            pod.wipeData();
            fs.copyFileSync(file, pod.path("data/snapshot.db"));
            await cluster.ask("0 first snapshot.db");
            await assertNoAnonymousWrite(cluster, () => pod.create());
            await assertKept(cluster);
        });
    });

    it("after the restore of a backup whose auth was off", async () => {
        const store = await Store.start(path.join(environment().root, "store-without-auth"));
        await Cluster.with({ ...OPTIONS, replicas: 1 }, async (cluster) => {
            const requested = "0 first backup-first.db";
            const pod = await runWithoutAuth(cluster, () => Backup.take(cluster, store, { AUTH: "off" }));
            pod.wipeData();
            await cluster.ask(requested);
            await pod.create();
            const { restore } = await Backup.fetch(cluster, store, "latest");
            await assertNoAnonymousWrite(cluster, () => restore.prepareAndPlace(requested));
            await assertKept(cluster);
        }).finally(() => store.stop());
    });
});
