// Compressed and encrypted backups, and a restore that has only the bucket and the key.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "child_process";
import { createHash, randomBytes } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { CHECKOUT } from "../../tools/support/paths";
import { Backup, STEPS, Store, type Access } from "../support/shell/backup";
import { setRollbackAlarm } from "../support/shell/client";
import { Cluster } from "../support/shell/cluster";
import { environment, imageWith } from "../support/shell/environment";

const KEY = randomBytes(32).toString("base64");
const OTHER_KEY = randomBytes(32).toString("base64");
const VALUE = "a value that must not be readable in the store";

const sha256 = (content: string | Buffer) => createHash("sha256").update(content).digest("hex");
const fingerprint = (key: string) => sha256(key).slice(0, 16);

describe("a compressed and encrypted backup", () => {
    let cluster: Cluster;
    let store: Store;
    /** Taken while alarm NOSPACE was active, as the safety backup of a rollback is. */
    let backup: Backup;
    let stored: string;

    /** Access to the store with these entries in the Secret of the encryption key. */
    function withKeys(keys: Record<string, string>): Access {
        const files = Object.entries(keys).map(([name, key]) => [`backup-key/${name}`, key] as const);
        return { env: store.env, secrets: { ...store.secrets, ...Object.fromEntries(files) } };
    }

    before(async () => {
        [KEY, OTHER_KEY].forEach((key) => environment().leaks.forbid(key));
        cluster = await Cluster.ready({ replicas: 1 });
        store = await Store.start(path.join(environment().root, "store-encryption"));
        store.backup = { compression: "gzip", encryptionKeySecret: "backup-key" };
        await cluster.etcdctl(cluster.pod(0), ["put", "kept", VALUE]);
        await setRollbackAlarm(cluster.pod(0).clientUrl, cluster.password, "ACTIVATE");
        // `kubectl create secret --from-file` keeps the file's line break.
        backup = await Backup.take(cluster, withKeys({ key: `${KEY}\n` }), { STACK: "production" });
        await setRollbackAlarm(cluster.pod(0).clientUrl, cluster.password, "DEACTIVATE");
        stored = path.join(backup.folder, `${backup.name}.db.gz.enc`);
    });

    after(async () => {
        await store.stop();
        await cluster.destroy();
    });

    it("is stored without plain text, beside a readable manifest", () => {
        const manifestName = path.join(backup.folder, `${backup.name}.json`);
        assert.deepEqual(
            store.objects(),
            [stored, manifestName, `${backup.folder}/writer`].map((name) => `some/where/${name}`),
        );
        const bytes = fs.readFileSync(store.file(stored));
        const snapshot = fs.readFileSync(backup.pod.path("work/snapshot.db"));
        assert.ok(snapshot.includes(VALUE));
        assert.ok(!bytes.includes(VALUE));
        assert.equal(bytes.toString("latin1", 0, 8), "RCLONE\0\0");
        assert.ok(bytes.length < snapshot.length / 2, `${bytes.length} of ${snapshot.length} bytes`);
        const manifest = JSON.parse(fs.readFileSync(store.file(manifestName), "utf8")) as object;
        assert.deepEqual(manifest, {
            ...manifest,
            file: path.basename(stored),
            sha256: sha256(snapshot),
            size: snapshot.length,
            storedSize: bytes.length,
            keyFingerprint: fingerprint(KEY),
            namespace: cluster.namespace,
            stack: "production",
        });
    });

    it("is restored into a new cluster with that cluster's root password, and without its alarm", async () => {
        const password = `another "root" password's \\ $end`;
        await Cluster.with({ replicas: 1, password }, async (fresh) => {
            await fresh.ask("0 word backup-word.db");
            await fresh.createPods();
            const { file, verdict, restore } = await Backup.fetch(fresh, withKeys({ key: KEY }), "latest");
            assert.ok(file, verdict);
            await restore.prepareAndPlace("0 word backup-word.db");
            const pod = fresh.pod(0);
            await fresh.allReady();
            assert.equal(await fresh.etcdctl(pod, ["get", "", "--prefix"]), `kept\n${VALUE}`);
            assert.equal(await fresh.etcdctl(pod, ["alarm", "list"]), "");
            assert.equal(await fresh.etcdctl(pod, ["put", "new", "yes"]), "OK");
            await assert.rejects(fresh.etcdctl(pod, ["get", "kept"], cluster.password), /authentication failed/);
        });
    });

    it("is opened with a previous key, under any name", async () => {
        const { file, verdict } = await Backup.fetch(
            cluster,
            withKeys({ key: OTHER_KEY, "until-2026": KEY }),
            "latest",
        );
        assert.ok(file, verdict);
        assert.equal(sha256(fs.readFileSync(file)), backup.saved.sha256);
    });

    it("names the key that it needs when that key is missing", async () => {
        const verdictWith = async (access: Access) => (await Backup.fetch(cluster, access, "latest")).verdict;
        const needs = `key: the backup is encrypted with the key of fingerprint ${fingerprint(KEY)}`;
        const add = "Add that key to the Secret under any name";
        assert.equal(
            await verdictWith(withKeys({ key: OTHER_KEY })),
            `${needs}, but Secret backup-key has key (${fingerprint(OTHER_KEY)}). ${add}`,
        );
        assert.equal(await verdictWith(withKeys({})), `${needs}, but Secret backup-key has no entries. ${add}`);
        assert.match(
            await verdictWith({ env: { ...store.env, ENCRYPTED_WITH: "" }, secrets: store.secrets }),
            new RegExp(`^${needs}. Put that key into a Secret and set backup.encryptionKeySecret`),
        );
    });

    it("is not uploaded without a key, or with a short one", async () => {
        const before = store.objects();
        const failing = await Backup.make(cluster, withKeys({}));
        assert.equal(await failing.all(), "copy");
        assert.match(failing.verdict, /^key: Secret backup-key does not exist in namespace .* no entry named key/);
        failing.pod.mountSecrets({ "backup-key/key": "k".repeat(31) });
        assert.equal(await failing.run("copy"), 1);
        assert.match(failing.verdict, /^key: the key in Secret backup-key must be ASCII text of at least 32/);
        assert.deepEqual(store.objects(), before);
    });

    it("is refused when a stored byte has flipped", async () => {
        const whole = fs.readFileSync(store.file(stored));
        const damaged = Buffer.from(whole);
        damaged[damaged.length >> 1]! ^= 1;
        await store.put(stored, damaged);
        try {
            const { file, verdict } = await Backup.fetch(cluster, withKeys({ key: KEY }), "latest");
            assert.equal(file, undefined);
            assert.match(
                verdict,
                /^choice: .* cannot be restored: \S+\.db\.gz\.enc is damaged: it cannot be decrypted \(.*authenticate/,
            );
        } finally {
            await store.put(stored, whole);
        }
    });

    it("is opened with only rclone and gunzip", () => {
        const cwd = fs.mkdtempSync(path.join(environment().root, "manual-"));
        fs.copyFileSync(store.file(stored), path.join(cwd, "backup.db.gz.enc"));
        // openssl wraps a long key.
        fs.writeFileSync(path.join(cwd, "backup.key"), `${KEY.slice(0, 20)}\n${KEY.slice(20)}\n`);
        const commands = `
            export RCLONE_CRYPT_PASSWORD="$(tr -d '\\r\\n' <backup.key | rclone obscure -)"
            rclone copyto --crypt-remote . --crypt-filename-encryption off --crypt-suffix .enc :crypt:backup.db.gz snapshot.db.gz
            gunzip snapshot.db.gz`;
        const env = { PATH: process.env.PATH, RCLONE_CONFIG: "" };
        execFileSync("sh", ["-ec", commands], { cwd, env, stdio: "pipe" });
        assert.equal(sha256(fs.readFileSync(path.join(cwd, "snapshot.db"))), backup.saved.sha256);
    });

    for (const [extension, env] of [
        [".db.gz", { ENCRYPTED_WITH: "" }],
        [".db.enc", { COMPRESSION: "none" }],
    ] as const) {
        it(`is restored when it was stored as ${extension}, whatever the current settings`, async () => {
            const { name, folder } = await Backup.take(cluster, withKeys({ key: KEY }), env);
            assert.ok(!fs.readFileSync(store.file(folder, name + extension)).includes(VALUE));
            const { file, verdict } = await Backup.fetch(cluster, withKeys({ key: KEY }), name);
            assert.ok(file, verdict);
            assert.ok(fs.readFileSync(file).includes(VALUE));
        });
    }

    it("is read back with a previous key before a full bucket is freed", async () => {
        const { name, folder } = await Backup.take(cluster, withKeys({ key: KEY }));
        const files = () => fs.readdirSync(store.file(folder)).filter((file) => file !== "writer");
        store.refuse(403, "QuotaExceeded", ({ method }) => method === "PUT" && files().length > 3);
        const keep = { KEEP_LAST: "1", KEEP_HOURLY: "0", KEEP_DAILY: "0", KEEP_WEEKLY: "0" };
        const next = await Backup.make(cluster, withKeys({ key: OTHER_KEY, old: KEY }), keep);
        assert.equal(
            await next.all(["save", "copy"]).finally(() => (store.intercept = () => {})),
            undefined,
            next.verdict,
        );
        assert.deepEqual(files(), [`${name}.db.gz.enc`, `${name}.json`, `${next.name}.db.gz.enc`]);
    });

    it("can share its store with a backup of format 2, which is restored unchanged", async function () {
        const image = imageOfFormat2() ?? this.skip();
        const old = await Backup.make(cluster, store);
        old.pod.spec.image = image;
        assert.equal(await old.all(), undefined, `${old.verdict}\n${old.pod.said}`);
        const name = `${old.fact("taken").replaceAll(/[-:]/g, "")}-${old.fact("revision")}-${old.fact("pod")}`;
        const manifest = fs.readFileSync(store.file(backup.folder, `${name}.json`), "utf8");
        assert.doesNotMatch(manifest, /storedSize|namespace/);

        const { file, verdict, source, restore } = await Backup.fetch(cluster, withKeys({ key: KEY }), "latest");
        assert.ok(file, verdict);
        assert.match(source!.description, new RegExp(`^backup:${name}, revision \\d+ at .* \\(ID \\w+\\)$`));
        assert.equal(sha256(fs.readFileSync(file)), sha256(fs.readFileSync(store.file(backup.folder, `${name}.db`))));
        await restore.prepareAndPlace("0 word backup-word.db");
    });
});

/** An image with the scripts that wrote format 2, or undefined if the checkout lacks the Git history. */
function imageOfFormat2(): string | undefined {
    const archive = spawnSync("git", ["archive", "842e0cb:components/etcd-cluster/scripts"], { cwd: CHECKOUT });
    if (archive.status !== 0) {
        return undefined;
    }
    const folder = fs.mkdtempSync(path.join(environment().root, "format-2-"));
    execFileSync("tar", ["-x", "-C", folder], { input: archive.stdout });
    fs.mkdirSync(path.join(folder, "backup"));
    for (const step of STEPS) {
        fs.renameSync(path.join(folder, `backup-${step}.sh`), path.join(folder, `backup/${step}.sh`));
    }
    return imageWith(folder);
}
