// The values of `restore --prefix` wait in a file.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { parse } from "protobufjs";

import { encode, storedEvent } from "../../../etcd-client/messages";
import { Keys } from "../../../etcd-client/past-keys";

const KEY_VALUE = parse('syntax = "proto3"; message KV { bytes key = 1; bytes value = 5; }').root.lookupType("KV");
const event = (key: string, value?: Buffer) =>
    storedEvent(encode(KEY_VALUE, { key: Buffer.from(key, "latin1"), value }), value ? undefined : 1);

describe("the keys below a prefix", () => {
    it("have their last values in the order of their bytes, and overwrites do not fill the disk", () => {
        const directory = fs.mkdtempSync(path.join(os.tmpdir(), "keys-"));
        try {
            const keys = new Keys(`${directory}/values`, Buffer.from("a/"));
            keys.apply(["a/\xff", "a/gone", "a/\x00", "ba/", "a"].map((key) => event(key, Buffer.from("a/"))));
            keys.apply([event("a/gone")]);
            for (let count = 1; count <= 150; count++) {
                keys.apply([event("a/large", Buffer.alloc(1 << 20, count))]);
            }
            assert.deepEqual(
                Array.from(keys.sorted(), ({ key, value }) => [key.toString("latin1"), value.length, value.at(-1)]),
                [
                    ["a/\x00", 2, 47],
                    ["a/large", 1 << 20, 150],
                    ["a/\xff", 2, 47],
                ],
            );
            assert.ok(fs.statSync(`${directory}/values`).size < 70 << 20);
        } finally {
            fs.rmSync(directory, { recursive: true });
        }
    });
});
