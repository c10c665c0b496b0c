/**
 * etcd's own history, which reaches back to its last compaction. It is read from a snapshot: for a watch from an old revision, the
 * member would load its whole history again and again, and block writes meanwhile.
 */
import { matchingEvents, toKeyChange, type KeyChange, type KeyFilter } from "../../../etcd-client/key-changes";
import { SnapshotFile } from "../../../etcd-client/snapshot-file";
import { fetchSnapshot } from "../../backups/snapshot-file";
import { withMember } from "../../cluster/connection";
import type { View } from "../../cluster/view";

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
                this.snapshot = isNeeded() ? new SnapshotFile(await fetchSnapshot(etcd)) : undefined;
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
