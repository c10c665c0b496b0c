// The settings of backups and rollbacks: their defaults, their messages, and what the scripts receive.
import assert from "node:assert/strict";

import * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../../../components";
import { backupLocation } from "../../../components/etcd-cluster/resources/backup";
import { storeEnvironment } from "../../../components/etcd-cluster/resources/backup/store";
import { storeSource } from "../../../components/etcd-cluster/settings/formats/recovery-points";
import { problemsOf } from "../../../components/etcd-cluster/settings/validation/validate";
import { formatProblems } from "../../../components/etcd-cluster/settings/values/problem";
import { clusterArgs } from "../../../stacks/config";
import { BACKUP_NAME, ROLLBACK } from "../../support/unit/configurations";
import { optionsOf } from "../../support/unit/options";
import { validated } from "../../support/unit/validation";

const S3 = { bucket: "bucket", region: "eu-west-1" };
const KEYS = { s3: { ...S3, secret: "keys" } };
const withBackup = (backup: object): EtcdClusterArgs => ({ backup: { schedule: "@daily", ...backup } });

/** One line per problem, as the user reads it. */
const messages = (args: EtcdClusterArgs) =>
    formatProblems(problemsOf(args))
        .split("\n")
        .slice(1, -1)
        .map((line) => line.trim());

function variables(backup: object): Record<string, unknown> {
    const env = storeEnvironment(validated(withBackup(backup)).backup!);
    return Object.fromEntries(env.map(({ name, value }) => [name, value]));
}

describe("the backup settings", () => {
    it("default to gzip, retention by the Job and a required check, without encryption or a proxy", () => {
        assert.deepEqual(variables({ volume: "a" }), { DESTINATION: "/backup", COMPRESSION: "gzip", RETENTION: "job" });
        assert.equal(optionsOf(withBackup(KEYS)).backup!.check, "require");
    });

    it("reach the scripts", () => {
        const given = { compression: "none", retention: "bucket", proxy: "http://p:3128", encryptionKeySecret: "k" };
        assert.deepEqual(variables({ ...KEYS, ...given }), {
            ...variables(KEYS),
            ...{ COMPRESSION: "none", RETENTION: "bucket", STORE_PROXY: "http://p:3128", ENCRYPTED_WITH: "k" },
        });
    });

    it("allow a cloud identity only without a Secret or with a ServiceAccount setting", () => {
        const identity = (backup: object) => [variables(backup).STORE_IDENTITY, variables(backup).AWS_REGION];
        assert.deepEqual(identity(KEYS), [undefined, undefined]);
        assert.deepEqual(identity({ s3: S3 }), ["yes", "eu-west-1"]);
        assert.deepEqual(identity({ ...KEYS, serviceAccountName: "mine" }), ["yes", "eu-west-1"]);
        assert.deepEqual(identity({ ...KEYS, serviceAccountAnnotations: { a: "b" } }), ["yes", "eu-west-1"]);
        assert.deepEqual(identity({ azure: { container: "abc", account: "acme" } }), ["yes", undefined]);
    });

    it("configure Google Cloud Storage, with one slash after its endpoint", () => {
        const gcs = { bucket: "my_bucket", prefix: "a/b", secret: "keys" };
        assert.deepEqual(variables({ gcs }), {
            DESTINATION: "store:my_bucket/a/b",
            RCLONE_CONFIG_STORE_TYPE: "gcs",
            RCLONE_CONFIG_STORE_NO_CHECK_BUCKET: "true",
            RCLONE_CONFIG_STORE_BUCKET_POLICY_ONLY: "true",
            COMPRESSION: "gzip",
            RETENTION: "job",
        });
        for (const endpoint of ["https://a/storage/v1", "https://a/storage/v1/"]) {
            assert.equal(
                variables({ gcs: { ...gcs, endpoint } }).RCLONE_CONFIG_STORE_ENDPOINT,
                "https://a/storage/v1/",
            );
        }
        assert.equal(backupLocation(optionsOf(withBackup({ gcs }))), "gs://my_bucket/a/b/infra-etcd-cluster");
    });

    it("accept the numbers and booleans that pulumi config set --path stores", () => {
        const annotations = {
            "eks.amazonaws.com/role-arn": "arn:aws:iam::123456789012:role/etcd",
            "eks.amazonaws.com/sts-regional-endpoints": true,
            "eks.amazonaws.com/token-expiration": 3600,
        };
        const stored = { gcs: { bucket: 123456 }, ephemeralStorage: 0, serviceAccountAnnotations: annotations };
        pulumi.runtime.setAllConfig({ "etcd:backup": JSON.stringify({ schedule: "@daily", ...stored }) });
        try {
            const backup = validated(clusterArgs(new pulumi.Config("etcd"))).backup!;
            assert.deepEqual([backup.gcs, backup.ephemeralStorage], [{ bucket: "123456" }, "0"]);
            assert.deepEqual(
                Object.entries(backup.serviceAccountAnnotations!),
                Object.entries(annotations).map(([name, value]) => [name, String(value)]),
            );
        } finally {
            pulumi.runtime.setAllConfig({});
        }
    });

    const REFUSED: [object, RegExp][] = [
        [{ compression: "zstd" }, /^backup.compression is "zstd"; allowed: gzip, none$/],
        [{ retention: "never" }, /^backup.retention is "never"; allowed: job, bucket$/],
        [{ check: "try" }, /^backup.check is "try"; allowed: require, off$/],
        [{ ephemeralStorage: "5" }, /^backup.ephemeralStorage is "5"; allowed: a size such as 5Gi, or 0/],
        [{ serviceAccountName: "A" }, /^backup.serviceAccountName is "A"; allowed: the name of a ServiceAccount/],
        [
            { serviceAccountAnnotations: { a: { b: "c" } } },
            /^backup.serviceAccountAnnotations.a is .* must be a string/,
        ],
        [
            { serviceAccountName: "a", serviceAccountAnnotations: { a: "b" } },
            /^backup.serviceAccountAnnotations is .* Annotate it yourself, or unset serviceAccountName\.$/,
        ],
        [{ retention: "bucket", keep: { last: 1 } }, /^backup.keep is .* no effect with backup.retention bucket/],
        [{ s3: undefined, volume: "a", retention: "bucket" }, /^backup.retention is "bucket"\. Nothing would delete/],
        [{ s3: undefined, gcs: {} }, /^backup.gcs.bucket is not set; allowed: the name of an existing bucket/],
        [{ gcs: { bucket: "abc" } }, /^backup is \["s3","gcs"\]; allowed: exactly one destination/],
    ];
    for (const [backup, expected] of REFUSED) {
        it(`refuse ${JSON.stringify(backup)} with one message`, () => {
            const found = messages(withBackup({ ...KEYS, ...backup }));
            assert.equal(found.length, 1, found.join("\n"));
            assert.match(found[0]!, expected);
        });
    }

    it("refuse the program's own backup account as serviceAccountName, whatever the cluster's name is", () => {
        const own = withBackup({ ...KEYS, serviceAccountName: "db-backup" });
        assert.deepEqual(messages({ ...own, name: "db" }), [
            'backup.serviceAccountName is "db-backup". The program creates that ServiceAccount. Unset this and use backup.serviceAccountAnnotations, or choose another name.',
        ]);
        assert.deepEqual(problemsOf(own), []);
        assert.equal(problemsOf(withBackup({ ...KEYS, serviceAccountName: "infra-etcd-cluster-backup" })).length, 1);
    });

    it("never show a password or a key that was put in the wrong place", () => {
        const misplaced: [string, object][] = [
            ["proxy", { ...KEYS, proxy: "http://me:TopSecret@proxy:3128" }],
            ["proxy", { ...KEYS, proxy: "proxy:3128:me:TopSecret" }],
            ["proxy", { ...KEYS, proxy: { url: "http://me:TopSecret@proxy:3128" } }],
            ["encryptionKeySecret", { ...KEYS, encryptionKeySecret: "TopSecret+/=" }],
            ["encryptionKey", { ...KEYS, encryptionKey: "TopSecret" }],
            ["s3.secret", { s3: { ...S3, secret: "TopSecret/K7MDENG" } }],
            ["s3.endpoint", { s3: { ...S3, endpoint: "https://me:TopSecret@s3" } }],
            ["azure.endpoint", { azure: { container: "abc", account: "acme", endpoint: "https://a/b?sig=TopSecret" } }],
            ["gcs.secret", { gcs: { bucket: "abc", secret: { private_key: "TopSecret" } } }],
            ["gcs.credentials", { gcs: { bucket: "abc", credentials: "TopSecret" } }],
        ];
        for (const [key, backup] of misplaced) {
            const text = messages(withBackup(backup)).join("\n");
            assert.ok(text.startsWith(`backup.${key} is "(not shown)"`), text);
            assert.doesNotMatch(text, /TopSecret/);
        }
        assert.match(messages(withBackup(misplaced[0]![1]))[0]!, /into the store's Secret, as proxy-url$/);
    });
});

describe("the restore settings", () => {
    const rollback = { ...withBackup(KEYS), ...ROLLBACK };

    it("select a backup by the name of any of its files", () => {
        for (const extension of ["", ".json", ".db", ".db.gz", ".db.enc", ".db.gz.enc"]) {
            assert.equal(storeSource(`backup:${BACKUP_NAME}${extension}`), `backup:${BACKUP_NAME}`);
        }
        assert.equal(storeSource(`backup:${BACKUP_NAME}.enc.gz`), undefined);
    });

    it("select a backup by every spelling of a time that selects a point, and by no day that does not exist", () => {
        for (const time of [
            "2027-01-05 23:00:00Z",
            "2027-01-05t23:00z",
            "2027-01-06T00:00:00+0100",
            "2027-01-06T00:00+01:00",
        ]) {
            assert.equal(storeSource(`backup:${time}`), "backup:2027-01-05T23:00:00.000Z", time);
        }
        assert.equal(storeSource("backup:2027-02-30T00:00Z"), undefined);
    });

    it("accept confirmRollback only as a backup's name and a cluster ID", () => {
        assert.deepEqual(messages(rollback), []);
        assert.match(
            messages({ ...rollback, confirmRollback: "yes" }).join("\n"),
            /^confirmRollback is "yes"; allowed: SOURCE@CLUSTER-ID, as pulumi up prints it[^\n]*$/,
        );
    });

    it("accept confirmRollback only beside recoverSnapshot, which may name a file", () => {
        const file = { recoverSnapshot: "snapshot.db", confirmRollback: "file-0123456789abcdef@a1" };
        assert.deepEqual(messages({ ...rollback, ...file }), []);
        assert.match(
            messages({ ...rollback, recoverSnapshot: undefined }).join("\n"),
            /^confirmRollback is [^\n]* or run pulumi config rm confirmRollback\.$/,
        );
    });

    it("accept a backup from recoverStore alone, and report every problem of that store under its own key", () => {
        assert.deepEqual(messages({ recoverSnapshot: "backup:latest", recoverStore: { volume: "theirs" } }), []);
        const recoverStore = { name: "Not a name", s3: { bucket: "theirs" }, schedule: "@daily" };
        assert.deepEqual(
            messages({ recoverStore } as never).map((message) => message.split(" ")[0]),
            ["recoverStore.schedule", "recoverStore.name", "recoverStore.s3.region"],
        );
    });
});
