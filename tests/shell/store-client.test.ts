// backup/lib/store.sh: the credentials that rclone receives, and when an upload counts as complete.
import assert from "assert";

import { SAVED, STEM, step } from "../support/shell/backup-step";

describe("the store's credentials", () => {
    /** The credentials in rclone's environment, or the step's failure message. */
    function given(type: string, secret: Record<string, string>) {
        const shell = step("backup/copy");
        Object.entries(secret).forEach(([key, value]) => shell.has(`secrets/store/${key}`, value));
        const { status, out } = shell.run(`RCLONE_CONFIG_STORE_TYPE=${type}; store_open; env`);
        const keys = out.filter((line) => /^RCLONE_(CONFIG|CA)_/.test(line));
        return status === 0 ? keys.map((line) => line.replace(shell.folder, "")).sort() : shell.file("verdict");
    }
    const s3 = { "access-key-id": "id", "secret-access-key": "key" };
    const both = ["RCLONE_CONFIG_STORE_ACCESS_KEY_ID=id", "RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY=key"];

    it("are absent without a Secret", () => {
        assert.deepEqual(given("s3", {}), []);
    });

    it("are two keys for S3, plus a token and a CA if the Secret has them", () => {
        assert.deepEqual(given("s3", s3), both);
        assert.deepEqual(given("s3", { ...s3, "session-token": "token", "ca.crt": "ca" }), [
            "RCLONE_CA_CERT=/secrets/store/ca.crt",
            ...both,
            "RCLONE_CONFIG_STORE_SESSION_TOKEN=token",
        ]);
    });

    it("are the account key for Azure, unless there is a SAS URL, which may use plain HTTP", () => {
        const url = "http://azurite/backups?sig=x";
        assert.deepEqual(given("azureblob", { "account-key": "key" }), ["RCLONE_CONFIG_STORE_KEY=key"]);
        assert.deepEqual(given("azureblob", { "account-key": "key", "sas-url": url }), [
            `RCLONE_CONFIG_STORE_SAS_URL=${url}`,
        ]);
    });

    it("are named in the error when they are missing", () => {
        const has = "store: the store's Secret has";
        assert.equal(given("s3", { "secret-access-key": "key" }), `${has} no access-key-id`);
        assert.equal(given("s3", { "access-key-id": "id" }), `${has} no secret-access-key`);
        assert.equal(given("azureblob", s3), `${has} neither sas-url nor account-key`);
    });
});

describe("an upload", () => {
    const sends = (destination: string, { client = 0, disk = 0 } = {}) =>
        step("backup/copy", SAVED).with({ DESTINATION: destination }).run(`
            timeout() { echo denied >&2; return ${client}; }
            fsync() { echo "fsync $*"; return ${disk}; }
            if store_put "$SNAPSHOT" ${STEM}.db; then echo sent; else echo "$STORE_ERROR"; fi`).out;

    it("to a bucket is complete when rclone succeeds", () => {
        assert.deepEqual(sends("store:bucket"), ["sent"]);
        assert.deepEqual(sends("store:bucket", { client: 1 }), ["denied"]);
    });

    it("to a volume is complete only after it is synced to disk", () => {
        const flushed = `fsync /backup/set/a1/${STEM}.db`;
        assert.deepEqual(sends("/backup"), [flushed, "sent"]);
        assert.deepEqual(sends("/backup", { disk: 1 }), [flushed, "the file could not be synced to disk"]);
    });

    it("is reported as timed out, however rclone was stopped", () => {
        for (const client of [124, 137, 143]) {
            assert.deepEqual(sends("store:bucket", { client }), ["rclone timed out after 1200 s"]);
        }
    });
});
