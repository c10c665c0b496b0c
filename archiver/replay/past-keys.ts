/**
 * The keys below a prefix at a point, read from the base's file and the segments. No etcd is started, because that would load and
 * replay all other keys too. The values wait in a file, since they may be as large as the database.
 */
import * as fs from "fs";

import { decodeEvent, type KeyValue } from "../../etcd-client/messages";
import { withSnapshot, type SnapshotFile } from "../../etcd-client/snapshot-file";
import { withBase } from "../contents/base";
import { readRevisions } from "../contents/segments";
import { inDirectory } from "../store/scripts";
import { loadBestBase, progressReporter, type Progress } from "./point";
import type { Point } from "./target";

/** How much more space overwritten values may take than the current ones, before the file is compacted. */
const SLACK_BYTES = 64 << 20;

export type PastKey = Omit<KeyValue, "modRevision">;

export const withPastKeys = <T>(
    point: Point,
    prefix: Buffer,
    progress: Progress,
    work: (keys: Iterator<PastKey>) => Promise<T>,
): Promise<T> =>
    inDirectory(async (directory) => {
        const keys = new Keys(`${directory}/values`, prefix);
        const { start: from } = await loadBestBase(point, progress, (base) =>
            withBase(base, (file) => withSnapshot(file, (snapshot) => keys.load(snapshot, point.revision))),
        );
        const report = progressReporter(point, progress);
        await readRevisions(point.history, point.history.segments, { from, to: point.revision }, (each) => {
            report(each.revision - 1);
            keys.apply(each.events);
        });
        return work(keys.sorted());
    });

export class Keys {
    /** The position of each key's value in the file. The keys are in latin1, which sorts like their bytes. */
    private readonly entries = new Map<string, { at: number; length: number; lease: string }>();
    private descriptor: number;
    private end = 0;
    private live = 0;

    constructor(
        private readonly file: string,
        private readonly prefix: Buffer,
    ) {
        this.descriptor = fs.openSync(file, "w+");
    }

    load(snapshot: SnapshotFile, revision: number): void {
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
        // Decoding every event would take several times as long.
        for (const { isDelete, kv } of events.filter((event) => event.includes(this.prefix)).map(decodeEvent)) {
            if (kv.key.subarray(0, this.prefix.length).equals(this.prefix)) {
                const key = kv.key.toString("latin1");
                this.live -= this.entries.get(key)?.length ?? 0;
                this.entries.delete(key);
                if (!isDelete) {
                    this.entries.set(key, { at: this.append(kv.value), length: kv.value.length, lease: kv.lease });
                }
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
        // Unlike writeSync, writeFileSync fails on a full disk instead of writing a part.
        fs.writeFileSync(this.descriptor, value);
        this.live += value.length;
        this.end += value.length;
        return this.end - value.length;
    }

    private compact(): void {
        const old = this.descriptor;
        fs.rmSync(this.file);
        this.descriptor = fs.openSync(this.file, "w+");
        this.end = 0;
        this.live = 0;
        this.entries.forEach((entry) => (entry.at = this.append(readValue(old, entry))));
        fs.closeSync(old);
    }
}

function readValue(descriptor: number, { at, length }: { at: number; length: number }): Buffer {
    const value = Buffer.alloc(length);
    fs.readSync(descriptor, value, 0, length, at);
    return value;
}
