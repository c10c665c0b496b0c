// A member's database has no hash, so only its structure can show damage.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";
import { gunzipSync } from "zlib";

import * as fc from "fast-check";

import { measureUsage } from "../../../cli/features/usage/measure";
import { withSnapshot } from "../../../etcd-client/snapshot-file";
import { useMachine } from "../../support/unit/machine";

const DATABASE = gunzipSync(fs.readFileSync(path.join(__dirname, "../../support/fixtures/etcd-3.5.db.gz")));
const PAGE = 4096;

describe("a damaged database", () => {
    const machine = useMachine();

    /** Reads it as `usage` and `restore --prefix` do. */
    function read(content: Buffer): Promise<unknown> {
        const file = machine.write("db", "");
        fs.writeFileSync(file, content);
        return withSnapshot(file, (snapshot) => [
            measureUsage(snapshot, Buffer.alloc(0)),
            [...snapshot.changes(snapshot.compactRevision, Infinity)],
        ]);
    }

    it("is read, or refused as damaged, whichever bits have flipped", async () => {
        // Most of a page is unused, so the bits are near the bytes that are not zero.
        const offsets = [...DATABASE.keys()].filter((at) =>
            DATABASE.subarray(Math.max(0, at - 4), at + 4).some(Boolean),
        );
        const flips = fc.array(fc.tuple(fc.constantFrom(...offsets), fc.nat(7)), { minLength: 1, maxLength: 4 });
        let refusals = 0;
        const property = fc.asyncProperty(flips, async (bits) => {
            const content = Buffer.from(DATABASE);
            bits.forEach(([at, bit]) => (content[at]! ^= 1 << bit));
            await read(content).catch((error: Error) => {
                assert.match(error.message, /^the file is damaged: /);
                refusals++;
            });
        });
        await fc.assert(property, { seed: 1, numRuns: 600 });
        assert.ok(refusals > 50, `only ${refusals} were refused`);
    });

    it("is refused if a page is its own child", async () => {
        const content = Buffer.from(DATABASE);
        for (let id = 2; id < Math.floor(content.length / PAGE); id++) {
            content.writeUInt32LE(0x10001, id * PAGE + 8);
            content.writeBigUInt64LE(BigInt(id), id * PAGE + 24);
        }
        await assert.rejects(read(content), /the file is damaged: /);
    });
});
