// The errors of rclone that get advice. The scripts and the archiver each run rclone themselves.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";
import { Readable } from "stream";

import { rclone } from "../../../backup-restore/store/rclone";
import { step } from "../../support/shell/backup-step";

const UNKNOWN_CA = "tls: failed to verify certificate: x509: certificate signed by unknown authority";
const ADVICE = "the store's Secret needs the key ca.crt, with the PEM certificate of the CA of the store or its proxy";

/** Each error of rclone, and whether it gets the advice. */
const ERRORS: [string, boolean][] = [
    [`error listing: Get "https://store.example/backups": ${UNKNOWN_CA}`, true],
    [`Failed to create file system for "store:backups": ${UNKNOWN_CA}`, true],
    ['Failed to add certificates from --ca-cert file "/secrets/store/ca.crt"', true],
    ["tls: failed to verify certificate: x509: certificate is valid for a.example, not b.example", false],
    ["tls: failed to verify certificate: x509: certificate has expired or is not yet valid", false],
    ["connect: connection refused", false],
];

function errorOfScripts(error: string): string {
    const { out } = step("backup/check").has("data/error", `2026/12/19 02:00:00 ${error}`).run(`
        step_run_bounded() { cat "$DATA_ROOT/error" >&2; return 1; }
        store_rclone 5 lsf || echo "$STORE_ERROR"`);
    return out.join();
}

async function errorOfArchiver(error: string): Promise<string> {
    const { folder } = step("backup/rclone")
        .has("error.json", JSON.stringify({ msg: error }))
        .has("backup/rclone.sh", 'cat "$SCRIPTS_DIR/error.json" >&2; exit 1');
    const variables = { SCRIPTS_DIR: folder, DESTINATION: "store:bucket", SET_NAME: "set" };
    const directory = fs.mkdtempSync(path.join(folder, "request-"));
    const context = { directory, input: Readable.from([]), signal: new AbortController().signal };
    Object.assign(process.env, variables);
    try {
        return String(await Readable.from(rclone(context, "list", [])).toArray());
    } catch (failure) {
        return (failure as Error).message.replace("cannot list files in store:bucket/set: ", "");
    } finally {
        Object.keys(variables).forEach((name) => delete process.env[name]);
    }
}

for (const [side, report] of Object.entries({ "the scripts": errorOfScripts, "the archiver": errorOfArchiver })) {
    describe(`an error of the store in ${side}`, () => {
        it("names ca.crt if a CA is missing, and only then", async () => {
            for (const [error, isAdvised] of ERRORS) {
                assert.equal(await report(error), isAdvised ? `${ADVICE}: ${error}` : error);
            }
        });

        it("names s3.region if the bucket is in another region", async () => {
            for (const code of [
                "PermanentRedirect",
                "AuthorizationHeaderMalformed",
                "IllegalLocationConstraintException",
            ]) {
                const error = `operation error S3: PutObject, api error ${code}: no`;
                assert.equal(await report(error), `set s3.region to the region of the bucket: ${error}`);
            }
        });

        it("keeps the advice and the reason if it is too long", async () => {
            const text = await report(`Get "https://store.example/${"a".repeat(900)}": ${UNKNOWN_CA}`);
            assert.ok(text.startsWith(ADVICE) && text.endsWith(UNKNOWN_CA) && text.length < 520, text);
        });
    });
}
