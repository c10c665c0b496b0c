/** Lists only the parts of the archive that a query or a restore needs. */
import { hourStamp, type Contents } from "../catalogue/histories";
import type { Backup, Moment } from "../catalogue/names";
import { findWindows } from "../catalogue/windows";
import { DAY, log } from "../support";
import { isBefore, listDirectories, listOverview, LOGINS, SKEW } from "./listing";
import { readCachedRuns, mergeRuns } from "./outline";
import { fetchUsable, fetchUsableAmong } from "./usable";

/** How many hour directories one listing covers. The limit bounds the memory. */
export const HOURS_AT_ONCE = 24;

export interface Archive {
    histories: Contents[];
    backups: Backup[];
    /** Why files of the store were left out. */
    flaws?: string[];
}

/** A time or a revision. The latest write is at the time Infinity. */
export interface Target {
    field: keyof Moment;
    value: number;
}

/**
 * Lists, for each history, the bases on either side of the target and the segments that lead to it. These show whether the target
 * can be restored, or else which points are nearest. `spares` is the number of earlier bases to add as fallbacks.
 */
export async function listAround(target: Target, spares = 0): Promise<Archive> {
    const { histories: all, backups } = await listOverview();
    const histories: Contents[] = [];
    const flaws: string[] = [];
    for (const history of await fetchUsableAmong(all, ({ bases }) => basesAround(bases, target, spares))) {
        const hours = hoursFor(history, target);
        const listed = await fetchUsable(await listDirectories(history, hours ? [...hours, LOGINS] : []));
        const { segments, logins, listedUpTo } = listed;
        histories.push({ ...history, segments, logins, listedUpTo });
        flaws.push(...history.flaws, ...listed.flaws);
    }
    return { histories, backups, flaws: [...new Set(flaws)] };
}

/** A base is named after the time when it began, so it may hold somewhat later writes. */
function basesAround(bases: Backup[], { field, value }: Target, spares: number): Backup[] {
    const earlier = bases.filter((base) => base[field] < (field === "time" ? value - SKEW : value)).length;
    const notLater = bases.filter((base) => base[field] <= value).length;
    return bases.slice(Math.max(0, earlier - 1 - spares), notLater + 1);
}

/** The hour directories to list for the target, or undefined if the history has nothing up to the target. */
function hoursFor({ bases, hours }: Contents, { field, value }: Target): string[] | undefined {
    if (!bases[0] || bases[0][field] > value) {
        // This history's last segment may show that another history does not have the latest write.
        return value === Infinity ? hours.slice(-1) : undefined;
    }
    const until = field === "time" ? value : (bases.find(({ revision }) => revision >= value)?.time ?? Infinity);
    const later = hours.filter((hour) => !isBefore(hour, bases[0]!.time));
    // The first write after the target may be in a much later hour.
    const upTo = later.filter((hour) => until === Infinity || hour <= hourStamp(until + SKEW));
    return later.slice(0, upTo.length + 1);
}

/** Lists every history with only the bases at the ends of its windows, and with consecutive segments merged into runs. */
export async function listOutline(maxAge = DAY): Promise<Contents[]> {
    const outlines: Contents[] = [];
    for (const history of (await listOverview()).histories) {
        const cached = history.hours.map((hour) => readCachedRuns(history, hour, maxAge));
        const runs = cached.flatMap((each) => each ?? []);
        for (const unknown = history.hours.filter((_, index) => !cached[index]); unknown.length > 0;) {
            if (unknown.length > HOURS_AT_ONCE) {
                log(`listing ${unknown.length} more hours of history ${history.id}`);
            }
            runs.push(...mergeRuns((await listDirectories(history, unknown.splice(0, HOURS_AT_ONCE))).segments));
        }
        const readable = await fetchUsable({ ...history, bases: [], segments: runs.sort((a, b) => a.first - b.first) });
        outlines.push({ ...history, segments: readable.segments });
    }
    return fetchUsableAmong(outlines, (history) => {
        const ends = new Set(findWindows(history).flatMap(({ from, to }) => [from.time, to.time]));
        return history.bases.filter(({ time }) => ends.has(time));
    });
}
