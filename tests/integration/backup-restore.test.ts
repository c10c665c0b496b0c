// A backup comes back: read from a real S3 server, put onto a volume, and taken up by members whose disks are all gone, or that never formed.
// How it gets onto the volume: functions-backup-back.test.ts, and with a real kubectl exec in drills/restore.test.ts.
import assert from "assert";
import * as fs from "fs";
import * as path from "path";
import { gunzipSync } from "zlib";

import { Backup, Store, type Fetched } from "../support/shell/backup";
import { Cluster, type ClusterOptions } from "../support/shell/cluster";
import { environment } from "../support/shell/environment";

/** A password that is rotated to has no space. */
const OPTIONS: ClusterOptions = { replicas: 2, password: "its-own-$'x", env: { VETO_SECONDS: "2" } };
const FILE = "backup-word.db";

/**
 * Taken from etcd 3.5.35, whose auth was set up as Bitnami's chart does it: `user add root`, then `auth enable`, which makes the role. Made by
 * tests/support/fixtures/etcd-3.5.sh.
 */
const THEIRS = {
    file: path.join(__dirname, "../support/fixtures/etcd-3.5.db.gz"),
    root: "their-root",
    app: "their-app",
};

/** Pulumi's request. In a new stack it is there before the pods: they would form a cluster otherwise. */
const ask = (cluster: Cluster, ordinal: number) => cluster.ask(`${ordinal} word ${FILE}`);

/** That, and what backup/place.sh does. */
async function restoreInto(cluster: Cluster, ordinal: number, file: string): Promise<void> {
    await ask(cluster, ordinal);
    const { code, output } = await cluster
        .pod(ordinal)
        .exec(["/toolbox/dd", `of=/var/run/etcd/${FILE}.part`, "bs=1M", "conv=fsync"], 60, file);
    assert.equal(code, 0, output);
    const renamed = ["/toolbox/mv", `/var/run/etcd/${FILE}.part`, `/var/run/etcd/${FILE}`];
    assert.equal((await cluster.pod(ordinal).exec(renamed, 60)).code, 0);
}

/** Every member serves that value, with that password and no other. */
async function assertServes(cluster: Cluster, key: string, value: string, old: string): Promise<void> {
    await cluster.allReady();
    await cluster.settledAt(cluster.pods.length);
    for (const pod of cluster.pods) {
        assert.equal(await cluster.etcdctl(pod, ["get", key, "--print-value-only"]), value);
        await assert.rejects(cluster.etcdctl(pod, ["get", key], old), /authentication failed/);
    }
}

describe("a backup that is brought back", () => {
    it("brings a cluster without any disk back, and makes another one, which ends with a password of its own", async () => {
        const store = await Store.start(path.join(environment().root, "store-back"));
        try {
            let name = "";
            const old = "the-password-of-then";
            await Cluster.with({ ...OPTIONS, replicas: 1, password: old }, async (cluster) => {
                await cluster.createPods();
                await cluster.allReady();
                await cluster.etcdctl(cluster.pod(0), ["put", "kept", "yes"]);
                const none = await Backup.fetch(cluster, store, "latest");
                assert.match(none.verdict, /^choice: there is no verified backup of infra-etcd-cluster \(store:/);
                const backup = await Backup.make(cluster, store);
                assert.equal(await backup.all(), undefined, backup.verdict);
                name = backup.name;
                const life = backup.fact("cluster");

                const stored = path.join(backup.folder, `${name}.db`);
                const refused = async (wanted: string, of: string, why: RegExp) =>
                    assert.match((await Backup.fetch(cluster, store, wanted, of)).verdict, why);
                await refused("20010101T000000Z", life, /^choice: no verified backup .* the oldest is /);
                await refused("latest", "abc", /^choice: no backup matches this cluster \(ID abc\)/);
                const whole = fs.readFileSync(store.file(stored));
                await store.put(stored, whole.toString("hex"));
                await refused(name, life, /^read-back: .* does not match the SHA-256 in its manifest/);
                await store.put(stored, whole);

                // All disks are gone.
                await cluster.pod(0).vanish();
                cluster.pod(0).wipeData();
                await cluster.createPods();
                await cluster.saysUnready(cluster.pod(0), /WAITING to join/);
                const { file, verdict, fact } = await Backup.fetch(cluster, store, "latest", life);
                assert.ok(file, verdict);
                assert.match(fact("backup"), new RegExp(`/${name}, revision \\d+, \\d+ keys$`));
                await restoreInto(cluster, 0, file);
                await cluster.allReady();
                assert.equal(await cluster.etcdctl(cluster.pod(0), ["get", "kept", "--print-value-only"]), "yes");
            });

            await Cluster.with(OPTIONS, async (cluster) => {
                cluster.pods.forEach((pod) => pod.mountSecrets({ "root-password/previous": old }));
                await ask(cluster, 1);
                await cluster.createPods();
                // Nothing else names the cluster that it is of.
                const fetched: Fetched = await Backup.fetch(cluster, store, "latest");
                assert.ok(fetched.file, fetched.verdict);
                await restoreInto(cluster, 1, fetched.file);
                await assertServes(cluster, "kept", "yes", old);
                assert.ok(cluster.pods.every((pod) => !/bootstrapping a new cluster/.test(pod.said)));
            });
            await store.stop();
            await Cluster.with({ ...OPTIONS, replicas: 1 }, async (cluster) => {
                const { verdict } = await Backup.fetch(cluster, store, "latest");
                assert.match(verdict, /^store: cannot read the store: .*(refused|connect)/);
            });
        } finally {
            await store.stop();
        }
    });

    it("may be a snapshot of an older etcd that another program ran, with users of its own", async () => {
        await Cluster.with({ ...OPTIONS, replicas: 1 }, async (cluster) => {
            cluster.pods.forEach((pod) => pod.mountSecrets({ "root-password/previous": THEIRS.root }));
            await ask(cluster, 0);
            await cluster.createPods();
            const file = path.join(cluster.folder, "theirs.db");
            fs.writeFileSync(file, gunzipSync(fs.readFileSync(THEIRS.file)));
            await restoreInto(cluster, 0, file);
            await assertServes(cluster, "app/kept", "yes", THEIRS.root);
            // The others log in as they did, and may do what they could.
            const asApp = (...args: string[]) =>
                cluster.etcdctl(cluster.pod(0), ["--user", "app", "--password", THEIRS.app, ...args], "");
            assert.equal(await asApp("get", "app/kept", "--print-value-only"), "yes");
            await assert.rejects(asApp("get", "other"), /permission denied/);
        });
    });
});
