/**
 * Checks by listings alone that the store still has the archiver's uploads. A lifecycle rule or a person may have deleted files or
 * an encryption key. A failed listing throws an ordinary error, so it never counts as a loss.
 */
import { damagePath, endOfRun, hourStamp, type Contents, type History, type Segment } from "../catalogue/histories";
import { byAge, type Backup } from "../catalogue/names";
import { isBefore, listHistories, listHours, listDirectories, listSince } from "../contents/listing";
import { fetchAllUsable, fetchUsable, type Usable } from "../contents/usable";
import { DAY, HOUR, log, MINUTE } from "../support";
import type { Outbox } from "./outbox";
import { basesToKeep } from "./retention";
import type { Writer } from "./writer";

/** The time to check the whole recovery window once. It is under a day, so that late rounds still finish within one. */
const PASS = 20 * HOUR;

/** The store lacks the newest base, or a file that a restore of the newest writes needs. */
export class StoreLoss extends Error {}

export interface Gap {
    time: number;
    reason: string;
}

/** Revisions that have no segment, and the segments around them. */
export interface Missing {
    history: History;
    first: number;
    last: number;
    before?: Segment;
    after: Segment;
}

/** An hour directory to check. `previous` is the directory before it. */
interface Hour {
    history: Contents;
    /** The window starts at this base. */
    start: Backup;
    previous?: string;
    hour: string;
}

/** Lists the newest base and the segments after it. Throws a StoreLoss unless they reach the last uploaded revision. */
export async function fetchNewest(writer: Writer, check = (history: Usable) => history): Promise<Usable> {
    const { history, stored } = writer;
    const base = (await listHistories(history.clusterId)).find(({ id }) => id === history.id)?.bases.at(-1);
    const listed = await listSince(history, base?.time ?? Date.now());
    const found = check(await fetchUsable({ ...listed, bases: base ? [base] : [] }));
    if (!found.bases[0]) {
        throw new StoreLoss(found.flaws[0] ?? `the store has no base of history ${history.id}`);
    }
    const end = endOfRun(found.segments, found.bases[0].revision);
    if (end < stored) {
        throw new StoreLoss(found.flaws[0] ?? `the store has no intact segment with revision ${end + 1}`);
    }
    return found;
}

export class Audit {
    loss?: Gap;
    /** The size of each segment since the newest base, by path, as the verification read it. */
    private sizes = new Map<string, number>();
    private newest?: Backup;
    private bases: Contents[] = [];
    private remaining: Hour[] = [];
    private perRound = 0;
    private readonly reported = new Set<string>();

    constructor(
        private readonly outbox: Outbox,
        private readonly window: number,
        private readonly interval: number,
    ) {}

    /** Returns the newest base, or throws a StoreLoss. */
    async checkNewest(writer: Writer): Promise<Backup> {
        const known = this.newest;
        const hadLogins = this.outbox.isEmpty && writer.logins !== undefined;
        try {
            const { bases } = await fetchNewest(writer, (history) => {
                // A history without files has no directory. Clearing `logins` makes the recorder upload a logins file again.
                if (hadLogins && history.logins.length === 0) {
                    writer.logins = undefined;
                }
                return this.withoutResized(history);
            });
            this.newest = bases[0]!;
            if (known && known.time > this.newest.time && known.name.endsWith(writer.history.id)) {
                throw new StoreLoss(`base ${known.name} is no longer in the store`);
            }
            return this.newest;
        } catch (error) {
            if (error instanceof StoreLoss) {
                this.loss = { time: Date.now(), reason: error.message };
            }
            throw error;
        }
    }

    recordSize({ path, size }: Segment): void {
        this.sizes.set(path, size);
    }

    /** Uploads a .damaged file that hides the segment from listings, because the store may forbid deleting the segment. */
    markDamaged(segment: Segment): void {
        log(`segment ${segment.path} is damaged`);
        this.outbox.add(damagePath(segment), Buffer.from("damaged\n"), Date.now());
    }

    /** Checks the next hours of the window, newest first. Returns the holes that it has not returned before. */
    async checkOlder({ clusterId }: History): Promise<Missing[]> {
        if (this.remaining.length === 0) {
            this.remaining = await this.listHours(await this.checkBases(clusterId));
            this.perRound = Math.ceil((this.remaining.length * this.interval) / PASS);
        }
        const found: Missing[] = [];
        for (const hour of this.remaining.slice(-this.perRound)) {
            found.push(...(await findMissing(hour, Date.now() - this.window)));
        }
        this.remaining.splice(-this.perRound);
        return found.filter(({ history, last }) => this.markReported(`${history.id} ${last}`));
    }

    /** Returns false if the hole was reported before. */
    private markReported(text: string): boolean {
        const isNew = !this.reported.has(text);
        this.reported.add(text);
        return isNew;
    }

    private withoutResized(history: Usable): Usable {
        const resized = history.segments.filter(({ path, size }) => size !== (this.sizes.get(path) ?? size));
        resized.forEach((segment) => this.markDamaged(segment));
        this.sizes = new Map(history.segments.map(({ path, size }) => [path, this.sizes.get(path) ?? size]));
        return { ...history, segments: history.segments.filter((segment) => !resized.includes(segment)) };
    }

    /** Reports lost bases. Returns the histories that reach into the recovery window, with the bases that the window needs. */
    private async checkBases(clusterId: string): Promise<Contents[]> {
        const histories = await fetchAllUsable(await listHistories(clusterId));
        // Look ahead, because another archiver's retention may already have deleted a base that is about to expire.
        const soon = Date.now() + 10 * MINUTE;
        const needed = (all: Contents[]) =>
            all
                .filter(({ successor }) => (successor?.time ?? soon) > soon - this.window)
                .map((history) => ({ ...history, bases: basesToKeep(history.bases, soon, this.window) }));
        const kept = histories.flatMap(({ bases }) => bases);
        // Retention thins older bases to one for each hour.
        const stillExists = ({ name, time }: Backup) =>
            kept.some((base) => base.name === name || (time < soon - DAY && hourStamp(base.time) === hourStamp(time)));
        const known = this.bases.filter((history) => history.clusterId === clusterId);
        for (const { id, bases } of needed(known.map((history) => withAdditions(history, histories)))) {
            for (const { name } of bases.filter((base) => !stillExists(base))) {
                const flaw = histories.find((history) => history.id === id)?.flaws[0];
                this.loss = { time: Date.now(), reason: flaw ?? `base ${name} is no longer in the store` };
                log(this.loss.reason);
            }
        }
        this.bases = histories;
        return needed(histories);
    }

    private async listHours(histories: Contents[]): Promise<Hour[]> {
        const all: Hour[] = [];
        for (const history of histories.filter(({ bases }) => bases.length > 0)) {
            const start = history.bases[0]!;
            const hours = (await listHours(history)).filter((hour) => !isBefore(hour, start.time));
            all.push(...hours.map((hour, index) => ({ history, start, previous: hours[index - 1], hour })));
        }
        return all;
    }
}

/** Adds the bases and the successor that appeared since the last pass, because they let retention delete older bases. */
function withAdditions(known: Contents, current: Contents[]): Contents {
    const listed = current.find(({ id }) => id === known.id)?.bases ?? [];
    const added = listed.filter(({ name }) => !known.bases.some((base) => base.name === name));
    const successor = known.successor ?? current.find(({ time }) => time > known.time);
    return { ...known, successor, bases: [...known.bases, ...added].sort(byAge) };
}

/** Finds the holes that end in this hour directory, and after `since`. */
async function findMissing({ history, start, previous, hour }: Hour, since: number): Promise<Missing[]> {
    const earlier = previous === undefined ? [] : (await listDirectories(history, [previous])).segments;
    const listed = await listDirectories(history, [hour]);
    const readable = new Set((await fetchUsable(listed)).segments);
    let before = earlier.sort((a, b) => a.last - b.last).at(-1);
    let end = Math.max(start.revision, before?.last ?? 0);
    const found: Missing[] = [];
    for (const after of listed.segments) {
        const last = readable.has(after) ? after.first - 1 : after.last;
        if (last > end) {
            found.push({ history, first: end + 1, last, before, after });
        }
        if (after.last > end) {
            before = after;
            end = after.last;
        }
    }
    // It is no hole if retention has emptied the previous hour since the pass began.
    const hasExpired = previous !== undefined && earlier.length === 0 && isBefore(previous, since);
    return found.filter(({ after }) => after.time > since && !hasExpired);
}
