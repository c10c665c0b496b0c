// Ways to damage the data of a member. Each takes the root of its volume.
import { createHash, randomBytes } from "crypto";
import * as fs from "fs";
import * as path from "path";

const database = (volume: string) => path.join(volume, "default.etcd/member/snap/db");

/** The newest WAL file: etcd always reads it. */
function wal(volume: string): string {
    const directory = path.join(volume, "default.etcd/member/wal");
    const files = fs.readdirSync(directory).filter((name) => name.endsWith(".wal"));
    return path.join(directory, files.sort().at(-1)!);
}

/**
 * A position inside the data of a record half way through the WAL. Not in a record's length: etcd takes a wrong one for the end of an
 * interrupted write, and cuts the file there.
 */
function middleOf(file: string): number {
    const content = fs.readFileSync(file);
    const ends: number[] = [];
    for (let at = 0, length; at < content.length && (length = content.readUIntLE(at, 6)) > 0;) {
        const padding = content[at + 7]! & 0x7;
        if (length > 30) {
            ends.push(at + 8 + length);
        }
        at += 8 + length + padding;
    }
    return ends[ends.length >> 1]! - 8;
}

function overwrite(file: string, position: number, bytes: number): void {
    const handle = fs.openSync(file, "r+");
    fs.writeSync(handle, randomBytes(bytes), 0, bytes, position);
    fs.closeSync(handle);
}

export const DAMAGE = {
    "a damaged WAL": (volume: string) => overwrite(wal(volume), middleOf(wal(volume)), 8),
    "a truncated WAL": (volume: string) => fs.truncateSync(wal(volume), middleOf(wal(volume))),
    "an empty WAL": (volume: string) => fs.truncateSync(wal(volume), 0),
    "a damaged database": (volume: string) =>
        overwrite(database(volume), 8192, fs.statSync(database(volume)).size - 8192),
    "a truncated database": (volume: string) => fs.truncateSync(database(volume), 16_384),
    "a missing database": (volume: string) => fs.rmSync(database(volume)),
};

/** Changes when anything writes to the WAL. */
export const hashOfWal = (volume: string) =>
    createHash("sha256")
        .update(fs.readFileSync(wal(volume)))
        .digest("hex");
