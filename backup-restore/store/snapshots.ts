/**
 * Converts a snapshot to the file that is stored, and back. The extension says what was applied: .db, then .gz for gzip, then .enc for
 * rclone's crypt format. Each stage deletes its input, so the work directory holds at most two copies.
 */
import { createHash } from "crypto";
import * as fs from "fs";
import { PassThrough } from "stream";
import { pipeline } from "stream/promises";
import { promisify } from "util";
import * as zlib from "zlib";

import { errorMessage, Failure } from "../support";
import { ENCRYPTED, type Directory } from "./directory";
import { findKey, type Key } from "./encryption";
import { UNDECRYPTABLE } from "./rclone";

const MEBIBYTE = 1 << 20;
const STREAMING = { highWaterMark: MEBIBYTE };
/** Up to this size, compression takes too little time to matter. */
const SMALL_BYTES = 64 * MEBIBYTE;
/** The size of Node.js's thread pool. */
const PARALLEL_CHUNKS = 4;

const gzip = (bytes: Buffer): Promise<Buffer> => promisify(zlib.gzip)(bytes, { level: 1, chunkSize: MEBIBYTE });

/** Replaces the snapshot with a gzip file, unless `backup.compression` is off or gains nothing. Returns the file that is left. */
export async function compress(snapshot: string): Promise<string> {
    if (process.env.COMPRESSION !== "gzip" || !(await isWorthCompressing(snapshot))) {
        return snapshot;
    }
    // A gzip file may have several members, so the chunks can be compressed in parallel.
    const members = fs.createReadStream(snapshot, STREAMING).map(gzip, { concurrency: PARALLEL_CHUNKS });
    await pipeline(members, fs.createWriteStream(`${snapshot}.gz`, STREAMING));
    fs.rmSync(snapshot);
    return `${snapshot}.gz`;
}

/** Whether four samples shrink by a fifth. On values that are compressed or encrypted already, gzip only slows down each restore. */
async function isWorthCompressing(snapshot: string): Promise<boolean> {
    const { size } = fs.statSync(snapshot);
    if (size < SMALL_BYTES) {
        return true;
    }
    await using handle = await fs.promises.open(snapshot);
    const samples = [1, 3, 5, 7].map((eighths) =>
        handle.read({ buffer: Buffer.alloc(MEBIBYTE), position: Math.floor((size * eighths) / 8) }),
    );
    const sample = Buffer.concat((await Promise.all(samples)).map(({ buffer }) => buffer));
    return (await gzip(sample)).length < 0.8 * sample.length;
}

/** A stored snapshot's name, and the fingerprint of its key from the manifest. */
export interface PackedSnapshot {
    file: string;
    keyFingerprint: string;
}

const keyOf = ({ file, keyFingerprint }: PackedSnapshot): Key | undefined =>
    file.endsWith(ENCRYPTED) ? findKey(keyFingerprint) : undefined;

const isCompressed = ({ file }: PackedSnapshot): boolean => file.includes(".db.gz");

/** Downloads and unpacks a snapshot. A damaged file has the code `read-back`, and a full disk `room`. */
export async function downloadSnapshot(from: Directory, packed: PackedSnapshot, snapshot: string): Promise<void> {
    const download = isCompressed(packed) ? `${snapshot}.gz` : snapshot;
    const damage = (verb: string, error: unknown): Failure =>
        new Failure("read-back", `${packed.file} is damaged: it cannot be ${verb} (${errorMessage(error)})`);
    await from.download(packed.file, download, { key: keyOf(packed) }).catch((error: Failure) => {
        if (error.code === "full") {
            throw new Failure("room", `the node's disk is full: ${error.message}`);
        }
        throw UNDECRYPTABLE.test(error.message) ? damage("decrypted", error) : error;
    });
    if (download !== snapshot) {
        const gunzip = zlib.createGunzip({ chunkSize: MEBIBYTE });
        await pipeline(
            fs.createReadStream(download, STREAMING),
            gunzip,
            fs.createWriteStream(snapshot, STREAMING),
        ).catch((error: NodeJS.ErrnoException) => {
            throw error.code?.startsWith("Z_") ? damage("decompressed", error) : error;
        });
        fs.rmSync(download);
    }
}

/** The SHA-256 of a stored snapshot, once it is unpacked. This needs no space on the disk. */
export async function hashStoredSnapshot(from: Directory, packed: PackedSnapshot): Promise<string> {
    const hash = createHash("sha256");
    const unpack = isCompressed(packed) ? zlib.createGunzip() : new PassThrough();
    await pipeline(from.stream(packed.file, keyOf(packed)), unpack, hash);
    return hash.digest("hex");
}
