// Every form of a snapshot file gives the same snapshot, and a part of one is refused.
import assert from "node:assert/strict";
import { createHash } from "crypto";
import * as fs from "fs";
import { gzipSync } from "zlib";

import { openSnapshot } from "../../../cli/backups/snapshot-forms";
import { useMachine } from "../../support/unit/machine";

const PAGE = 512;
const DATABASE = Buffer.alloc(4 * PAGE);
for (const meta of [0, PAGE]) {
    DATABASE.writeUInt32LE(0xed0cdaed, meta + 16);
    DATABASE.writeUInt32LE(PAGE, meta + 24);
    DATABASE.writeBigUInt64LE(4n, meta + 56);
}
const SNAPSHOT = Buffer.concat([DATABASE, createHash("sha256").update(DATABASE).digest()]);
/** SNAPSHOT, as Python's zipfile packs it. */
const ZIPPED = Buffer.from(
    "UEsDBBQAAAAIAEF3JV5d/yFCQwAAACAIAAABAAAAc2NgQAVvb/G8BTOYGPACFvzSo2CIgtH4HwWjYBSMgpEB7pioBOpJZqu5fza+teb5sf4np9SPqvNbPXBevvh4BbfNDABQSwECFAMUAAAACABBdyVeXf8hQkMAAAAgCAAAAQAAAAAAAAAAAAAAgAEAAAAAc1BLBQYAAAAAAQABAC8AAABiAAAAAAA=",
    "base64",
);

describe("a snapshot file", () => {
    const machine = useMachine();

    function open(content: Buffer) {
        const file = machine.write("given", "");
        fs.writeFileSync(file, content);
        return openSnapshot(file);
    }

    it("may be plain, gzipped, zipped or a bare database, and stays as it is", async () => {
        for (const form of [SNAPSHOT, gzipSync(SNAPSHOT), ZIPPED, DATABASE, gzipSync(DATABASE)]) {
            const { path } = await open(form);
            assert.deepEqual([fs.readFileSync(path), fs.readFileSync(`${machine.home}/given`)], [SNAPSHOT, form]);
        }
    });

    it("counts as a bare database only without a hash", async () => {
        assert.equal((await open(gzipSync(DATABASE))).isBareDatabase, true);
        assert.equal((await open(gzipSync(SNAPSHOT))).isBareDatabase, false);
    });

    it("names the database's path in a data directory or its tarball", async () => {
        await assert.rejects(openSnapshot(machine.home), /is not a file\..* member\/snap\/db/);
        await assert.rejects(open(gzipSync(Buffer.alloc(1024).fill("ustar", 257, 262))), /neither.* member\/snap\/db/);
    });

    it("is refused by its first bytes, before a compressed one has filled the disk", async () => {
        // Only a refusal that comes early can miss that the stream is cut short.
        const zeros = gzipSync(Buffer.alloc(2 ** 26));
        await assert.rejects(open(zeros.subarray(0, -1000)), /given is neither/);
    });

    it("is refused once it has unpacked to more than the limit", async () => {
        await open(gzipSync(SNAPSHOT));
        await assert.rejects(openSnapshot(`${machine.home}/given`, 1000), /cannot be unpacked: it has over/);
    });

    it("is refused by its own name if it is cut short, damaged or something else", async () => {
        const damaged = Buffer.from(SNAPSHOT).fill(1, 1500, 1501);
        await assert.rejects(open(SNAPSHOT.subarray(0, 3 * PAGE)), /given is truncated/);
        await assert.rejects(open(SNAPSHOT.subarray(0, -1)), /given has no hash at its end/);
        await assert.rejects(open(gzipSync(damaged)), /given is damaged/);
        await assert.rejects(open(gzipSync(SNAPSHOT).subarray(0, 40)), /given cannot be unpacked/);
        await assert.rejects(open(ZIPPED.subarray(0, 100)), /given cannot be unpacked/);
        for (const other of [Buffer.alloc(0), gzipSync("text")]) {
            await assert.rejects(open(other), /given is neither/);
        }
    });
});
