/** Receives a snapshot from a member. */
import type { Writable } from "stream";
import { pipeline } from "stream/promises";

import type { Connection } from "./connection";

const STALL_MS = 60_000;

/** For the file of a snapshot. With the default buffer, the stream would wait for the disk after each message. */
export const SNAPSHOT_WRITING = { highWaterMark: 4 * 2 ** 20, mode: 0o600 };

/** Writes a snapshot that has every acknowledged write. It ends with its SHA-256, which the caller must check. */
export async function receiveSnapshot(etcd: Connection, output: Writable): Promise<void> {
    async function* blobs(): AsyncGenerator<Buffer> {
        // After this read, the member has every acknowledged write.
        await etcd.position();
        const stream = etcd.stream("Maintenance/Snapshot");
        const timer = setTimeout(() => stream.abort(new Error("the snapshot has stalled")), STALL_MS);
        try {
            stream.send({});
            stream.end();
            for await (const { blob } of stream) {
                timer.refresh();
                yield blob;
            }
        } finally {
            clearTimeout(timer);
        }
    }
    await pipeline(blobs, output);
}
