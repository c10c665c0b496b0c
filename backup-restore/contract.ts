/**
 * All that `etcd-cluster` and the component may know of this program: the steps of a backup, its queries, the status of a restore, and the names of backups and points. A query runs as
 * `archiver.sh QUERY ARGS...`, and prints each result as a line of JSON. Keys and values are in base64, and times in milliseconds.
 */
import type { KeyChange } from "../etcd-client/key-changes";
import type { Manifest } from "./catalogue/names";

export { formatStamp, isSafetyBackup, parseBackupName, parsePointName } from "./catalogue/names";
export { canonicalSize, parseQuantity } from "./quantity";

/**
 * The entry point in the archiver's container. With the argument `status`, it prints an `ArchiveStatus` without starting Node.js.
 * After `--attached`, a query ends when standard input closes.
 */
export const ARCHIVER_SCRIPT = "backup/archiver.sh";

/** The container that answers queries in a copy of the Job NAME-backup-list, where no archiver runs. */
export const LISTING_CONTAINER = "list-backups";

/**
 * The steps of a backup, in order, and whose credentials each needs. In a backup's pod, each is a container of that name. The archiver
 * and a restore run the same steps in their two containers.
 */
export const BACKUP_STEPS = [
    { name: "save", needs: "members" },
    { name: "copy", needs: "store" },
    { name: "verify", needs: "members" },
    { name: "publish", needs: "store" },
] as const;

export type BackupStep = (typeof BACKUP_STEPS)[number]["name"];

/** The data of the ConfigMap `NAME-backup`. */
export interface BackupResults {
    /** The UID of the Job that last started a step, and that step. */
    running?: string;
    /** The path of the newest verified backup, and the UID of the Job that took it. */
    proven?: string;
    "proven-run"?: string;
    /** When its snapshot was taken, in RFC 3339 format and as a Unix time. */
    "proven-taken"?: string;
    "proven-time"?: `${number}`;
    /** In bytes. */
    "proven-size"?: `${number}`;
    "proven-revision"?: `${number}`;
    /** The last failure as `CAUSE: TEXT`, the UID of its Job, and its Unix time. */
    failed?: string;
    "failed-run"?: string;
    "failed-time"?: `${number}`;
}

export interface Queries {
    /** Oldest first. A month may have a thousand bases, so `newest` lists only the last one of each cluster ID. */
    backups: { args: [bases: "all" | "newest", ...clusterIds: string[]]; result: ListedBackup };
    windows: { args: []; result: ListedWindow };
    /** The arguments are those of `choose` in choice/choose.ts. */
    resolve: { args: [source: string, ...clusterIds: string[]]; result: ListedPoint };
    history: {
        args: [key: string, clusterId: string, since: string, match: "key" | "prefix"];
        result: KeyChange | Unlisted;
    };
    /** The keys below a prefix in a backup or at a point, in the order of their bytes. Without a lease, `lease` is "0". */
    keys: { args: [name: string, prefix: string]; result: Record<"key" | "value" | "lease", string> };
}

export type Query = keyof Queries;

/** The last line of a complete answer. A stream through the API server can end early without an error. */
export const END = "end";

/** The exit code for a target that the user must change. */
export const EXIT_NOT_RESTORABLE = 3;

/** The response of the archiver's /status endpoint. */
export interface ArchiveStatus {
    /** Every write that was acknowledged more than this many seconds ago is in the store. */
    lagSeconds: number;
    revision?: number;
    /** Without a base, nothing of the current history can be restored. */
    hasBase: boolean;
    verified?: { revision: number; time: number };
    /** When a verification last passed. Unlike `verified`, this is kept after skipped revisions or a loss in the store. */
    lastVerifiedAt?: number;
    /** Every write up to `time` has at most this revision of this history. */
    current?: { history: string; revision: number; time: number };
    /** How many earlier revisions have no segment yet. */
    backlog?: number;
    /** The last gap in the history, or loss in the store. */
    gap?: { time: number; reason: string };
    startedAt: number;
    verifySeconds: number;
    problems: string[];
}

export interface NamedMoment {
    name: string;
    revision: number;
    time: number;
}

/** A backup, or a point of the continuous backups. The optional fields come from its manifest, or from that of the point's base. */
export interface ListedPoint extends NamedMoment {
    kind: "backup" | "archive";
    /** The `name` of the cluster that it was taken from. */
    cluster: string;
    clusterId: string;
    namespace?: string;
    /** PROJECT/STACK. */
    stack?: string;
    /** Whether this cluster or this stack wrote it. */
    isOwn: boolean;
    etcdVersion?: string;
    /** The database's size in bytes. */
    size?: number;
    warning?: string;
}

/** Every field but `manifest` and `isOwn` comes from the backup's path. */
export interface ListedBackup {
    cluster: string;
    clusterId: string;
    name: string;
    time: string;
    revision: string;
    /** Whether this cluster or this stack wrote it. */
    isOwn: boolean;
    /** Undefined if the manifest is not a JSON object. Anyone who can write to the store chooses its values. */
    manifest?: Manifest;
}

export interface ListedWindow {
    clusterId: string;
    from: NamedMoment;
    to: NamedMoment;
    /** Why the window's history began. */
    reason: string;
}

/** Revisions whose changes the archive lacks. Without `last`, they reach to the present. */
export interface Unlisted {
    first: number;
    last?: number;
}

/** The restore template of a stack with continuous backups has this annotation. */
export const CONTINUOUS = "etcd-cluster/continuous";

/** The container of the restore Job that runs commands/restore.ts. */
export const RESTORE_CONTAINER = "place";

/** The exit codes of that container after SIGKILL and SIGTERM. The Job then starts another pod, which continues the restore. */
export const EXIT_KILLED = 137;
export const EXIT_TERMINATED = 143;

/**
 * The shell's arguments for what the command may run in that container. `status` prints a `RestoreStatus`, and shows the Job that the
 * command still runs. `receive` takes the snapshot file from standard input.
 */
export const restoreScript = (request: string, step: RestoreStep): string[] => [
    "/scripts/backup/for-cli.sh",
    request,
    step,
];

export type RestoreStep = "status" | "receive";

/** The variables that the command sets in its copy of a template. */
export interface RestoreVariables {
    RECOVERY: string;
    /** `backup:SELECTOR`, `archive:SELECTOR` or `upload:BYTES`. */
    SOURCE: string;
    SOURCE_USERS: "yes" | "no";
    /** `own` leaves `recoverStore` out. */
    STORES?: "own";
}

/** The Job prepares the data, and publishes a plan. The command then writes its request, and only that lets the Job change anything. */
export interface RestoreStatus {
    /** What the Job waits for from the command. */
    needs: "nothing" | "file" | "confirmation";
    /** What it does meanwhile, for people to read. */
    doing?: string;
    prepared?: PreparedRestore;
}

/** Where the keys that a restore replaces are kept. It is `none` unless a cluster with keys serves. */
export type Safety = "store" | "file" | "none";

interface Amount {
    keys: number;
    /** The size of the database. */
    bytes: number;
}

/** What the Job has found in data that it has restored and tested. */
export interface PreparedRestore extends Amount {
    /** The name of the backup or point, or of a file's hash. */
    name: string;
    /** Both are absent for a file. The store `source` is that of `recoverStore`. */
    source?: ListedPoint;
    store?: "own" | "source";
    /** The name of a newer point in the stack's own store, which belongs to another cluster ID than the source. */
    newer?: string;
    confirmation: string;
    safety: Safety;
    /** Present if the cluster serves. */
    current?: Amount & { revision: number };
    /** The users other than root and those of `clients`. */
    users: { from: "source" | "cluster"; coming: string[]; leftOut: string[] };
}

/** The termination message of a failed restore is `CODE: TEXT`, and on a second line what has become of the data. */
export const formatRestoreFailure = (text: string, consequence: string): string => `${text}.\n${consequence}`;

/** The codes of faults on the way. Any other code is a reason why this source cannot be restored here. */
const FAULTS = ["store", "patience", "stopped", "pod", "file", "internal"];

/** A message without a code comes from Kubernetes. */
export function parseRestoreFailure(message: string): { text: string; isFault: boolean } {
    const [, code, text = message] = /^([a-z-]+): (.*)\.\n.*$/.exec(message) ?? [];
    return { text, isFault: code === undefined || FAULTS.includes(code) };
}
