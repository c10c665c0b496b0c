// Buckets as cloud accounts configure them, the check of the store during `pulumi up`, and the list of backups.
import assert from "node:assert/strict";
import { randomUUID } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { AwsBucket, REGIONS } from "../support/shell/aws-bucket";
import { Backup, BUCKET, Store, type Access } from "../support/shell/backup";
import { Cluster } from "../support/shell/cluster";
import { environment, imageWithKubectl } from "../support/shell/environment";
import { TestCa } from "../support/shell/tls";

const KEEP_ONE = { KEEP_LAST: "1", KEEP_HOURLY: "0", KEEP_DAILY: "0", KEEP_WEEKLY: "0" };
/** Makes rclone upload even a small file in parts. */
const MULTIPART = { RCLONE_CONFIG_STORE_UPLOAD_CUTOFF: "1k" };
const READ_AND_WRITE = ["s3:ListBucket", "s3:GetObject", "s3:PutObject"];

describe("the backup store", () => {
    let cluster: Cluster;
    let store: Store;

    const newDirectory = () => fs.mkdtempSync(path.join(environment().root, "store-"));
    const filesOf = ({ folder, name }: Backup) => [".db", ".json"].map((end) => `some/where/${folder}/${name}${end}`);
    const withWriter = (backup: Backup) => [...filesOf(backup), `some/where/${backup.folder}/writer`];

    /** Writes an expired backup and an abandoned upload, and returns the names of their files. */
    async function putOldFiles(): Promise<string[]> {
        const folder = `${cluster.set}/${await cluster.clusterId(cluster.pod(0))}`;
        const [expired, abandoned] = [1, 2].map((day) => `${folder}/2025010${day}T000000Z-1-${randomUUID()}`);
        const names = [`${expired}.db.gz.enc`, `${expired}.json`, `${abandoned}.db.gz`];
        await store.putAll(Object.fromEntries(names.map((name) => [name, "old"])));
        return names.map((name) => `some/where/${name}`);
    }

    async function assertRestores(access: Access | undefined, backup: Backup): Promise<void> {
        const { file, verdict, source } = await Backup.fetch(cluster, access, "latest");
        assert.ok(file, verdict);
        assert.equal(source!.name, backup.name);
    }

    const list = async (access?: Access): Promise<string[]> =>
        (await Backup.list(cluster, access)).map((each) => `${each.cluster}/${each.clusterId}/${each.name}`);

    before(async () => {
        cluster = await Cluster.ready({ replicas: 1 });
        await cluster.etcdctl(cluster.pod(0), ["put", "kept", "yes"]);
    });

    after(() => cluster.destroy());

    beforeEach(async () => {
        store = await Store.start(newDirectory());
    });

    afterEach(() => store.stop());

    for (const [how, env] of [
        ["in one request", {}],
        ["in parts", MULTIPART],
    ] as const) {
        it(`may encrypt with KMS by default, so that an ETag is no MD5, for an upload ${how}`, async () => {
            await store.stop();
            const ca = await TestCa.make();
            store = await Store.startWithTls(newDirectory(), ca);
            let parts = 0;
            store.rewrite = ({ url }, headers) => {
                // The server needs the ETag of a part back.
                if (url!.includes("partNumber=")) {
                    parts++;
                } else if (headers.etag) {
                    headers.etag = headers.etag.replace(/[0-9a-f]{32}/, (md5) => [...md5].reverse().join(""));
                    headers["x-amz-server-side-encryption"] = "aws:kms";
                }
            };
            // rclone trusts the ETags of AWS more than those of other providers.
            const access = {
                env: { ...store.env, ...env, RCLONE_CONFIG_STORE_PROVIDER: "AWS" },
                secrets: { ...store.secrets, "store/ca.crt": ca.pem },
            };
            await assertRestores(access, await Backup.take(cluster, access));
            assert.equal(parts > 0, env === MULTIPART);
        });
    }

    it("may be versioned: expired backups get delete markers and are no longer listed", async () => {
        const enabled = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
        await store.request("PUT", `/${BUCKET}?versioning=`, enabled);
        await assertKeepsVersions();
    });

    it("may have object lock with a default retention period", async () => {
        fs.rmdirSync(store.file("../.."));
        await store.request("PUT", `/${BUCKET}`, "", { "x-amz-bucket-object-lock-enabled": "true" });
        const rule = "<Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule>";
        const lock = `<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>${rule}</ObjectLockConfiguration>`;
        await store.request("PUT", `/${BUCKET}?object-lock=`, lock);
        // AWS refuses an upload without this header to such a bucket.
        const hasDigest = new Set<boolean>();
        store.intercept = ({ method, headers }) => void (method === "PUT" && hasDigest.add("content-md5" in headers));
        await assertKeepsVersions();
        assert.deepEqual([...hasDigest], [true]);
    });

    /** Takes two backups, of which the first expires but stays in the bucket as an old version. */
    async function assertKeepsVersions(): Promise<void> {
        assert.equal(await Backup.check(cluster, store), "");
        const expired = await Backup.take(cluster, store, MULTIPART);
        const backup = await Backup.take(cluster, store, KEEP_ONE);
        assert.match(backup.verdict, /^proven: /);
        const listed = await list(store);
        assert.deepEqual(listed, [`${backup.folder}/${backup.name}`]);
        const versions = await store.request("GET", `/${BUCKET}?versions=`);
        const keysOf = (tag: string) =>
            [...versions.matchAll(new RegExp(`<${tag}>.*?<Key>(.*?)</Key>`, "g"))]
                .map(([, key]) => key!)
                .filter((key) => !/\/(check\/|writer$)/.test(key));
        assert.deepEqual(keysOf("DeleteMarker"), filesOf(expired));
        assert.deepEqual(keysOf("Version"), [...filesOf(expired), ...filesOf(backup)]);
        await assertRestores(store, backup);
    }

    it("needs only the permissions to list, get, put and delete", async () => {
        await putOldFiles();
        const user = await store.userWith([...READ_AND_WRITE, "s3:DeleteObject"]);
        assert.equal(await Backup.check(cluster, user), "");
        const backup = await Backup.take(cluster, user, { ...KEEP_ONE, ...MULTIPART });
        assert.deepEqual(store.objects(), withWriter(backup));
        await assertRestores(user, backup);
        assert.equal((await list(user)).length, 1);
    });

    it("receives no request to delete when retention is left to the bucket", async () => {
        const old = await putOldFiles();
        store.backup = { retention: "bucket" };
        const user = await store.userWith(READ_AND_WRITE);
        const methods = new Set<string>();
        store.intercept = ({ method }) => void methods.add(method!);
        const POD_UID = randomUUID();
        assert.equal(await Backup.check(cluster, user, { POD_UID }), "");
        const backup = await Backup.take(cluster, user, KEEP_ONE);
        assert.match(backup.verdict, /^proven: /);
        assert.deepEqual([...methods].sort(), ["GET", "HEAD", "PUT"]);
        const checked = `some/where/${cluster.set}/check/${POD_UID}`;
        assert.deepEqual(store.objects(), [...old, ...withWriter(backup), checked].sort());
        await assertRestores(user, backup);
    });

    it("keeps a verified backup, and reports it, when expired backups cannot be deleted", async () => {
        await putOldFiles();
        const user = await store.userWith(READ_AND_WRITE);
        const backup = await Backup.take(cluster, user, KEEP_ONE);
        assert.match(
            backup.verdict,
            /^retention: .* is stored and verified, .*AccessDenied.*set backup.retention to bucket/,
        );
        await assertRestores(user, backup);
    });

    it("takes nothing from a copy of the cluster in another Kubernetes cluster, until the original's record is deleted", async () => {
        const original = await Backup.take(cluster, store);
        const elsewhere = { ...KEEP_ONE, API_CA: "/etc/resolv.conf", RESULTS_NAME: "" };
        const copy = await Backup.make(cluster, store, elsewhere);
        const failed = await copy.all();
        assert.deepEqual(store.objects(), withWriter(original));
        assert.equal(failed, "copy");
        assert.match(copy.verdict, /^shared: .* Set another prefix .* delete the file 'writer'/);
        await assertRestores(store, original);

        await store.request("DELETE", `/${BUCKET}/some/where/${original.folder}/writer`);
        await assertRestores(store, await Backup.take(cluster, store, elsewhere));
    });

    it("takes a backup although a lifecycle rule has moved the writer's record to a cold storage class", async () => {
        await Backup.take(cluster, store);
        store.refuse(403, "InvalidObjectState", ({ method, url }) => method === "GET" && url!.includes("/writer"));
        await assertRestores(store, await Backup.take(cluster, store));
    });

    describe("is checked", () => {
        /** Asserts that the check fails for that reason within the given time. */
        async function assertReports(access: Access, why: RegExp, seconds = 30): Promise<void> {
            const began = Date.now();
            const verdict = await Backup.check(cluster, access);
            assert.match(verdict, why);
            assert.ok(Date.now() - began < seconds * 1000, `${Date.now() - began} ms for: ${verdict}`);
        }

        it("without leaving a file", async () => {
            assert.equal(await Backup.check(cluster, store), "");
            assert.deepEqual(store.objects(), []);
        });

        it("for a missing Secret, a wrong key and a wrong bucket", async () => {
            const { env, secrets } = store;
            await assertReports({ env, secrets: {} }, /^store: the store's Secret does not exist .* no access-key-id/);
            const wrong = (entry: string) => ({ env, secrets: { ...secrets, [`store/${entry}`]: "wrong" } });
            await assertReports(wrong("access-key-id"), /^store: cannot write to .*InvalidAccessKeyId/);
            await assertReports(wrong("secret-access-key"), /^store: cannot write to .*SignatureDoesNotMatch/);
            store.settings = { bucket: "missing" };
            await assertReports(store, /^store: cannot write to store:missing\/some\/where\S*: .*NoSuchBucket/);
        });

        it("for an AWS bucket in another region, which the archiver could not write to", async () => {
            const aws = await AwsBucket.start();
            try {
                assert.equal(await Backup.check(cluster, aws.accessIn(REGIONS.right)), "");
                await assertReports(aws.accessIn(REGIONS.wrong), /^store: cannot write to .*s3\.region.*301/);
            } finally {
                aws.stop();
            }
        });

        it("with keys that an env file has put in quotes", async () => {
            const quoted = Object.entries(store.secrets).map(([entry, value]) => [entry, `"${value}"`]);
            assert.equal(await Backup.check(cluster, { env: store.env, secrets: Object.fromEntries(quoted) }), "");
        });

        it("for an endpoint that is unknown, refuses connections or never answers", async () => {
            store.intercept = () => true;
            await assertReports(store, /^store: cannot write to .*timeout.* Check the endpoint/, 45);
            await store.stop();
            await assertReports(store, /^store: cannot write to .*connection refused/);
            store.settings = { endpoint: "https://mistyped.example" };
            await assertReports(store, /^store: cannot write to .*mistyped.example.*no such host/);
        });

        it("for each missing permission", async () => {
            const all = [...READ_AND_WRITE, "s3:DeleteObject"];
            for (const [missing, why] of [
                ["s3:ListBucket", /^store: cannot list .*AccessDenied/],
                ["s3:GetObject", /^store: cannot read \S+ from .*403/],
                ["s3:PutObject", /^store: cannot write to .*PutObject.*AccessDenied/],
                ["s3:DeleteObject", /^store: cannot delete \S+ from .*AccessDenied.*set backup.retention to bucket$/],
            ] as const) {
                await assertReports(await store.userWith(all.filter((action) => action !== missing)), why);
            }
        });

        it("for an etcd that does not run in the Node.js image", async () => {
            const check = await Backup.make(cluster, store);
            check.pod.spec.image = imageWithKubectl(check.pod.spec.image);
            const etcd = path.join(check.pod.spec.image, "usr/local/bin/etcd");
            fs.rmSync(etcd);
            // A program whose dynamic linker is missing fails in the same way.
            fs.writeFileSync(etcd, "#!/lib/missing\n", { mode: 0o755 });
            assert.equal(await check.run("check"), 1);
            assert.match(check.verdict, /^image: the members' etcd does not run .* set backup.nodeImage/);
        });

        it("for a missing encryption key", async () => {
            store.backup = { encryptionKeySecret: "backup-key" };
            await assertReports(store, /^key: Secret backup-key does not exist/);
        });
    });

    describe("is listed", () => {
        it("with the manifest of each verified backup, of every cluster", async () => {
            assert.deepEqual(await list(store), []);
            const backup = await Backup.take(cluster, store, { COMPRESSION: "gzip" });
            const [other, unverified] = [1, 2].map((day) => `other/abc/2025010${day}T000000Z-1-${randomUUID()}`);
            await store.putAll({ [`${other}.db`]: "x", [`${other}.json`]: '{"size":1}\n', [`${unverified}.db`]: "x" });
            const manifest = fs.readFileSync(store.file(backup.folder, `${backup.name}.json`), "utf8").trim();
            assert.deepEqual(
                (await Backup.list(cluster, store)).map((each) => [each.cluster, each.name, each.manifest]),
                [
                    ["other", path.basename(other!), { size: 1 }],
                    [cluster.set, backup.name, JSON.parse(manifest)],
                ],
            );
        });

        it("and restored when it is a volume, of which other directories may be unreadable", async () => {
            fs.mkdirSync(path.join(cluster.folder, "backup"), { recursive: true });
            fs.mkdirSync(path.join(cluster.folder, "backup/lost+found"), { mode: 0 });
            // Pods then lose root's right to read it.
            fs.writeFileSync(path.join(cluster.folder, "file-modes"), "");
            assert.deepEqual(await list(), []);
            const backup = await Backup.make(cluster);
            assert.equal(await backup.all(["check", "save", "copy", "verify", "publish"]), undefined, backup.verdict);
            const listed = await list();
            assert.deepEqual(listed, [`${backup.folder}/${backup.name}`]);
            await assertRestores(undefined, backup);
        });
    });
});
