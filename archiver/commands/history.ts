/** `history`: one key's changes, from the segments and then from the members. It logs every range that it could not read. */
import { decodeEvent } from "../../etcd-client/messages";
import { endOfRun, type Contents, type Segment } from "../catalogue/histories";
import type { Moment } from "../catalogue/names";
import { HOURS_AT_ONCE } from "../contents/archive";
import { isBefore, listDirectories, listOverview } from "../contents/listing";
import { readRevisions, type Revision } from "../contents/segments";
import { fetchUsable } from "../contents/usable";
import { withMember } from "../etcd/members";
import { Watch } from "../record/watch";
import { log, errorMessage, formatTime, SECOND, Timer } from "../support";
import { emit } from "./queries";

/** The most revisions to read from a member. A longer watch would slow the member. */
const MAX_UNARCHIVED = 10_000;
const PROGRESS_INTERVAL = 5 * SECOND;

type Use = (revision: Omit<Revision, "notBefore">) => Promise<void>;

export async function printHistory(encodedKey: string, clusterId: string, since: string): Promise<void> {
    const key = Buffer.from(encodedKey, "base64");
    const progress = new Timer(PROGRESS_INTERVAL);
    const use: Use = async ({ revision, time, events }) => {
        if (progress.isDue) {
            progress.set(PROGRESS_INTERVAL);
            log(`reading the changes of ${formatTime(time)}. --since makes this faster`);
        }
        // Decoding every event would take several times as long.
        const candidates = events.filter((event) => time >= Number(since) && event.includes(key));
        for (const { isDelete, kv } of candidates.map(decodeEvent).filter((event) => event.kv.key.equals(key))) {
            const value = isDelete ? undefined : kv.value.toString("base64");
            await emit<"history">({ revision, time, value, lease: kv.lease === "0" ? undefined : kv.lease });
        }
    };
    let end: number | undefined;
    for (const history of (await listOverview(clusterId)).histories) {
        warnAboutHole(end, history, Number(since));
        end = await readSegments(history, Number(since), use);
    }
    if (end !== undefined) {
        await readMembers(clusterId, end, use).catch((error: unknown) =>
            log(`warning: changes after revision ${end} are not listed: ${errorMessage(error)}`),
        );
    }
}

/** Warns about missing revisions after `end`, up to and including `until`. */
function warnAboutHole(end: number | undefined, until: Moment, since: number): void {
    if (end !== undefined && end < until.revision && until.time >= since) {
        log(
            `warning: the revisions ${end + 1} to ${until.revision} are not in the archive, so their changes are not listed`,
        );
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

/** Returns the last revision that has a segment. */
async function readSegments(history: Contents, since: number, use: Use): Promise<number> {
    const start = history.bases[0]?.revision ?? history.revision;
    let end: number | undefined;
    for await (const segments of listSegmentsSince(history, since)) {
        for (const segment of segments) {
            // Retention deletes the segments before the oldest base.
            end ??= Math.min(start, segment.first - 1);
            if (segment.last > end && segment.time >= since) {
                warnAboutHole(end, { revision: segment.first - 1, time: segment.time }, since);
                const from: number = Math.max(end, segment.first - 1);
                end = endOfRun(segments, from);
                await readRevisions(history, segments, { from, to: end }, use);
            }
            end = Math.max(end, segment.last);
        }
    }
    return end ?? start;
}

/** Reads the revisions that are not archived yet from a member. Events carry no time, so they get the current time. */
const readMembers = (clusterId: string, after: number, use: Use): Promise<void> =>
    withMember(async (etcd) => {
        const position = await etcd.position();
        const behind = position.clusterId === clusterId ? position.revision - after : 0;
        if (behind > MAX_UNARCHIVED || (behind > 0 && (await etcd.hasCompacted(after + 1)))) {
            throw new Error("the archiver is too far behind");
        }
        const watch = new Watch(etcd, after + 1, { onCurrent: () => {}, maxBacklog: () => 2 * MAX_UNARCHIVED });
        for await (const change of behind > 0 ? watch.changes(behind) : []) {
            await use({ ...change, time: Date.now() });
            if (change.revision >= position.revision) {
                return;
            }
        }
    });
