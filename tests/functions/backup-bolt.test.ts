// backup/lib/bolt.sh on damaged files. It reads a download before its hash has matched.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";
import { gunzipSync } from "zlib";

import { Shell } from "../support/shell/functions";

const SNAPSHOT = gunzipSync(fs.readFileSync(path.join(__dirname, "../support/fixtures/etcd-3.5.db.gz")));
const PAGE_SIZE = SNAPSHOT.readUInt32LE(24);
const ROOT = SNAPSHOT.readBigUInt64LE(32);
const ROOT_AT = Number(ROOT) * PAGE_SIZE;

function run(code: string, change: (file: Buffer) => unknown = () => undefined, length = SNAPSHOT.length) {
    const shell = new Shell(["backup/lib/bolt"]);
    const file = Buffer.from(SNAPSHOT.subarray(0, length));
    change(file);
    fs.writeFileSync(path.join(shell.folder, "data/a $file"), file);
    const { status, out } = shell.run(code.replace("FILE", `"$DATA_ROOT"/'a $file'`));
    return { status, out };
}

describe("reading a bbolt file", () => {
    it("finds the cluster's version, and nothing in a missing bucket", () => {
        assert.deepEqual(run("bolt_minor_version FILE"), { status: 0, out: ["3.5"] });
        assert.deepEqual(run("bolt_values FILE missing"), { status: 0, out: [] });
    });

    it("fails on a truncated file, whose version is unknown", () => {
        assert.equal(run("bolt_values FILE cluster", undefined, ROOT_AT + 100).status, 1);
        assert.deepEqual(run("bolt_minor_version FILE", undefined, 100), { status: 0, out: [] });
    });

    const damages: Record<string, (file: Buffer) => unknown> = {
        "another format": (file) => file.writeUInt32LE(1, 16),
        "a page size of zero": (file) => file.writeUInt32LE(0, 24),
        "a page with another ID": (file) => file.writeBigUInt64LE(ROOT + 1n, ROOT_AT),
        "a page that is neither a branch nor a leaf": (file) => file.writeUInt16LE(16, ROOT_AT + 8),
        "a page without an end": (file) => file.writeUInt32LE(2 ** 31, ROOT_AT + 12),
        "a value beyond its page": (file) => file.writeUInt32LE(2 ** 31, ROOT_AT + 28),
        "a branch that leads to itself": (file) => {
            file.writeUInt16LE(1, ROOT_AT + 8);
            file.writeBigUInt64LE(ROOT, ROOT_AT + 24);
        },
    };
    for (const [what, damage] of Object.entries(damages)) {
        it(`fails on ${what}`, () => assert.deepEqual(run("bolt_values FILE cluster", damage), { status: 1, out: [] }));
    }
});
