// backup/lib/store.sh: the credentials that rclone receives, and when an upload counts as complete.
import assert from "node:assert/strict";

import { SAVED, STEM, step } from "../support/shell/backup-step";

describe("the store's credentials", () => {
    /** The credentials in rclone's environment, or the step's failure message. */
    function given(type: string, secret: Record<string, string>, env: Record<string, string> = {}) {
        const shell = step("backup/copy").with(env);
        Object.entries(secret).forEach(([key, value]) => shell.has(`secrets/store/${key}`, value));
        const { status, out } = shell.run(`RCLONE_CONFIG_STORE_TYPE=${type}; store_open; env`);
        const keys = out.filter((line) => /^RCLONE_(CONFIG|CA)_/.test(line));
        return status === 0 ? keys.map((line) => line.replace(shell.folder, "")).sort() : shell.file("verdict");
    }
    const IDENTITY = { STORE_IDENTITY: "yes" };
    const s3 = { "access-key-id": "id", "secret-access-key": "key" };
    const both = ["RCLONE_CONFIG_STORE_ACCESS_KEY_ID=id", "RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY=key"];

    it("are absent for a volume", () => {
        assert.deepEqual(given("", {}), []);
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
        const lacks = "store: the store's Secret does not exist in namespace default, or it has no";
        assert.equal(given("s3", {}), `${lacks} access-key-id or AWS_ACCESS_KEY_ID`);
        assert.equal(given("s3", { "secret-access-key": "key" }), `${lacks} access-key-id or AWS_ACCESS_KEY_ID`);
        assert.equal(given("azureblob", s3), `${lacks} sas-url or account-key`);
        assert.equal(given("gcs", s3), `${lacks} service-account.json`);
        assert.equal(
            given("s3", { "access-key-id": "id" }, IDENTITY),
            "store: the store's Secret has no secret-access-key or AWS_SECRET_ACCESS_KEY",
        );
    });

    it("may have the names of the AWS variables, which come second", () => {
        const aws = { AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: "key\r", AWS_SESSION_TOKEN: "token" };
        assert.deepEqual(given("s3", aws), [...both, "RCLONE_CONFIG_STORE_SESSION_TOKEN=token"]);
        assert.deepEqual(given("s3", { ...s3, AWS_ACCESS_KEY_ID: "other", AWS_SECRET_ACCESS_KEY: "other" }), both);
    });

    it("lose the quotes that kubectl keeps from an env file", () => {
        const url = "https://account/backups?sig=x";
        assert.deepEqual(given("s3", { AWS_ACCESS_KEY_ID: '"id"', AWS_SECRET_ACCESS_KEY: "'key'\r" }), both);
        assert.deepEqual(given("azureblob", { "account-key": '"key"' }), ["RCLONE_CONFIG_STORE_KEY=key"]);
        assert.deepEqual(given("azureblob", { "sas-url": `"${url}"` }), [`RCLONE_CONFIG_STORE_SAS_URL=${url}`]);
    });

    it("keep a quote that has no partner", () => {
        assert.deepEqual(given("azureblob", { "account-key": `"k"ey'` }), [`RCLONE_CONFIG_STORE_KEY="k"ey'`]);
    });

    it("are the path of a service account's key for Google Cloud Storage", () => {
        assert.deepEqual(given("gcs", { "service-account.json": "{}" }), [
            "RCLONE_CONFIG_STORE_SERVICE_ACCOUNT_FILE=/secrets/store/service-account.json",
        ]);
    });

    it("come from the ServiceAccount's identity if that is allowed and the Secret has no keys", () => {
        for (const type of ["s3", "azureblob", "gcs"]) {
            assert.deepEqual(given(type, {}, IDENTITY), ["RCLONE_CONFIG_STORE_ENV_AUTH=true"], type);
        }
        assert.deepEqual(given("s3", s3, IDENTITY), both);
        assert.deepEqual(given("azureblob", { "account-key": "key" }, IDENTITY), ["RCLONE_CONFIG_STORE_KEY=key"]);
    });
});

describe("rclone's environment", () => {
    const variables = (pattern: RegExp, shell = step("backup/copy")) =>
        shell
            .run("store_open; env")
            .out.filter((line) => pattern.test(line))
            .sort();
    const PROXY = /^HTTPS?_PROXY=/;
    const proxied = () => step("backup/copy").with({ STORE_PROXY: "http://setting", KUBERNETES_SERVICE_HOST: "api" });

    it("has no proxy by default", () => {
        assert.deepEqual(variables(PROXY), []);
    });

    it("keeps the platform's proxy and its exceptions, although everything else bypasses that proxy", () => {
        const injected = () => step("backup/copy").with({ HTTPS_PROXY: "http://platform", no_proxy: ".svc" });
        assert.deepEqual(injected().run('echo "$NO_PROXY"').out, ["*"]);
        assert.match(
            variables(/^(HTTPS|NO)_PROXY=/, injected()).join(" "),
            /^HTTPS_PROXY=http:..platform NO_PROXY=[^*]*,\.svc$/,
        );
    });

    it("has the proxy, which requests for the API server and for credentials bypass", () => {
        assert.deepEqual(variables(/^(HTTPS?|NO)_PROXY=/, proxied()), [
            "HTTPS_PROXY=http://setting",
            "HTTP_PROXY=http://setting",
            "NO_PROXY=api,169.254.0.0/16,fd00:ec2::/32,metadata.google.internal",
        ]);
    });

    it("prefers the proxy in the Secret to the setting", () => {
        assert.deepEqual(variables(/^HTTPS?_PROXY=/, proxied().has("secrets/store/proxy-url", "http://u:p@secret")), [
            "HTTPS_PROXY=http://u:p@secret",
            "HTTP_PROXY=http://u:p@secret",
        ]);
    });

    it("is refused with a malformed proxy URL, which the message does not repeat", () => {
        for (const url of ["http://user:pass/word@proxy:3128", "http://user:100%@proxy", "http://two words"]) {
            const shell = proxied().has("secrets/store/proxy-url", url);
            assert.deepEqual(
                [shell.run("store_open").status, shell.file("verdict")],
                [
                    1,
                    "store: backup.proxy, or proxy-url in the store's Secret, must have the form http://USER:PASSWORD@HOST:PORT. Percent-encode special characters in the password",
                ],
                url,
            );
        }
    });

    it("ignores ETags, which are not checksums under SSE-KMS", () => {
        assert.deepEqual(variables(/CHECKSUM/), ["RCLONE_IGNORE_CHECKSUM=true"]);
    });
});

describe("an error of rclone", () => {
    it("is reported without the proxy's password", () => {
        const { out } = step("backup/copy").run(`
            timeout() { echo 'proxy "http://user:hunter2@proxy:3128" refused' >&2; return 1; }
            store_rclone 5 lsf || echo "$STORE_ERROR"`);
        assert.deepEqual(out, ['proxy "http://...@proxy:3128" refused']);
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
