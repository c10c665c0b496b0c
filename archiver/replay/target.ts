/** Resolves a user's selector to one revision of one history, or refuses with the nearest points that can be restored. */
import type { Contents } from "../catalogue/histories";
import { formatPointName, parsePointName, type Moment } from "../catalogue/names";
import { findWindows, type Window } from "../catalogue/windows";
import type { Archive, Target } from "../contents/archive";
import { readFirstIntact, TOLERANCE, type Revision } from "../contents/segments";
import { errorMessage, formatTime } from "../support";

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

const pointAt = (history: Contents, { revision, time }: Moment): Point => ({
    history,
    revision,
    time,
    name: formatPointName({ revision, time }, history.id),
});

const formatChoices = (points: Point[]): string =>
    points
        .map(({ name, time, revision }) => `archive:${name} (${formatTime(time)}, revision ${revision})`)
        .join(" or ");

/**
 * Only a point's name selects an ID outside `clusterIds`, because clusters may share a name. Those are the cluster's own, which is
 * `none` in a new stack, and then the ones that it had before its recoveries.
 */
export const resolve = (archive: Archive, selector: string, ...clusterIds: string[]): Promise<Point> =>
    find(archive, selector, clusterIds).catch((error: unknown) => {
        const flaws = error instanceof NotRestorable ? (archive.flaws ?? []).slice(0, 3) : [];
        throw flaws.length > 0 ? new NotRestorable(`${errorMessage(error)}. In the store, ${flaws.join("; ")}`) : error;
    });

async function find(archive: Archive, selector: string, clusterIds: string[]): Promise<Point> {
    const all = archive.histories.flatMap(findWindows);
    if (all.length === 0) {
        throw new NotRestorable("the store has no continuous backup of this cluster. Use backup:latest instead");
    }
    const named = parsePointName(selector);
    if (named) {
        const own = all.filter(({ history }) => history.id === named.id);
        const window = own.find((each) => contains(each, "revision", named.revision));
        if (!window) {
            throw outsideWindowsError(selector, own.length > 0 ? own : all, "revision", named.revision);
        }
        return pointAt(window.history, named);
    }
    const ids = [...new Set(all.map(({ history }) => history.clusterId))];
    // A newer cluster may have backups, but no window.
    const stored = new Set([...archive.histories, ...archive.backups].map(({ clusterId }) => clusterId));
    const ownIds = clusterIds[0] === "none" && stored.size === 1 ? ids : clusterIds;
    if (selector === "latest") {
        const id = ownIds.find((each) => stored.has(each));
        const own = all.filter(({ history }) => history.clusterId === id);
        if (own.length > 0) {
            return findLatestPoint(archive, own);
        }
        const ends = ids.map((each) => findHistoryEnd(all, each));
        return refuseAmbiguous(selector, id, ends);
    }
    const { field, value } = parseTarget(selector);
    const locate = (window: Window) =>
        field === "time" ? findPointAtTime(window, value) : findPointAtRevision(window, value);
    const matching = all.filter((window) => contains(window, field, value));
    const id = ownIds.find((each) => matching.some(({ history }) => history.clusterId === each));
    const ownMatching = matching.filter(({ history }) => history.clusterId === id);
    // Two archivers may have recorded the same time, but a revision may have been used twice.
    if (ownMatching.length === 1 || (ownMatching.length > 1 && field === "time")) {
        return locate(ownMatching.at(-1)!);
    }
    if (matching.length === 0) {
        throw outsideWindowsError(selector, all, field, value);
    }
    return refuseAmbiguous(selector, id, await Promise.all(matching.map(locate)));
}

/** Warns if the point's history was abandoned after a failed verification. Only its bases are then known to be right. */
export function warningFor({ history, revision }: Point): string | undefined {
    const isSuspect =
        history.successor?.reason === "mismatch" && !history.bases.some((base) => base.revision === revision);
    return isSuspect ? "This history later failed its verification, so the result may be wrong" : undefined;
}

const contains = ({ from, to }: Window, field: keyof Moment, value: number): boolean =>
    from[field] <= value && value <= to[field];

function refuseAmbiguous(selector: string, ownId: string | undefined, points: Point[]): never {
    const cause = points.some(({ history }) => history.clusterId === ownId)
        ? "is in several histories, so it needs a point's name"
        : "belongs to another cluster ID, so it needs a point's name: every restore creates a new ID, and clusters may share a name";
    throw new NotRestorable(
        `archive:${selector} ${cause}. Choose ${points.map((point) => `${formatChoices([point])} of cluster ${point.history.clusterId}`).join(" or ")}`,
    );
}

function outsideWindowsError(selector: string, windows: Window[], field: keyof Moment, value: number): NotRestorable {
    const ends = windows.flatMap(({ history, from, to }) => [pointAt(history, from), pointAt(history, to)]);
    ends.sort((a, b) => a[field] - b[field]);
    const before = ends.filter((end) => end[field] <= value).at(-1);
    const after = ends.find((end) => end[field] > value);
    const cause = !before
        ? "it is before the oldest base"
        : !after
          ? "it is after the last time or revision that is known to be archived"
          : "it is in a gap";
    return new NotRestorable(
        `archive:${selector} is outside the windows that can be restored: ${cause}. The nearest is ${formatChoices([before, after].filter((end) => end !== undefined))}`,
    );
}

function findHistoryEnd(windows: Window[], clusterId: string): Point {
    const own = windows.filter(({ history }) => history.clusterId === clusterId);
    const { history, to } = own.sort((a, b) => a.to.time - b.to.time).at(-1)!;
    return pointAt(history, to);
}

/** Returns the end of the newest window, or refuses if the store shows that there were later writes. */
function findLatestPoint({ histories, backups }: Archive, own: Window[]): Point {
    const end = findHistoryEnd(own, own[0]!.history.clusterId);
    const { clusterId } = end.history;
    const isLater = (time: number, revision: number) => time > end.time + TOLERANCE && revision !== end.revision;
    const backup = backups.filter((each) => each.clusterId === clusterId && each.revision > end.revision).at(-1);
    if (backup && isLater(backup.time, backup.revision)) {
        throw new NotRestorable(
            `the archive ends before the newest backup. Choose backup:${backup.name} or ${formatChoices([end])}`,
        );
    }
    const isCutOff = histories.some((history) =>
        history === end.history
            ? Math.max(history.listedUpTo ?? 0, history.current?.revision ?? 0) > end.revision
            : history.clusterId === clusterId &&
              (isLater(history.time, history.revision) ||
                  history.segments.some(({ time, last }) => isLater(time, last))),
    );
    if (isCutOff) {
        throw new NotRestorable(
            `the latest writes cannot be restored, because a segment or a base is missing. The nearest is ${formatChoices([end])}`,
        );
    }
    // Users may have changed since the last write.
    return pointAt(end.history, { ...end, time: Math.max(end.time, end.history.logins.at(-1)?.time ?? 0) });
}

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
