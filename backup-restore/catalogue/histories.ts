/**
 * The names of the continuous backups. They are a stored format, and they alone decide what can be restored.
 *
 *     CLUSTER-ID/TIME-REVISION-HISTORY.db.gz, .json             a base: an ordinary backup, with the history's ID as its UID
 *     CLUSTER-ID/archive/TIME-REVISION-HISTORY.REASON/          a history: where and why it began
 *         HOUR/FIRST-LAST-MILLISECONDS-HASH.gz                  a segment: its revisions, when it ends, and its SHA-256
 *         HOUR/FIRST-LAST-MILLISECONDS-HASH.damaged             says that this segment does not count
 *         logins/MILLISECONDS-AUTH-REVISION.json                the users and roles from that time on
 *         MILLISECONDS-MILLISECONDS.clock                       says that the clock was set back from the first time to the second
 *
 * A history is one unbroken line of revisions. Even under one cluster ID, a revision may be used twice after a volume rollback, so
 * segments are only ever replayed onto a base of their own history.
 */
import { randomUUID } from "crypto";

import {
    groupBackups,
    BASE_UID,
    byAge,
    formatPointName,
    parsePointName,
    formatStamp,
    type Backup,
    type Moment,
    type StoredFile,
} from "./names";

export interface Segment extends StoredFile {
    first: number;
    last: number;
    time: number;
    hash: string;
}

export interface LoginsFile extends StoredFile {
    time: number;
    authRevision: number;
}

/** The clock was set back from `from` to `to`. A history's times never decrease, so those up to `from` may be too late. */
export interface ClockCorrection {
    from: number;
    to: number;
}

/** Why a history began. Every reason but `first` means a gap after the previous history. */
export const REASONS = {
    first: "archiving began",
    compacted: "the members compacted revisions that were not archived yet",
    diverged: "the members went back to an earlier revision",
    mismatch: "a replay of the previous history failed or did not match the members",
};
export type Reason = keyof typeof REASONS;

export interface History extends Moment {
    id: string;
    clusterId: string;
    reason: Reason;
    directory: string;
}

/** A history with its files, oldest first. */
export interface Contents extends History {
    bases: Backup[];
    /** The names of the hour directories, which hold the segments. */
    hours: string[];
    segments: Segment[];
    logins: LoginsFile[];
    corrections: ClockCorrection[];
    /** The last revision in the name of any segment, even of one that cannot be read. */
    listedUpTo?: number;
    /** The next history of the same cluster ID. */
    successor?: History;
    /** Every write up to `time` has at most this revision. Only the running archiver knows this, not the store. */
    current?: Moment;
}

const SUFFIX = String.raw`(?:\.[0-9a-f]{16}\.enc)?$`;
const HISTORY = new RegExp(String.raw`^([0-9a-f]+)/archive/([^./]+)\.(${Object.keys(REASONS).join("|")})(?=/)`);
const HOUR = /\/(\d{8}T\d\d)\/$/;
const SEGMENT = new RegExp(String.raw`/\d{8}T\d\d/(\d+)-(\d+)-(\d+)-([0-9a-f]{64})\.gz${SUFFIX}`);
const DAMAGED = new RegExp(String.raw`-([0-9a-f]{64})\.damaged${SUFFIX}`);
const LOGINS = new RegExp(String.raw`/logins/(\d+)-(\d+)\.json${SUFFIX}`);
const CORRECTION = new RegExp(String.raw`/(\d{1,15})-(\d{1,15})\.clock${SUFFIX}`);

const ENCRYPTED = /\.([0-9a-f]{16})\.enc$/;

/** The fingerprint of the key in the path of an encrypted file, or "". */
export const encryptionKeyId = (path: string): string => ENCRYPTED.exec(path)?.[1] ?? "";
export const withoutKey = (path: string): string => path.replace(ENCRYPTED, "");

export const hourStamp = (time: number): string => formatStamp(time).slice(0, 11);

export function newHistory(clusterId: string, start: Moment, reason: Reason): History {
    const id = `${BASE_UID}${randomUUID().slice(BASE_UID.length)}`;
    return {
        ...start,
        id,
        clusterId,
        reason,
        directory: `${clusterId}/archive/${formatPointName(start, id)}.${reason}`,
    };
}

export const segmentPath = (history: History, { first, last, time, hash }: Omit<Segment, keyof StoredFile>): string =>
    `${history.directory}/${hourStamp(time)}/${first}-${last}-${time}-${hash}.gz`;

export const damagePath = ({ path }: Segment): string => path.replace(/\.gz[^/]*$/, ".damaged");

export const loginsPath = (history: History, time: number, authRevision: number): string =>
    `${history.directory}/logins/${time}-${authRevision}.json`;

export const correctionPath = ({ directory }: History, { from, to }: ClockCorrection): string =>
    `${directory}/${from}-${to}.clock`;

/** The histories that these files or directories belong to, oldest first. */
export function groupHistories(files: StoredFile[]): Contents[] {
    const found = new Map<string, Contents>();
    for (const file of files) {
        const [directory, clusterId = "", name = "", reason] = HISTORY.exec(file.path) ?? [];
        const start = parsePointName(name);
        if (start) {
            const empty = {
                clusterId,
                directory: directory!,
                reason: reason as Reason,
                bases: [],
                hours: [],
                segments: [],
                logins: [],
                corrections: [],
            };
            found.set(start.id, found.get(start.id) ?? { ...start, ...empty });
            addFile(found.get(start.id)!, file);
        }
    }
    for (const backup of groupBackups(files)) {
        const history = found.get(parsePointName(backup.name)!.id);
        // The cluster may have been restored while the base was taken.
        if (history?.clusterId === backup.clusterId) {
            // A backup is named after its newest key, which is older than its revision if a deletion was compacted.
            history.bases.push({ ...backup, revision: Math.max(backup.revision, history.revision) });
        }
    }
    const damaged = new Set(files.flatMap(({ path }) => DAMAGED.exec(path)?.[1] ?? []));
    const histories = [...found.values()].sort(byAge);
    for (const [index, history] of histories.entries()) {
        history.listedUpTo = history.segments.reduce((end, { last }) => Math.max(end, last), 0);
        history.segments = history.segments.filter(({ hash }) => !damaged.has(hash));
        history.hours.sort();
        history.segments.sort((a, b) => a.first - b.first || a.last - b.last);
        history.logins.sort((a, b) => a.authRevision - b.authRevision || a.time - b.time);
        history.successor = histories.slice(index + 1).find(({ clusterId }) => clusterId === history.clusterId);
    }
    return histories;
}

function addFile({ hours, segments, logins, corrections }: Contents, file: StoredFile): void {
    const [, first, last, time, hash] = SEGMENT.exec(file.path) ?? [];
    const [, since, authRevision] = LOGINS.exec(file.path) ?? [];
    const [, from, to] = CORRECTION.exec(file.path) ?? [];
    hours.push(...(HOUR.exec(file.path)?.slice(1) ?? []));
    if (hash !== undefined) {
        segments.push({ ...file, first: Number(first), last: Number(last), time: Number(time), hash });
    } else if (authRevision !== undefined) {
        logins.push({ ...file, time: Number(since), authRevision: Number(authRevision) });
    } else if (from !== undefined) {
        corrections.push({ from: Number(from), to: Number(to) });
    }
}

/** The last revision that the sorted segments reach from `revision` without a hole. */
export const endOfRun = (segments: Segment[], revision: number): number =>
    segments.reduce((end, { first, last }) => (first <= end + 1 ? Math.max(end, last) : end), revision);

/** Estimates the cost of replaying a segment. One unit is the cost of one small revision. */
export const replayWork = ({ first, last, size }: Pick<Segment, "first" | "last" | "size">): number =>
    10 + last - first + size / 2048;
