/**
 * Fills holes in the segments: revisions that the recorder skipped, or that the store has lost. It reads them from the next base,
 * which holds everything that etcd had not compacted, so the members do no work for it.
 */
import { withSnapshot, type SnapshotFile } from "../../etcd-client/snapshot-file";
import type { History } from "../catalogue/histories";
import type { Backup } from "../catalogue/names";
import { withBase } from "../contents/base";
import { listHistories } from "../contents/listing";
import { earliestTime, readFirstIntact } from "../contents/segments";
import { fetchAllUsable } from "../contents/usable";
import { log, SECOND } from "../support";
import type { Gap, Missing } from "./audit";
import { Outbox } from "./outbox";
import { Writer } from "./writer";

/** A range of revisions without a segment. They were written between `notBefore` and `time`. */
interface Hole extends Pick<Missing, "history" | "first" | "last"> {
    notBefore: number;
    time: number;
}

export class Backlog {
    readonly holes: Hole[] = [];
    private lost?: Gap;
    /** The compaction revision of each downloaded base, so that a base that lacks a hole's revisions is not downloaded again. */
    private readonly compacted = new Map<string, number>();
    private readonly outbox = new Outbox();

    get revisions(): number {
        return this.holes.reduce((sum, { first, last }) => sum + last - first + 1, 0);
    }

    /** One hole is normal after a downtime. Several count as a gap, because they appear faster than they are filled. */
    get gap(): Gap | undefined {
        const newest = this.holes.at(-1);
        return newest && this.holes.length > 1 && newest.time > (this.lost?.time ?? 0)
            ? { time: newest.time, reason: "the members write faster than the archiver can follow" }
            : this.lost;
    }

    async addMissing({ history, first, last, before, after }: Missing): Promise<void> {
        // The segment before the hole may itself be backfilled, so the hole starts at its earliest possible time.
        const previous = before && (await readFirstIntact(history, [before]).catch(() => undefined));
        const notBefore = previous ? earliestTime(previous.revisions.at(-1)!) : history.time;
        this.holes.push({ history, first, last, notBefore, time: after.time });
    }

    /**
     * Fills the oldest hole, or gives it up. Stops early once `isUrgent` says that a base must be taken first. Returns false if the
     * hole is in the current history and no base follows it yet.
     */
    async fillOne(current: History, isUrgent: () => boolean): Promise<boolean> {
        const hole = this.holes[0]!;
        const histories = await fetchAllUsable(
            (await listHistories(hole.history.clusterId)).filter(({ id }) => id === hole.history.id),
        );
        const base = histories[0]?.bases.find(({ revision }) => revision >= hole.last);
        const holds = ({ name }: Backup) => (this.compacted.get(name) ?? 0) < hole.first;
        if (base && holds(base)) {
            await withBase(base, (file) =>
                withSnapshot(file, async (snapshot) => {
                    this.compacted.set(base.name, snapshot.compactRevision);
                    if (holds(base)) {
                        await this.copy(snapshot, hole, base, isUrgent);
                    }
                }),
            );
        }
        if (hole.first <= hole.last) {
            if (isUrgent() || (!base && hole.history.id === current.id)) {
                return base !== undefined;
            }
            const reason = `neither a segment nor a base has the revisions ${hole.first} to ${hole.last}`;
            this.lost = { time: Date.now(), reason };
            log(reason);
        }
        this.holes.shift();
        return true;
    }

    /** Copies the oldest missing revisions from the snapshot into the archive, and removes them from the hole. */
    private async copy(snapshot: SnapshotFile, hole: Hole, base: Backup, isUrgent: () => boolean): Promise<void> {
        const { history, first, last, notBefore } = hole;
        const time = Math.min(hole.time, base.time + SECOND);
        const { leases } = snapshot;
        const writer = new Writer(history, this.outbox, { revision: first - 1, time, notBefore, events: [] });
        for (const change of snapshot.changes(first, last)) {
            if (change.revision !== writer.last.revision + 1 || isUrgent()) {
                break;
            }
            await writer.add({ ...change, time, notBefore }, (id) => Promise.resolve(leases.get(id) ?? 0));
            await this.outbox.waitForUploads(1);
        }
        await writer.seal();
        await this.outbox.waitForUploads();
        hole.first = writer.stored + 1;
        log(`filled in the revisions ${first} to ${writer.stored} from base ${base.name}`);
    }
}
