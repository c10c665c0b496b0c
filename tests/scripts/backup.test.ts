// A backup counts only after it was saved, uploaded, read back, restored and compared with the live cluster. These
// tests use real etcd and a real S3 server.
import assert from "node:assert/strict";
import { execFileSync } from "child_process";
import { createHash, randomBytes, randomUUID } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { namesOf } from "../../components/etcd-cluster/names";
import { Backup, STEPS, Store, type Step } from "../support/shell/backup";
import { Cluster } from "../support/shell/cluster";
import { environment } from "../support/shell/environment";
import { TestCa } from "../support/shell/tls";

const sha256 = (file: string) => createHash("sha256").update(fs.readFileSync(file)).digest("hex");

interface Manifest {
    file: string;
    sha256: string;
    size: number;
    revision: number;
    hash: number;
    clusterId: string;
    keys: number;
    members: number;
    agreed: number;
}

describe("a backup", () => {
    let cluster: Cluster;
    let store: Store;
    let stores = 0;

    before(async () => {
        cluster = await Cluster.ready({ replicas: 3 });
        for (let i = 0; i < 20; i++) {
            await cluster.etcdctl(cluster.pod(0), ["--command-timeout=30s", "put", `key-${i}`, `value-${i}`]);
        }
    });

    after(() => cluster.destroy());

    beforeEach(async () => {
        store = await Store.start(path.join(environment().root, `store-${++stores}`));
    });

    afterEach(async () => {
        await store.stop();
        await Promise.all(cluster.jobs.map((pod) => pod.vanish()));
    });

    const manifests = () => store.objects().filter((name) => name.endsWith(".json"));

    /** Asserts that the backup fails at the given step with the given reason, and publishes no manifest. */
    async function assertFails(backup: Backup, at: string, why: RegExp, from = 0): Promise<void> {
        const failed = await backup.all(STEPS.slice(from));
        assert.equal(failed, at, `${failed} failed: ${backup.verdict}\n${cluster.report()}`);
        assert.match(backup.verdict, why);
        assert.deepEqual(manifests(), []);
    }

    it("consists of a snapshot and an accurate manifest in the store", async () => {
        const leader = await cluster.leader();
        const backup = await Backup.make(cluster, store);
        assert.equal(await backup.all(), undefined, `${backup.verdict}\n${cluster.report()}`);
        assert.notEqual(/saving from http:..([^:]*)/.exec(backup.pod.said)![1], leader.spec.hosts[0], "the source");
        const file = store.file(backup.folder, `${backup.name}.db`);
        const { size, ...manifest } = JSON.parse(
            fs.readFileSync(store.file(backup.folder, `${backup.name}.json`), "utf8"),
        ) as Manifest;
        assert.equal(sha256(file), manifest.sha256);
        assert.equal(fs.statSync(file).size, size);
        assert.equal(manifest.file, `${backup.name}.db`);
        assert.equal(manifest.clusterId, await cluster.clusterId(cluster.pod(0)));
        assert.deepEqual([manifest.members, manifest.agreed], [3, 3]);
        assert.ok(manifest.revision > 20 && manifest.hash > 0 && manifest.keys >= 20);
        assert.match(backup.verdict, /^proven: /);
        assert.deepEqual(
            cluster.pods.map((pod) => pod.restarts),
            [0, 0, 0],
        );
    });

    it("records its result, and emits one event per Job however often it is retried", async () => {
        const job = { JOB_NAME: "hourly", JOB_UID: randomUUID() };
        const results = async () => {
            const text = await cluster.kubectl("get", "configmap", namesOf(cluster.set).backup, "-o", "json");
            const { data } = JSON.parse(text) as { data: Record<string, string> };
            assert.ok(JSON.stringify(data).length < 2048, text);
            return data;
        };
        const events = async () => {
            const about = `involvedObject.kind=StatefulSet,involvedObject.name=${cluster.set},source=etcd-cluster`;
            const text = await cluster.kubectl("get", "events", `--field-selector=${about}`, "-o", "json");
            const { items } = JSON.parse(text) as { items: { type: string; message: string; reason: string }[] };
            return items.filter(({ message }) => message.endsWith("(Job hourly)"));
        };
        for (let tries = 0; tries < 2; tries++) {
            const refused = await Backup.make(cluster, store, job);
            refused.pod.mountSecrets({ "store/secret-access-key": "wrong" });
            assert.equal(await refused.all(), "copy");
            const { failed, "failed-run": run } = await results();
            assert.match(failed!, /^upload: .*(403|Forbidden)/);
            assert.equal(run, job.JOB_UID);
            const [event, ...more] = await events();
            assert.deepEqual([event!.type, event!.reason, more], ["Warning", "BackupFailed", []]);
            assert.match(event!.message, /^upload: /);
        }
        const backup = await Backup.make(cluster, store, job);
        assert.equal(await backup.all(), undefined, backup.verdict);
        const { proven, ...rest } = await results();
        assert.ok(proven!.endsWith(`${backup.folder}/${backup.name}.db`), proven);
        assert.deepEqual(
            [rest["proven-run"], rest["proven-revision"], rest["proven-size"]],
            [job.JOB_UID, String(backup.saved.revision), String(backup.saved.size)],
        );
        assert.ok(Number(rest["proven-time"]) >= Number(rest["failed-time"]));
        const [event, ...more] = await events();
        assert.deepEqual([event!.type, event!.reason, more], ["Normal", "BackupProven", []]);
    });

    it("reports that its pod was terminated", async () => {
        const backup = await Backup.make(cluster, store);
        assert.equal(await backup.run("save"), 0, backup.verdict);
        let hangs = 0;
        store.intercept = ({ method }) => method === "PUT" && ++hangs > 0;
        await backup.begin("copy");
        await cluster.waitFor("the upload to start", () => hangs > 0);
        await backup.pod.term(30);
        assert.match(backup.verdict, /^stopped: the pod was terminated during step copy/);
    });

    it("can be stored on a volume", async () => {
        const backup = await Backup.make(cluster);
        assert.equal(await backup.all(), undefined, `${backup.verdict}\n${cluster.report()}`);
        const folder = path.join(cluster.folder, "backup", backup.folder);
        assert.deepEqual(fs.readdirSync(folder).sort(), [`${backup.name}.db`, `${backup.name}.json`]);
        fs.rmSync(path.join(cluster.folder, "backup"), { recursive: true });
    });

    it("is verified while clients write, and after a compaction that followed the snapshot", async () => {
        const writer = cluster.writer();
        const backup = await Backup.make(cluster, store);
        assert.equal(await backup.all(["save", "copy"]), undefined, backup.verdict);
        await cluster.etcdctl(cluster.pod(0), ["compact", String(backup.saved.revision)]);
        assert.equal(await backup.all(["verify", "publish"]), undefined, `${backup.verdict}\n${cluster.report()}`);
        await writer.stop();
    });

    it("is verified when nothing was written since the last compaction", async () => {
        const status = await cluster.etcdctl(cluster.pod(0), ["endpoint", "status", "-w", "json"]);
        await cluster.etcdctl(cluster.pod(0), ["compact", /"revision":(\d+)/.exec(status)![1]!]);
        const backup = await Backup.make(cluster, store);
        assert.equal(await backup.all(), undefined, `${backup.verdict}\n${cluster.report()}`);
    });

    it("fails when the members have compacted beyond its revision, because it cannot be compared", async () => {
        await cluster.etcdctl(cluster.pod(0), ["put", "earlier", "1"]);
        const backup = await Backup.make(cluster, store);
        assert.equal(await backup.all(["save", "copy"]), undefined, backup.verdict);
        await cluster.etcdctl(cluster.pod(0), ["put", "later", "1"]);
        const revision = backup.saved.revision + 1;
        await cluster.etcdctl(cluster.pod(0), ["compact", String(revision)]);
        await assertFails(backup, "verify", /^compacted: .*compacted beyond/, 2);
    });

    it("fails with the cause 'login' when the password is wrong, both when saving and when verifying", async () => {
        const before = await Backup.make(cluster, store);
        before.pod.mountSecrets({ "root-password/password": "quite another one" });
        await assertFails(before, "save", /^login: etcd rejects the root password/);
        const after = await Backup.make(cluster, store);
        assert.equal(await after.all(["save", "copy"]), undefined, after.verdict);
        after.pod.mountSecrets({ "root-password/password": "quite another one" });
        await assertFails(after, "verify", /^login: the restored etcd rejects the root password/, 2);
    });

    it("fails verification when a value differs, even though every checksum is correct", async () => {
        const backup = await Backup.make(cluster, store);
        assert.equal(await backup.all(["save", "copy"]), undefined, backup.verdict);
        const file = backup.pod.path("work/snapshot.db");
        const content = fs.readFileSync(file);
        const data = Buffer.from(
            content.toString("latin1", 0, content.length - 32).replaceAll("value-7", "valuE-7"),
            "latin1",
        );
        fs.writeFileSync(file, Buffer.concat([data, createHash("sha256").update(data).digest()]));
        await assertFails(backup, "verify", /^hash: .* matches 0 of 3 responses; it has \d+ keys/, 2);
        // Running the last step anyway does not publish it.
        await assertFails(backup, "publish", /^unproven: /, 3);
    });

    it("fails when the stored object is truncated, has a flipped byte, or was replaced", async () => {
        const lies: [string, (file: string, name: string) => void | Promise<void>][] = [
            ["cut short", (file) => fs.truncateSync(file, fs.statSync(file).size - 4096)],
            ["flipped", flipOneByte],
            // The replacement has a valid checksum, so the S3 client notices nothing.
            ["replaced", (_, name) => store.put(name, "a snapshot of yesterday")],
        ];
        for (const [what, lie] of lies) {
            const backup = await Backup.make(cluster, store);
            assert.equal(await backup.run("save"), 0, backup.verdict);
            let lied = false;
            store.intercept = async ({ method, url }) => {
                if (!lied && method === "GET" && url!.includes(".db")) {
                    lied = true;
                    const name = path.join(backup.folder, `${backup.name}.db`);
                    await lie(store.file(name), name);
                }
            };
            await assertFails(backup, "copy", /^read-back: /, 1);
            assert.ok(lied, what);
        }
    });

    it("fails and deletes its manifest when the manifest reads back differently", async () => {
        const backup = await Backup.make(cluster, store);
        assert.equal(await backup.all(["save", "copy", "verify"]), undefined, backup.verdict);
        store.intercept = async ({ method, url }) => {
            if (method === "GET" && url!.includes(".json")) {
                await store.put(path.join(backup.folder, `${backup.name}.json`), "{}");
            }
        };
        await assertFails(backup, "publish", /^publish: .*not read back/, 3);
    });

    it("fails in time when the store is down, denies access or hangs, and the next backup succeeds", async () => {
        const refused = await Backup.make(cluster, store);
        refused.pod.mountSecrets({ "store/secret-access-key": "wrong" });
        await assertFails(refused, "copy", /^upload: .*(403|Forbidden)/);
        delete refused.pod.spec.secrets["store/secret-access-key"];
        fs.rmSync(refused.pod.path("secrets/store/secret-access-key"));
        await assertFails(refused, "copy", /^store: the store's Secret has no secret-access-key/, 1);

        const hung = await Backup.make(cluster, store, { STORE_PAUSE: "3" });
        store.intercept = ({ method }) => method === "PUT";
        await assertFails(hung, "copy", /^upload: /);
        store.intercept = () => {};
        const away = await Backup.make(cluster, store, { DESTINATION: `store:missing` });
        await assertFails(away, "copy", /^upload: .*(NoSuchBucket|bucket)/);

        const next = await Backup.make(cluster, store);
        assert.equal(await next.all(), undefined, next.verdict);
        const { endpoint } = store;
        assert.equal(manifests().length, 1);
        await store.stop();
        const late = await Backup.make(cluster, undefined, { ...hung.pod.spec.env, POD_UID: randomUUID() });
        late.pod.mountSecrets(store.secrets);
        assert.equal(await late.all(["save", "copy"]), "copy");
        assert.match(late.verdict, /^upload: .*(refused|connect)/, endpoint);
        assert.equal(manifests().length, 1);
    });

    it("supports TLS with a private CA, virtual-host addressing and server-side encryption", async () => {
        await store.stop();
        const ca = await TestCa.make();
        store = await Store.startWithTls(path.join(environment().root, `store-tls`), ca);
        store.settings = { addressing: "virtual-host", encryption: "AES256" };
        const hosts = new Set<string>();
        const uploads: unknown[] = [];
        const sessions = new Set<unknown>();
        store.intercept = ({ method, headers }) => {
            hosts.add(headers.host!.replace(/:.*/, ""));
            sessions.add(headers["x-amz-security-token"]);
            if (method === "PUT") uploads.push(headers["x-amz-server-side-encryption"]);
        };
        const backup = await Backup.make(cluster, store);
        await assertFails(backup, "copy", /^upload: .*needs the key ca\.crt.*signed by unknown authority/);
        backup.pod.mountSecrets({ "store/ca.crt": ca.pem });
        assert.equal(await backup.all(["copy", "verify", "publish"]), undefined, backup.verdict);
        assert.deepEqual([...hosts], ["backups.s3.example"]);
        assert.deepEqual(uploads, ["AES256", "AES256", "AES256"]);
        assert.deepEqual([...sessions], [undefined]);
        // These keys belong to no session, so the server rejects any session token.
        const other = await Backup.make(cluster, store);
        other.pod.mountSecrets({ "store/ca.crt": ca.pem, "store/session-token": "of nobody" });
        assert.equal(await other.all(["save", "copy"]), "copy");
        assert.match(other.verdict, /^upload: .*(InvalidToken|BadRequest)/);
        assert.deepEqual([...sessions], [undefined, "of nobody"]);
    });

    it("reaches a store behind a proxy that changes headers, as those of Google and Ceph do", async () => {
        const parameters = new Set<string>();
        store.intercept = ({ headers, url }) => {
            headers["accept-encoding"] = "gzip,gfe";
            new URL(url!, store.endpoint).searchParams.forEach((_, name) => parameters.add(name));
        };
        const backup = await Backup.make(cluster, store);
        assert.equal(await backup.all(), undefined, backup.verdict);
        assert.equal(parameters.has("x-id"), false, "Google rejects this parameter");
    });

    it("publishes no manifest when it is killed at any step", async () => {
        const killedAt = async (backup: Backup, step: Step, when: () => boolean) => {
            await backup.begin(step);
            await cluster.waitFor(`${step} to start`, when);
            await backup.pod.kill9();
            store.intercept = () => {};
            assert.deepEqual(manifests(), [], step);
        };
        let hangs = 0;
        const hangAt = (method: string) => {
            hangs = 0;
            store.intercept = (request) => request.method === method && ++hangs > 0;
        };
        const backup = await Backup.make(cluster, store);
        await killedAt(backup, "save", () => /saving from/.test(backup.pod.said));
        fs.rmSync(backup.pod.path("work"), { recursive: true });
        fs.mkdirSync(backup.pod.path("work"));
        assert.equal(await backup.run("save"), 0, backup.verdict);
        hangAt("PUT");
        await killedAt(backup, "copy", () => hangs > 0);
        hangAt("GET");
        await killedAt(backup, "copy", () => hangs > 0);
        // A Job's next attempt is a new pod, which begins with a new snapshot.
        assert.equal(await backup.run("save"), 0, backup.verdict);
        assert.equal(await backup.run("copy"), 0, backup.verdict);
        await killedAt(backup, "verify", () => fs.existsSync(backup.pod.path("work/etcd.log")));
        assert.equal(await backup.run("publish"), 1);
        assert.match(backup.verdict, /^unproven: /);
        assert.deepEqual(manifests(), []);
    });

    it("gets a unique name when ten backups of the same second and revision are uploaded at once", async () => {
        const backups: Backup[] = [];
        for (let i = 0; i < 10; i++) {
            const backup = await Backup.make(cluster, store);
            assert.equal(await backup.run("save"), 0, backup.verdict);
            const name = backup.name.replace(/^\w+/, (backups[0] ?? backup).name.split("-")[0]!);
            fs.writeFileSync(backup.pod.path("work/save.json"), JSON.stringify({ ...backup.saved, name }));
            backups.push(backup);
        }
        const codes = await Promise.all(backups.map((backup) => backup.run("copy")));
        assert.deepEqual([...new Set(codes)], [0], backups.map(({ verdict }) => verdict).join("\n"));
        const names = backups.map((backup) => `some/where/${backup.folder}/${backup.name}.db`);
        assert.equal(new Set(names).size, 10);
        assert.equal(new Set(backups.map(({ name }) => name.replace(/-.*/, ""))).size, 1);
        const objects = store.objects();
        assert.deepEqual(
            names.filter((name) => !objects.includes(name)),
            [],
        );
    });

    it("deletes expired backups of its own cluster only, and only after it has succeeded", async () => {
        const id = await cluster.clusterId(cluster.pod(0));
        const old = Array.from({ length: 9 }, (_, day) => `2025010${day + 1}T000000Z-${day + 2}-${randomUUID()}`);
        const folders = [`${cluster.set}/${id}`, `${cluster.set}/${id}0`, `${cluster.set}-2/${id}`, `other/${id}`];
        const files = [...old.flatMap((stem) => [`${stem}.db`, `${stem}.json`]), "notes.txt"];
        const paths = folders.flatMap((folder) => files.map((name) => path.join(folder, name)));
        await store.putAll(Object.fromEntries(paths.map((name) => [name, "old"])));
        const all = store.objects();
        const keep = { KEEP_LAST: "3", KEEP_HOURLY: "0", KEEP_DAILY: "0", KEEP_WEEKLY: "0" };
        const failing = await Backup.make(cluster, store, keep);
        failing.pod.mountSecrets({ "root-password/password": "quite another one" });
        await failing.all();
        assert.deepEqual(store.objects(), all);

        const backup = await Backup.make(cluster, store, keep);
        assert.equal(await backup.all(), undefined, `${backup.verdict}\n${cluster.report()}`);
        const gone = old
            .slice(0, 7)
            .flatMap((stem) => [".db", ".json"].map((end) => `some/where/${folders[0]}/${stem}${end}`));
        const made = [".db", ".json"].map((end) => `some/where/${folders[0]}/${backup.name}${end}`);
        const expected = new Set([...all, ...made, `some/where/${folders[0]}/writer`]);
        assert.deepEqual(store.objects(), [...expected].filter((name) => !gone.includes(name)).sort());
    });

    it("says that a volume is full, keeps other files, and recovers once backup.keep allows it", async () => {
        const folder = path.join(cluster.folder, "backup");
        fs.mkdirSync(folder, { recursive: true });
        execFileSync("mount", ["-t", "tmpfs", "-o", "size=64k", "full", folder]);
        try {
            fs.writeFileSync(path.join(folder, "before"), "b".repeat(56 * 1024));
            const backup = await Backup.make(cluster);
            assert.equal(await backup.all(), "copy");
            assert.match(backup.verdict, /^full: the store \/backup is full.*backup.keep needs up to \d+ MB/);
            assert.equal(fs.statSync(path.join(folder, "before")).size, 56 * 1024);

            execFileSync("mount", ["-o", "remount,size=16m", folder]);
            const volume = { env: { DESTINATION: "/backup" }, secrets: {} };
            await Backup.take(cluster, volume);
            await Backup.take(cluster, volume);
            assert.throws(() => fs.appendFileSync(path.join(folder, "before"), Buffer.alloc(16 << 20)), /ENOSPC/);
            assert.equal(await Backup.check(cluster, volume), "");
            await Backup.take(cluster, volume, { KEEP_LAST: "1", KEEP_HOURLY: "0", KEEP_DAILY: "0", KEEP_WEEKLY: "0" });
        } finally {
            await Promise.all(cluster.jobs.map((pod) => pod.vanish()));
            execFileSync("umount", [folder]);
            fs.rmdirSync(folder);
        }
    });

    it("ends when its source hangs half way, and fails quickly with a reason when there is no quorum", async () => {
        for (let i = 0; i < 40; i++) {
            await cluster.etcdctl(cluster.pod(0), [
                "--command-timeout=30s",
                "put",
                `large-${i}`,
                randomBytes(60_000).toString("hex"),
            ]);
        }
        const frozen = await Backup.make(cluster, store);
        await frozen.begin("save");
        const source = await cluster.waitFor("the snapshot to begin", () => {
            const host = /saving from http:\/\/([^:]*)/.exec(frozen.pod.said)?.[1];
            return cluster.pods.find((pod) => pod.spec.hosts[0] === host);
        });
        source.signalEtcd("SIGSTOP");
        await frozen.ended("save");
        source.signalEtcd("SIGCONT");
        if (frozen.pod.exit!.code !== 0) {
            assert.match(frozen.verdict, /^save: cannot save a snapshot from /);
            assert.ok(!fs.existsSync(frozen.pod.path("work/save.json")));
        }
        await cluster.allReady();

        const [one, two] = [cluster.pod(1), cluster.pod(2)];
        await Promise.all([one.vanish(), two.vanish()]);
        const backup = await Backup.make(cluster, store, { QUORUM_SECONDS: "10" });
        await assertFails(backup, "save", /^no-source: .*Logging in requires a quorum.*No leader/);
        await Promise.all([one.create(), two.create()]);
        await cluster.allReady();
    });
});

/** Flips a bit in the middle of the file, where the data is. */
function flipOneByte(file: string): void {
    const content = fs.readFileSync(file);
    content[content.length >> 1]! ^= 1;
    fs.writeFileSync(file, content);
}
