/** The keys below a prefix, from a snapshot file and later events. The values wait in a file, since they may be as large as the database. */
import * as fs from "fs";

import { matchingEvents } from "./key-changes";
import type { KeyValue } from "./messages";
import type { SnapshotFile } from "./snapshot-file";

/** How much more space overwritten values may take than the current ones, before the file is compacted. */
const SLACK_BYTES = 64 << 20;

export type PastKey = Omit<KeyValue, "modRevision">;

export class Keys {
    /** Each value's position, in the order of the file. The keys are in latin1, which sorts like their bytes. */
    private readonly entries = new Map<string, { at: number; length: number; lease: string }>();
    private readonly descriptor: number;
    private end = 0;
    private live = 0;

    constructor(
        file: string,
        private readonly prefix: Buffer,
    ) {
        this.descriptor = fs.openSync(file, "w+");
    }

    load(snapshot: SnapshotFile, revision = Infinity): void {
        this.entries.clear();
        this.live = 0;
        if (snapshot.compactRevision > revision) {
            throw new Error(`the base is already past revision ${revision}. Choose a later one`);
        }
        for (const { events } of snapshot.changes(0, revision, this.prefix)) {
            this.apply(events);
        }
    }

    apply(events: Buffer[]): void {
        for (const { isDelete, kv } of matchingEvents(events, { key: this.prefix, isPrefix: true })) {
            const key = kv.key.toString("latin1");
            this.live -= this.entries.get(key)?.length ?? 0;
            this.entries.delete(key);
            if (!isDelete) {
                this.entries.set(key, { at: this.append(kv.value), length: kv.value.length, lease: kv.lease });
            }
        }
        if (this.end > 2 * this.live + SLACK_BYTES) {
            this.compact();
        }
    }

    *sorted(): Generator<PastKey> {
        for (const key of [...this.entries.keys()].sort()) {
            const entry = this.entries.get(key)!;
            yield { key: Buffer.from(key, "latin1"), value: readValue(this.descriptor, entry), lease: entry.lease };
        }
    }

    private append(value: Buffer): number {
        // A nearly full disk takes only a part. The next write then fails.
        for (let done = 0; done < value.length;) {
            done += fs.writeSync(this.descriptor, value, done, value.length - done, this.end + done);
        }
        this.live += value.length;
        this.end += value.length;
        return this.end - value.length;
    }

    /** Moves each value towards the start, so none is overwritten before it is read. */
    private compact(): void {
        this.end = 0;
        this.live = 0;
        this.entries.forEach((entry) => (entry.at = this.append(readValue(this.descriptor, entry))));
    }
}

function readValue(descriptor: number, { at, length }: { at: number; length: number }): Buffer {
    const value = Buffer.alloc(length);
    fs.readSync(descriptor, value, 0, length, at);
    return value;
}
