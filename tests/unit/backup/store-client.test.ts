// The environment that rclone gets from the store's Secret, and what becomes of its errors.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { rcloneEnvironment } from "../../../backup-restore/store/credentials";
import { currentKey, readKeys } from "../../../backup-restore/store/encryption";
import { runRclone } from "../../../backup-restore/store/rclone";

describe("the store's client", () => {
    const original = process.env;
    let directory: string;

    /** Gives this process the variables and the files of a container. */
    function inContainer(files: Record<string, string>, env: Record<string, string> = {}): void {
        fs.rmSync(directory, { recursive: true });
        fs.mkdirSync(directory);
        for (const [name, text] of Object.entries(files)) {
            fs.mkdirSync(path.dirname(path.join(directory, name)), { recursive: true });
            fs.writeFileSync(path.join(directory, name), text, { mode: 0o755 });
        }
        process.env = {
            PATH: `${directory}:${original.PATH}`,
            SECRETS_DIR: directory,
            POD_NAMESPACE: "default",
            ...env,
        };
    }

    function variables(pattern: RegExp, secret: Record<string, string>, env?: Record<string, string>): string[] {
        inContainer(Object.fromEntries(Object.entries(secret).map(([name, text]) => [`store/${name}`, text])), env);
        return Object.entries(rcloneEnvironment())
            .filter(([name, value]) => pattern.test(name) && value !== undefined)
            .map(([name, value]) => `${name.replace("RCLONE_CONFIG_STORE_", "")}=${value!.replace(directory, "")}`)
            .sort();
    }

    beforeEach(() => (directory = fs.mkdtempSync(path.join(os.tmpdir(), "store-client-"))));

    afterEach(() => {
        process.env = original;
        fs.rmSync(directory, { recursive: true });
    });

    describe("has credentials", () => {
        const given = (type: string, secret: Record<string, string>, env = {}) =>
            variables(/^RCLONE_(CONFIG_STORE_(?!TYPE)|CA_)/, secret, { RCLONE_CONFIG_STORE_TYPE: type, ...env });
        const IDENTITY = { STORE_IDENTITY: "yes" };
        const S3 = { "access-key-id": "id", "secret-access-key": "key" };
        const BOTH = ["ACCESS_KEY_ID=id", "SECRET_ACCESS_KEY=key"];

        it("for each kind of store, and none for a volume", () => {
            const url = "http://azurite/backups?sig=x";
            assert.deepEqual(given("", {}), []);
            assert.deepEqual(given("s3", S3), BOTH);
            assert.deepEqual(
                given("s3", { ...S3, "session-token": "token", "ca.crt": "ca" }),
                ["RCLONE_CA_CERT=/store/ca.crt", ...BOTH, "SESSION_TOKEN=token"].sort(),
            );
            assert.deepEqual(given("azureblob", { "account-key": "key" }), ["KEY=key"]);
            assert.deepEqual(given("azureblob", { "account-key": "key", "sas-url": url }), [`SAS_URL=${url}`]);
            assert.deepEqual(given("gcs", { "service-account.json": "{}" }), [
                "SERVICE_ACCOUNT_FILE=/store/service-account.json",
            ]);
        });

        it("that the error names when they are missing", () => {
            assert.throws(
                () => given("s3", { "secret-access-key": "key" }),
                /has no access-key-id or AWS_ACCESS_KEY_ID$/,
            );
            assert.throws(() => given("azureblob", S3), /has no sas-url or account-key$/);
            assert.throws(() => given("gcs", S3), /has no service-account.json$/);
            assert.throws(() => given("s3", { "access-key-id": "id" }, IDENTITY), /has no secret-access-key or AWS_/);
        });

        it("under the names of the AWS variables, which come second", () => {
            const aws = { AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: "key\r\n", AWS_SESSION_TOKEN: "token" };
            assert.deepEqual(given("s3", aws), [...BOTH, "SESSION_TOKEN=token"]);
            assert.deepEqual(given("s3", { ...S3, AWS_ACCESS_KEY_ID: "other", AWS_SECRET_ACCESS_KEY: "other" }), BOTH);
        });

        it("without the quotes that kubectl keeps from an env file, but with one that has no partner", () => {
            const url = "https://account/backups?sig=x";
            assert.deepEqual(given("s3", { AWS_ACCESS_KEY_ID: '"id"', AWS_SECRET_ACCESS_KEY: "'key'\r" }), BOTH);
            assert.deepEqual(given("azureblob", { "sas-url": `"${url}"\n` }), [`SAS_URL=${url}`]);
            assert.deepEqual(given("azureblob", { "account-key": `"k"ey'` }), [`KEY="k"ey'`]);
        });

        it("from the ServiceAccount's identity, if that is allowed and the Secret has no keys", () => {
            for (const type of ["s3", "azureblob", "gcs"]) {
                assert.deepEqual(given(type, {}, IDENTITY), ["ENV_AUTH=true"], type);
            }
            assert.deepEqual(given("s3", S3, IDENTITY), BOTH);
        });

        it("but refuses a malformed SAS URL without repeating it, because rclone would log it", () => {
            for (const url of ["sig=hunter2", "https://account/backups", "https://account/a b?sig=hunter2"]) {
                assert.throws(() => given("azureblob", { "sas-url": url }), /^(?!.*hunter2).*must have the form/, url);
            }
        });
    });

    describe("uses a proxy", () => {
        const PROXY = /^(HTTPS?|NO)_PROXY$/;
        const BYPASS = "NO_PROXY=169.254.0.0/16,fd00:ec2::/32,metadata.google.internal";
        const SETTING = { STORE_PROXY: "http://setting" };

        it("of the Secret, the setting or the platform, in that order, but never for the node's credentials", () => {
            const through = (url: string) => [`HTTPS_PROXY=${url}`, `HTTP_PROXY=${url}`, BYPASS];
            assert.deepEqual(
                variables(PROXY, { "proxy-url": "http://u:p@secret" }, SETTING),
                through("http://u:p@secret"),
            );
            assert.deepEqual(variables(PROXY, {}, SETTING), through("http://setting"));
            const platform = { HTTPS_PROXY: "http://platform", NO_PROXY: "*", PLATFORM_NO_PROXY: ".svc" };
            assert.deepEqual(variables(PROXY, {}, platform), ["HTTPS_PROXY=http://platform", `${BYPASS},.svc`]);
        });

        it("only if its URL is well formed", () => {
            for (const url of ["http://user:pass/word@proxy:3128", "http://user:100%@proxy", "http://two words"]) {
                assert.throws(
                    () => variables(PROXY, { "proxy-url": url }),
                    /must have the form http:..USER:PASSWORD@/,
                    url,
                );
            }
        });
    });

    describe("has an encryption key", () => {
        it("whose fingerprint ignores line breaks", () => {
            inContainer({ "backup-key/a": "the key", "backup-key/b": "the key\r\n", "backup-key/c": "the \nkey\n" });
            assert.equal(new Set(readKeys().map(({ fingerprint }) => fingerprint)).size, 1);
        });

        it("of at least 32 printable ASCII characters", () => {
            const keyOf = (key: string) => (
                inContainer({ "backup-key/key": key }, { ENCRYPTED_WITH: "keys" }),
                currentKey()
            );
            assert.ok(keyOf("k".repeat(32)));
            for (const weak of [`${"k".repeat(31)}\n`, `${"k".repeat(32)}ä`, `${"k".repeat(32)}\t`]) {
                assert.throws(() => keyOf(weak), { code: "key", message: /at least 32 characters/ });
            }
        });
    });

    describe("reports an error of rclone", () => {
        const UNKNOWN_CA = "tls: failed to verify certificate: x509: certificate signed by unknown authority";

        function failure(msg: string): Promise<{ code: string; message: string }> {
            inContainer({ error: JSON.stringify({ msg }), rclone: '#!/bin/sh\ncat "$SECRETS_DIR/error" >&2; exit 1' });
            return runRclone("list", []).then(
                () => assert.fail("rclone has failed"),
                ({ code, message }) => ({ code, message: message.replace("cannot list: ", "") }),
            );
        }
        const messageOf = async (msg: string) => (await failure(msg)).message;

        it("with advice on ca.crt if a CA is missing, and on s3.region if the bucket is elsewhere", async () => {
            assert.match(await messageOf(UNKNOWN_CA), /^the store's Secret needs the key ca.crt.*unknown authority$/);
            assert.equal(await messageOf("x509: certificate has expired"), "x509: certificate has expired");
            for (const code of [
                "PermanentRedirect",
                "AuthorizationHeaderMalformed",
                "IllegalLocationConstraintException",
            ]) {
                assert.equal(await messageOf(code), `set s3.region to the region of the bucket: ${code}`);
            }
        });

        it("with its advice and its reason if it is too long", async () => {
            const text = await messageOf(`Get "https://store.example/${"a".repeat(900)}": ${UNKNOWN_CA}`);
            assert.ok(text.includes("ca.crt") && text.endsWith(UNKNOWN_CA) && text.length < 520, text);
        });

        it("without a proxy's password or a URL's signature", async () => {
            assert.equal(await messageOf('proxy "http://user:hunter2@proxy:3128"'), 'proxy "http://...@proxy:3128"');
            assert.equal(await messageOf("GET https://a/b?sig=hunter2&se=1"), "GET https://a/b?sig=...&se=1");
        });

        it("with the code full for a full volume or a bucket's quota", async () => {
            for (const msg of [
                "write /backup/a: no space left on device",
                "api error QuotaExceeded",
                "StatusCode: 507",
            ]) {
                assert.equal((await failure(msg)).code, "full", msg);
            }
            assert.equal((await failure("AccessDenied")).code, "store");
        });
    });
});
