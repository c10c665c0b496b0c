/** Resolves a user's selector to one revision of one history, or refuses with the nearest points that can be restored. */
import type { Contents } from "../catalogue/histories";
import { formatPointName, parsePointName, type Moment } from "../catalogue/names";
import { findWindows, type Window } from "../catalogue/windows";
import type { Archive, Target } from "../contents/archive";
import { readFirstIntact, TOLERANCE, type Revision } from "../contents/segments";
import type { NamedMoment } from "../contract";
import { formatTime } from "../support";

export interface Point extends Moment {
    history: Contents;
    name: string;
}

/** The user must choose another target. */
export class NotRestorable extends Error {}

/** `selector` is `latest`, a revision, a time in RFC 3339 format, or the name of a point. */
export function parseTarget(selector: string): Target {
    const revision = /^\d+$/.test(selector) ? Number(selector) : parsePointName(selector)?.revision;
    return revision === undefined
        ? { field: "time", value: selector === "latest" ? Infinity : Date.parse(selector) }
        : { field: "revision", value: revision };
}

export const pointAt = (history: Contents, { revision, time }: Moment): Point => ({
    history,
    revision,
    time,
    name: formatPointName({ revision, time }, history.id),
});

export const formatChoice = (kind: "backup" | "archive", { name, time, revision }: NamedMoment): string =>
    `${kind}:${name} (${formatTime(time)}, revision ${revision})`;

const formatChoices = (points: Point[]): string => points.map((point) => formatChoice("archive", point)).join(" or ");

/** Returns the point with that name, or undefined if no window has it. */
export function findNamedPoint({ histories }: Archive, name: string): Point | undefined {
    const named = parsePointName(name)!;
    const history = histories.find(({ id }) => id === named.id);
    const isHeld = history && findWindows(history).some((window) => contains(window, "revision", named.revision));
    return isHeld ? pointAt(history, named) : undefined;
}

/**
 * Returns the point at a time or a revision, or undefined if no window has it. It never answers with an ID outside `clusterIds`, which
 * are the newest first, because clusters may share a name.
 */
export async function findPoint(
    { histories }: Archive,
    { field, value }: Target,
    clusterIds: string[],
): Promise<Point | undefined> {
    const locate = (window: Window) =>
        field === "time" ? findPointAtTime(window, value) : findPointAtRevision(window, value);
    const matching = histories.flatMap(findWindows).filter((window) => contains(window, field, value));
    const id = clusterIds.find((each) => matching.some(({ history }) => history.clusterId === each));
    const own = matching.filter(({ history }) => history.clusterId === id);
    // Two archivers may have recorded the same time, but a revision may have been used twice.
    if (own.length > 1 && field === "revision") {
        const points = await Promise.all(own.map(locate));
        throw new NotRestorable(
            `revision ${value} is in several histories, so it needs a point's name. Choose ${formatChoices(points)}`,
        );
    }
    return own.length > 0 ? locate(own.at(-1)!) : undefined;
}

/** Warns if the point's history was abandoned after a failed verification. Only its bases are then known to be right. */
export function warningFor({ history, revision }: Point): string | undefined {
    const isSuspect =
        history.successor?.reason === "mismatch" && !history.bases.some((base) => base.revision === revision);
    return isSuspect ? "This history later failed its verification, so the result may be wrong" : undefined;
}

const contains = ({ from, to }: Window, field: keyof Moment, value: number): boolean =>
    from[field] <= value && value <= to[field];

async function fetchRevisionsAround({ history }: Window, revision: number): Promise<Revision[]> {
    const segments = history.segments.filter(({ first, last }) => first <= revision && revision <= last);
    return segments.length > 0 ? (await readFirstIntact(history, segments)).revisions : [];
}

async function findPointAtRevision(window: Window, revision: number): Promise<Point> {
    const seen = (await fetchRevisionsAround(window, revision)).find((each) => each.revision === revision);
    return pointAt(window.history, { revision, time: Math.max(seen?.time ?? 0, window.from.time) });
}

async function findPointAtTime(window: Window, time: number): Promise<Point> {
    const { history, from, to } = window;
    const ended = history.segments.filter((segment) => segment.time <= time && segment.last <= to.revision);
    // Earlier segments may have expired.
    const start = history.segments.find(({ last }) => last >= from.revision)?.first ?? Infinity;
    const known = ended.reduce((newest, { last }) => Math.max(newest, last), Math.min(start - 1, from.revision));
    const revisions = await fetchRevisionsAround(window, known + 1);
    const next = revisions.find((each) => each.revision > known && each.time > time);
    const revision = next ? next.revision - 1 : Math.max(known, from.revision);
    if (revision < from.revision) {
        throw new NotRestorable(
            `the oldest base was taken just after that time. The nearest is ${formatChoices([pointAt(history, from)])}`,
        );
    }
    const correction = history.corrections.find((each) => time <= each.from);
    if (correction) {
        throw new NotRestorable(
            `the archiver's clock was set back from ${formatTime(correction.from)} to ${formatTime(correction.to)}, so the times of its revisions may be too late. Choose a revision, which etcd-cluster history shows. If the clock was still right at your time, choose ${formatChoices([pointAt(history, { revision, time })])}`,
        );
    }
    if (next && next.notBefore > 0 && next.notBefore + TOLERANCE < time) {
        throw new NotRestorable(
            `the archiver was not watching from ${formatTime(next.notBefore)} to ${formatTime(next.time)}, so it does not know when those revisions were written. Choose a revision, a later time, or ${formatChoices([pointAt(history, { revision, time: next.notBefore })])}`,
        );
    }
    return pointAt(history, { revision, time });
}
