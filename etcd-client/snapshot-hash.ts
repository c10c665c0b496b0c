/** A snapshot ends with the SHA-256 of its content, which exposes a truncated or damaged file, or a plain copy of a database. */
import { createHash } from "crypto";
import * as fs from "fs";

const HASH_BYTES = 32;
const CHUNK_BYTES = 1 << 20;

/** Returns the size and the SHA-256 of the whole file, or what is wrong with it, as the rest of a sentence. It reads the file once. */
export async function hashSnapshot(file: string): Promise<{ size: number; sha256: string } | { problem: string }> {
    const { size } = fs.statSync(file);
    if (size <= HASH_BYTES || size % 512 !== HASH_BYTES) {
        return { problem: "has no hash at its end: it is truncated, or not an etcd snapshot" };
    }
    const hash = createHash("sha256");
    for await (const chunk of fs.createReadStream(file, { end: size - HASH_BYTES - 1, highWaterMark: CHUNK_BYTES })) {
        hash.update(chunk as Buffer);
    }
    const stored = Buffer.concat(await fs.createReadStream(file, { start: size - HASH_BYTES }).toArray());
    if (!hash.copy().digest().equals(stored)) {
        return { problem: "is damaged: its content does not match its hash" };
    }
    return { size, sha256: hash.update(stored).digest("hex") };
}
