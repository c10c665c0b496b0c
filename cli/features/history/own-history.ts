/**
 * etcd's own history, which reaches back to its last compaction. It is read from a snapshot: for a watch from an old revision, the
 * member would load its whole history again and again, and block writes meanwhile.
 */
import * as fs from "fs";

import type { Connection } from "../../../etcd-client/connection";
import { matchingEvents, toKeyChange, type KeyChange, type KeyFilter } from "../../../etcd-client/key-changes";
import { SnapshotFile } from "../../../etcd-client/snapshot-file";
import { receiveSnapshot } from "../../../etcd-client/snapshot-stream";
import { checkSnapshot } from "../../backups/snapshot-file";
import { withMember } from "../../cluster/connection";
import type { View } from "../../cluster/view";
import { createPrivateFile } from "../../support/private-file";
import { formatSize, log } from "../../terminal/output";

const PROGRESS_MS = 10_000;

export class OwnHistory {
    private snapshot?: SnapshotFile;
    private compactRevision?: number;

    constructor(private readonly view: View) {}

    /** Returns the first revision that etcd has all changes of. Downloads the history if that is at most `needed`. */
    async fetchStart(needed: number): Promise<number> {
        const isNeeded = () => (this.compactRevision ?? 0) < needed;
        if (!this.snapshot && isNeeded()) {
            await withMember(this.view, async (etcd) => {
                this.compactRevision = await etcd.fetchCompactRevision();
                this.snapshot = isNeeded() ? await download(etcd) : undefined;
            });
        }
        return (this.snapshot?.compactRevision ?? this.compactRevision!) + 1;
    }

    /** Call `fetchStart` first. */
    *changes(filter: KeyFilter, first: number, last: number): Generator<KeyChange> {
        for (const { events } of this.snapshot?.changes(first, last, filter.key) ?? []) {
            yield* matchingEvents(events, filter).map((event) => toKeyChange(event));
        }
    }
}

async function download(etcd: Connection): Promise<SnapshotFile> {
    const { dbSize } = await etcd.call("Maintenance/Status");
    log(`- reading etcd's own history from a snapshot of ${formatSize(Number(dbSize))}`);
    const file = createPrivateFile("");
    const output = fs.createWriteStream(file);
    const progress = setInterval(() => log(`  ${formatSize(output.bytesWritten)} received`), PROGRESS_MS);
    try {
        await receiveSnapshot(etcd, output);
    } catch (error) {
        const { code, message } = error as NodeJS.ErrnoException;
        throw code === "ENOSPC" ? new Error(`${message}. Set TMPDIR to a directory with more free space.`) : error;
    } finally {
        clearInterval(progress);
    }
    await checkSnapshot(file, "the member's snapshot");
    return new SnapshotFile(file);
}
