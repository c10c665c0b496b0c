// Which keys the store's client gets from the Secret, and when a file counts as sent: backup/lib/store.sh.
import assert from "assert";

import { SAVED, STEM, step } from "../support/shell/backup-step";

describe("the keys of the store", () => {
    /** What the client finds of them in its environment, or why the step fails. */
    function given(type: string, secret: Record<string, string>) {
        const shell = step("backup/copy");
        Object.entries(secret).forEach(([key, value]) => shell.has(`secrets/store/${key}`, value));
        const { status, out } = shell.run(`RCLONE_CONFIG_STORE_TYPE=${type}; store_open; env`);
        const keys = out.filter((line) => /^RCLONE_(CONFIG|CA)_/.test(line));
        return status === 0 ? keys.map((line) => line.replace(shell.folder, "")).sort() : shell.file("verdict");
    }
    const s3 = { "access-key-id": "id", "secret-access-key": "key" };
    const both = ["RCLONE_CONFIG_STORE_ACCESS_KEY_ID=id", "RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY=key"];

    it("are none without a Secret", () => {
        assert.deepEqual(given("s3", {}), []);
    });

    it("are two for S3, with a token and a CA only where the Secret has them", () => {
        assert.deepEqual(given("s3", s3), both);
        assert.deepEqual(given("s3", { ...s3, "session-token": "token", "ca.crt": "ca" }), [
            "RCLONE_CA_CERT=/secrets/store/ca.crt",
            ...both,
            "RCLONE_CONFIG_STORE_SESSION_TOKEN=token",
        ]);
    });

    it("are the account's for Azure, unless there is a URL, which may be one without TLS", () => {
        const url = "http://azurite/backups?sig=x";
        assert.deepEqual(given("azureblob", { "account-key": "key" }), ["RCLONE_CONFIG_STORE_KEY=key"]);
        assert.deepEqual(given("azureblob", { "account-key": "key", "sas-url": url }), [
            `RCLONE_CONFIG_STORE_SAS_URL=${url}`,
        ]);
    });

    it("are named when they are missing", () => {
        const has = "store: the Secret of the store has";
        assert.equal(given("s3", { "secret-access-key": "key" }), `${has} no access-key-id`);
        assert.equal(given("s3", { "access-key-id": "id" }), `${has} no secret-access-key`);
        assert.equal(given("azureblob", s3), `${has} neither sas-url nor account-key`);
    });
});

describe("a file that is sent to the store", () => {
    const sends = (destination: string, { client = 0, disk = 0 } = {}) =>
        step("backup/copy", SAVED).with({ DESTINATION: destination }).run(`
            timeout() { echo denied >&2; return ${client}; }
            fsync() { echo "fsync $*"; return ${disk}; }
            if store_put "$SNAPSHOT" ${STEM}.db; then echo sent; else echo "$STORE_ERROR"; fi`).out;

    it("is in a bucket when the client says so", () => {
        assert.deepEqual(sends("store:bucket"), ["sent"]);
        assert.deepEqual(sends("store:bucket", { client: 1 }), ["denied"]);
    });

    it("is on a volume only when it is on its disk", () => {
        const flushed = `fsync /backup/set/a1/${STEM}.db`;
        assert.deepEqual(sends("/backup"), [flushed, "sent"]);
        assert.deepEqual(sends("/backup", { disk: 1 }), [flushed, "the volume did not take it to its disk"]);
    });

    it("is said to have taken too long, however the client was ended", () => {
        for (const client of [124, 137, 143]) {
            assert.deepEqual(sends("store:bucket", { client }), ["it was not done within 1200 s"]);
        }
    });
});
