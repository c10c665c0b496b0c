/**
 * The names and manifests of backups, which are a stored format. The component and `etcd-cluster` use this module too, so it imports
 * nothing.
 *
 *     CLUSTER-ID/TIME-REVISION-UID.db[.gz][.enc]     a snapshot
 *     CLUSTER-ID/TIME-REVISION-UID.json              its manifest, without which it is no backup
 */

/** A revision, and a time in milliseconds at which it was current. */
export interface Moment {
    revision: number;
    time: number;
}

export interface StoredFile {
    /** Relative to the store's directory for the cluster's name. A directory's path ends with a slash. */
    path: string;
    size: number;
}

export interface Backup extends Moment {
    name: string;
    clusterId: string;
    /** The name of its cluster, if that is not this cluster's. The paths are then relative to the store's root. */
    cluster?: string;
    /** The paths of the manifest and the snapshot, in that order. */
    files: string[];
    sizes: number[];
}

/** The manifest's fields that programs read. Older backups lack some, and any writer to the store may have changed them. */
export interface Manifest {
    revision?: number;
    keys?: number;
    sha256?: string;
    size?: number;
    storedSize?: number;
    keyFingerprint?: string;
    etcdVersion?: string;
    namespace?: string;
    stack?: string;
    reason?: string;
}

/** The prefix of a base's UID. The retention of scheduled backups skips such backups, and leaves them to the archiver. */
export const BASE_UID = "00000000";

const NAME = /^(\d{8}T\d{6}Z)-(\d+)-([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})$/;
const EXTENSION = /\.(json|db(\.gz)?(\.enc)?)$/;

export const formatStamp = (time: number): string => new Date(time).toISOString().replace(/[-:]|\.\d+/g, "");

/** A point of the continuous backups is named like a backup, so that a rollback is confirmed in the same way. */
export const formatPointName = ({ time, revision }: Moment, id: string): string =>
    `${formatStamp(time)}-${revision}-${id}`;

/** Parses the name of a backup or a point. `id` is the UID of the pod that took the backup, or the ID of a history. */
export function parsePointName(name: string): (Moment & { id: string }) | undefined {
    const [, stamp, revision, id] = NAME.exec(name) ?? [];
    const time = Date.parse(stamp?.replace(/^(....)(..)(..T..)(..)/, "$1-$2-$3:$4:") ?? "");
    return Number.isNaN(time) ? undefined : { time, revision: Number(revision), id: id! };
}

/** The backup's name, from that name or from the name of one of its files. */
export function parseBackupName(text: string): string | undefined {
    const name = text.replace(EXTENSION, "");
    return parsePointName(name) && name;
}

export const isBase = ({ name }: Pick<Backup, "name">): boolean => parsePointName(name)!.id.startsWith(BASE_UID);

export const byAge = (a: Moment, b: Moment): number => a.time - b.time || a.revision - b.revision;

/** The backups that have both a snapshot and a manifest, oldest first. */
export function groupBackups(files: StoredFile[]): Backup[] {
    const found = new Map<string, Backup>();
    for (const { path, size } of files) {
        const [, clusterId, file = ""] = /^([0-9a-f]+)\/([^/]+)$/.exec(path) ?? [];
        const name = parseBackupName(file);
        if (name !== undefined && name !== file) {
            const { time, revision: named } = parsePointName(name)!;
            // A name has the revision of the newest key, which is 0 without a write. etcd is at 1 then.
            const revision = Math.max(1, named);
            const backup = found.get(name) ?? { name, clusterId: clusterId!, time, revision, files: [], sizes: [] };
            const index = file.endsWith(".json") ? 0 : 1;
            backup.files[index] = path;
            backup.sizes[index] = size;
            found.set(name, backup);
        }
    }
    return [...found.values()].filter((backup) => backup.files.filter(Boolean).length === 2).sort(byAge);
}

/** Whether the backup has the data from just before a rollback. */
export const isSafetyBackup = ({ reason }: Manifest = {}): boolean =>
    typeof reason === "string" && reason.startsWith("before a rollback");

/** Returns undefined unless the text is a JSON object. */
export function parseManifest(text: string): Manifest | undefined {
    try {
        const value: unknown = JSON.parse(text);
        return typeof value === "object" && value !== null && !Array.isArray(value) ? value : undefined;
    } catch {
        return undefined;
    }
}

/** Older backups are not compressed, and record only one size. */
export const storedBytes = (manifest?: Manifest): number | undefined => manifest?.storedSize ?? manifest?.size;
