/** Turns the forms in which people have a snapshot into a plain one: gzipped, zipped, or a member's bare database. */
import { createHash } from "crypto";
import * as fs from "fs";
import { Readable, Transform } from "stream";
import { pipeline } from "stream/promises";
import { createGunzip } from "zlib";

import { openPromise, type Entry } from "yauzl";

import { createPrivateFile } from "../support/private-file";
import { Refusal, UsageError } from "../terminal/errors";
import { formatSize, log } from "../terminal/output";
import { checkSnapshot, type Snapshot } from "./snapshot-file";

export interface PlainSnapshot extends Snapshot {
    /** The given file, or a temporary one that is gone when the command ends. */
    path: string;
    isBareDatabase: boolean;
}

export const BARE_DATABASE =
    "This file is a member's database. It lacks the writes that were only in the WAL, and has no hash, so a damaged value would go unnoticed.";

/** The offsets in each of the two meta pages with which a database of bbolt begins. */
const META = { magic: 16, pageSize: 24, pageCount: 56, end: 80 };
const MAGIC = 0xed0cdaed;
/** Twice the largest database that etcd recommends. */
const MAX_UNPACKED_BYTES = 16 * 2 ** 30;
const DATA_DIRECTORY = "From a member's data directory, or its tarball, take the file member/snap/db.";
const GZIP = "1f8b";
const ZIP = "504b0304";

export function requireFile(file: string, ...advice: string[]): void {
    const stats = fs.statSync(file, { throwIfNoEntry: false });
    if (!stats?.isFile()) {
        throw new UsageError(
            [`${file} is not a file.`, ...(stats?.isDirectory() ? [DATA_DIRECTORY] : advice)].join(" "),
        );
    }
}

/** A compressed file is refused by its first bytes, or as soon as it has given more than `maxBytes`, which is twice a cluster's quota. */
export async function openSnapshot(file: string, maxBytes?: number): Promise<PlainSnapshot> {
    requireFile(file);
    const start = (await readBytes(file, 0, 4)).toString("hex");
    const isPacked = start.startsWith(GZIP) || start === ZIP;
    let path = isPacked ? await unpack(file, start === ZIP, maxBytes) : file;
    const isBareDatabase = await checkDatabase(path, file);
    if (isBareDatabase) {
        path = await withHash(path, isPacked);
    }
    return { ...(await checkSnapshot(path, file)), path, isBareDatabase };
}

const readBytes = async (file: string, start: number, length: number): Promise<Buffer> =>
    Buffer.concat(await fs.createReadStream(file, { start, end: start + length - 1 }).toArray());

async function unpack(file: string, isZip: boolean, maxBytes?: number): Promise<string> {
    log(`- unpacking ${file}`);
    const plain = createPrivateFile("");
    try {
        const input = isZip ? await openOnlyEntry(file) : fs.createReadStream(file).compose(createGunzip());
        await pipeline(input, checking(file, maxBytes), fs.createWriteStream(plain));
    } catch (error) {
        if (error instanceof Refusal) {
            throw error;
        }
        const { code, message } = error as NodeJS.ErrnoException;
        const advice = code === "ENOSPC" ? " Set TMPDIR to a directory with more free space." : "";
        throw new Refusal(`${file} cannot be unpacked: ${message}.${advice}`);
    }
    return plain;
}

function checking(file: string, maxBytes?: number): Transform {
    const limit = maxBytes ?? MAX_UNPACKED_BYTES;
    const advice = maxBytes
        ? "more than twice the quota. Raise storageSize and quotaBackendBytes"
        : "which is the limit. Unpack it yourself, and give that file";
    let bytes = 0;
    return new Transform({
        transform(chunk: Buffer, _, done) {
            const isForeign = bytes === 0 && chunk.length >= META.end && !hasMagic(chunk);
            bytes += chunk.length;
            const tooLarge = bytes > limit ? new Error(`it has over ${formatSize(limit)}, ${advice}`) : null;
            done(isForeign ? foreignError(file) : tooLarge, chunk);
        },
    });
}

const hasMagic = (start: Buffer): boolean => start.length >= META.end && start.readUInt32LE(META.magic) === MAGIC;

const foreignError = (name: string): Refusal =>
    new Refusal(`${name} is neither an etcd snapshot nor a member's database. ${DATA_DIRECTORY}`);

async function openOnlyEntry(file: string): Promise<Readable> {
    const zip = await openPromise(file, { autoClose: false });
    try {
        const all = (await Readable.from(zip.eachEntry()).toArray()) as Entry[];
        // The Finder adds a file with the attributes of each file.
        const files = all.filter(({ fileName }) => !/\/$|^__MACOSX\//.test(fileName));
        if (files.length !== 1) {
            throw new Error(`it has ${files.length} files. Extract the snapshot, and give that file`);
        }
        return await zip.openReadStreamPromise(files[0]!);
    } finally {
        zip.close();
    }
}

/** Whether the file is a whole database without a hash. The restore Job checks its structure. */
async function checkDatabase(path: string, name: string): Promise<boolean> {
    const first = await readBytes(path, 0, META.end);
    if (!hasMagic(first)) {
        throw foreignError(name);
    }
    const pageSize = first.readUInt32LE(META.pageSize);
    const { size } = fs.statSync(path);
    if (size % pageSize !== 0) {
        return false;
    }
    const pages = [first, await readBytes(path, pageSize, META.end)];
    if (pages.some((meta) => meta.length < META.end || meta.readBigUInt64LE(META.pageCount) > size / pageSize)) {
        throw new Refusal(`${name} is truncated: it lacks pages of its database.`);
    }
    return true;
}

/** Appends the SHA-256, which makes a database a snapshot. The user's own file is copied first. */
async function withHash(database: string, isTemporary: boolean): Promise<string> {
    const snapshot = isTemporary ? database : createPrivateFile("");
    if (!isTemporary) {
        await pipeline(fs.createReadStream(database), fs.createWriteStream(snapshot));
    }
    const hash = createHash("sha256");
    await pipeline(fs.createReadStream(snapshot), hash);
    fs.appendFileSync(snapshot, hash.digest());
    return snapshot;
}
