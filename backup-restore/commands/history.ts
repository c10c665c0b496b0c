/** `history`: the changes of a key or a prefix, from the segments and then from the members. It prints each range that it could not read. */
import { matchingEvents, toKeyChange } from "../../etcd-client/key-changes";
import { endOfRun, type Contents, type Segment } from "../catalogue/histories";
import type { Moment } from "../catalogue/names";
import { HOURS_AT_ONCE } from "../contents/archive";
import { isBefore, listDirectories, listOverview } from "../contents/listing";
import { readRevisions } from "../contents/segments";
import { fetchUsable } from "../contents/usable";
import { withMember } from "../etcd/members";
import { Watch } from "../record/watch";
import { log, formatTime, SECOND, Timer } from "../support";
import { emit } from "./queries";

/** The most revisions to read from a member. A longer watch would slow the member. */
const MAX_UNARCHIVED = 10_000;
const PROGRESS_INTERVAL = 5 * SECOND;

/** A member's events have no time. */
type Use = (revision: { time?: number; events: Buffer[] }) => Promise<void>;

export async function printHistory(key: string, clusterId: string, since: string, match: string): Promise<void> {
    const filter = { key: Buffer.from(key, "base64"), isPrefix: match === "prefix" };
    const progress = new Timer(PROGRESS_INTERVAL);
    const use: Use = async ({ time, events }) => {
        if (time !== undefined && progress.isDue) {
            progress.set(PROGRESS_INTERVAL);
            log(`reading the changes of ${formatTime(time)}. --since makes this faster`);
        }
        for (const event of (time ?? Infinity) >= Number(since) ? matchingEvents(events, filter) : []) {
            await emit<"history">(toKeyChange(event, time));
        }
    };
    // Revision 1 is the empty database.
    let end = 1;
    for (const history of (await listOverview(clusterId)).histories) {
        end = await readSegments(history, end, Number(since), use);
    }
    await readMembers(clusterId, end, use);
}

/** Reports the missing revisions after `end`, up to and including `until`. */
async function reportHole(end: number, until: Moment, since: number): Promise<void> {
    if (end < until.revision && until.time >= since) {
        await emit<"history">({ first: end + 1, last: until.revision });
    }
}

/** Yields the segments in batches. It starts one hour directory before `since`, to detect a hole at the start. */
async function* listSegmentsSince(history: Contents, since: number): AsyncGenerator<Segment[]> {
    const earlier = history.hours.filter((hour) => isBefore(hour, since)).length;
    const reported = new Set<string>();
    for (const hours = history.hours.slice(Math.max(0, earlier - 1)); hours.length > 0;) {
        const listed = await fetchUsable(await listDirectories(history, hours.splice(0, HOURS_AT_ONCE)));
        for (const flaw of listed.flaws.filter((each) => !reported.has(each))) {
            reported.add(flaw);
            log(`warning: in the store, ${flaw}`);
        }
        yield listed.segments;
    }
}

/** Returns the last revision that has a segment. `previousEnd` is that of the history before this one. */
async function readSegments(history: Contents, previousEnd: number, since: number, use: Use): Promise<number> {
    const start = history.bases[0] ?? history;
    const begin = async (revision: number) => {
        await reportHole(previousEnd, { revision, time: start.time }, since);
        return revision;
    };
    let end: number | undefined;
    for await (const segments of listSegmentsSince(history, since)) {
        for (const segment of segments) {
            // Retention deletes the segments before the oldest base.
            end ??= await begin(Math.min(start.revision, segment.first - 1));
            if (segment.last > end && segment.time >= since) {
                await reportHole(end, { revision: segment.first - 1, time: segment.time }, since);
                const from: number = Math.max(end, segment.first - 1);
                end = endOfRun(segments, from);
                await readRevisions(history, segments, { from, to: end }, use);
            }
            end = Math.max(end, segment.last);
        }
    }
    return end ?? begin(start.revision);
}

/** Reads the revisions that are not archived yet from a member. If that fails, the command reads etcd itself, and says why it cannot. */
async function readMembers(clusterId: string, after: number, use: Use): Promise<void> {
    let end = after;
    await withMember(async (etcd) => {
        const position = await etcd.position();
        const behind = position.clusterId === clusterId ? position.revision - after : 0;
        if (behind > MAX_UNARCHIVED || (behind > 0 && (await etcd.hasCompacted(after + 1)))) {
            throw new Error("the archiver is too far behind");
        }
        const watch = new Watch(etcd, after + 1, { onCurrent: () => {}, maxBacklog: () => 2 * MAX_UNARCHIVED });
        for await (const change of behind > 0 ? watch.changes(behind) : []) {
            await use(change);
            end = change.revision;
            if (end >= position.revision) {
                return;
            }
        }
    }).catch(() => emit<"history">({ first: end + 1 }));
}
