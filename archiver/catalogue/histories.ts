/**
 * The names in the store. They are a stored format, and they alone decide what can be restored.
 *
 *     CLUSTER-ID/TIME-REVISION-HISTORY.db.gz, .json             a base: an ordinary backup, with the history's ID as its UID
 *     CLUSTER-ID/archive/TIME-REVISION-HISTORY.REASON/          a history: where and why it began
 *         HOUR/FIRST-LAST-MILLISECONDS-HASH.gz                  a segment: its revisions, when it ends, and its SHA-256
 *         HOUR/FIRST-LAST-MILLISECONDS-HASH.damaged             says that this segment does not count
 *         logins/MILLISECONDS-AUTH-REVISION.json                the users and roles from that time on
 *
 * A history is one unbroken line of revisions. Even under one cluster ID, a revision may be used twice after a volume rollback, so
 * segments are only ever replayed onto a base of their own history.
 */
import { randomUUID } from "crypto";

import type { StoredFile } from "../store/client";

/** A revision, and a time in milliseconds at which it was current. */
export interface Moment {
    revision: number;
    time: number;
}

export interface Backup extends Moment {
    name: string;
    clusterId: string;
    /** The manifest comes first. */
    files: string[];
    sizes: number[];
}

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

/** Every reason but `first` is a gap. */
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
    segments: Segment[];
    logins: LoginsFile[];
    /** The last revision in the name of any segment, even of one that cannot be read. */
    listedUpTo?: number;
    /** The next history of the same cluster ID. */
    successor?: History;
    /** From the running archiver: no write up to this time has a later revision. The store cannot show that. */
    current?: Moment;
}

const STEM = String.raw`(\d{8}T\d{6}Z)-(\d+)-([0-9a-f-]{36})`;
const SUFFIX = String.raw`(?:\.[0-9a-f]{16}\.enc)?$`;
const BACKUP = new RegExp(String.raw`^([0-9a-f]+)/(${STEM})\.(json|db(?:\.gz)?(?:\.enc)?)$`);
const HISTORY = new RegExp(String.raw`^([0-9a-f]+)/archive/${STEM}\.(${Object.keys(REASONS).join("|")})(?=/)`);
const SEGMENT = new RegExp(String.raw`/\d{8}T\d\d/(\d+)-(\d+)-(\d+)-([0-9a-f]{64})\.gz${SUFFIX}`);
const DAMAGED = new RegExp(String.raw`-([0-9a-f]{64})\.damaged${SUFFIX}`);
const LOGINS = new RegExp(String.raw`/logins/(\d+)-(\d+)\.json${SUFFIX}`);

const stampOf = (time: number): string => new Date(time).toISOString().replace(/[-:]|\.\d+/g, "");
const timeOf = (stamp: string): number => Date.parse(stamp.replace(/^(....)(..)(..T..)(..)/, "$1-$2-$3:$4:"));
export const hourOf = (time: number): string => stampOf(time).slice(0, 11);

/** The name of a point in a history. It has the form of a backup's name, so that a rollback is confirmed in the same way. */
export const nameOf = ({ time, revision }: Moment, id: string): string => `${stampOf(time)}-${revision}-${id}`;

export function pointIn(name: string): (Moment & { id: string }) | undefined {
    const [, stamp, revision, id] = new RegExp(`^${STEM}$`).exec(name) ?? [];
    return id === undefined ? undefined : { time: timeOf(stamp!), revision: Number(revision), id };
}

export function newHistory(clusterId: string, start: Moment, reason: Reason): History {
    // By these zeros, scripts/backup/publish.sh knows the bases that it must not delete.
    const id = `00000000${randomUUID().slice(8)}`;
    return { ...start, id, clusterId, reason, directory: `${clusterId}/archive/${nameOf(start, id)}.${reason}` };
}

export const segmentPath = (history: History, { first, last, time, hash }: Omit<Segment, keyof StoredFile>): string =>
    `${history.directory}/${hourOf(time)}/${first}-${last}-${time}-${hash}.gz`;

export const damagePath = ({ path }: Segment): string => path.replace(/\.gz[^/]*$/, ".damaged");

export const loginsPath = (history: History, time: number, authRevision: number): string =>
    `${history.directory}/logins/${time}-${authRevision}.json`;

/** The backups that have both a snapshot and a manifest, oldest first. */
export function backupsIn(files: StoredFile[]): Backup[] {
    const found = new Map<string, Backup>();
    for (const { path, size } of files) {
        const [, clusterId, name, , , , extension] = BACKUP.exec(path) ?? [];
        if (name !== undefined) {
            const { time, revision } = pointIn(name)!;
            const backup = found.get(name) ?? { name, clusterId: clusterId!, time, revision, files: [], sizes: [] };
            const index = extension === "json" ? 0 : 1;
            [backup.files[index], backup.sizes[index]] = [path, size];
            found.set(name, backup);
        }
    }
    const verified = [...found.values()].filter((backup) => backup.files.filter(Boolean).length === 2);
    return verified.sort((a, b) => a.time - b.time || a.revision - b.revision);
}

/** The histories that these files or directories belong to, oldest first. */
export function historiesIn(files: StoredFile[]): Contents[] {
    const found = new Map<string, Contents>();
    for (const file of files) {
        const [directory, clusterId, stamp, revision, id, reason] = HISTORY.exec(file.path) ?? [];
        if (id === undefined) {
            continue;
        }
        const history = found.get(id) ?? {
            ...{ id, clusterId: clusterId!, directory: directory!, reason: reason as Reason },
            ...{ time: timeOf(stamp!), revision: Number(revision), bases: [], segments: [], logins: [] },
        };
        found.set(id, history);
        addFile(history, file);
    }
    for (const backup of backupsIn(files)) {
        const history = found.get(pointIn(backup.name)!.id);
        // The cluster may have been restored while the base was taken.
        if (history?.clusterId === backup.clusterId) {
            // A backup is named after its newest key, which is older than its revision if a deletion was compacted.
            history.bases.push({ ...backup, revision: Math.max(backup.revision, history.revision) });
        }
    }
    const damaged = new Set(files.flatMap(({ path }) => DAMAGED.exec(path)?.[1] ?? []));
    const histories = [...found.values()].sort((a, b) => a.time - b.time || a.revision - b.revision);
    for (const [index, history] of histories.entries()) {
        history.listedUpTo = history.segments.reduce((end, { last }) => Math.max(end, last), 0);
        history.segments = history.segments.filter(({ hash }) => !damaged.has(hash));
        history.segments.sort((a, b) => a.first - b.first || a.last - b.last);
        history.logins.sort((a, b) => a.authRevision - b.authRevision || a.time - b.time);
        history.successor = histories.slice(index + 1).find(({ clusterId }) => clusterId === history.clusterId);
    }
    return histories;
}

function addFile({ segments, logins }: Contents, file: StoredFile): void {
    const [, first, last, time, hash] = SEGMENT.exec(file.path) ?? [];
    const [, since, authRevision] = LOGINS.exec(file.path) ?? [];
    if (hash !== undefined) {
        segments.push({ ...file, first: Number(first), last: Number(last), time: Number(time), hash });
    } else if (authRevision !== undefined) {
        logins.push({ ...file, time: Number(since), authRevision: Number(authRevision) });
    }
}

/** The effort of replaying a segment, in small revisions. */
export const workOf = ({ first, last, size }: Pick<Segment, "first" | "last" | "size">): number =>
    10 + last - first + size / 2048;
