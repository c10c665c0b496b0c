/**
 * Formats the output of scripts/backup/list.sh. Anyone who can write to the store chooses its paths and manifests, so no value
 * reaches the terminal unchecked.
 */
import { sizeOf, table } from "../support/output";

/** "backup NAME/CLUSTER_ID/STEM MANIFEST". A stem consists of a time, a revision and a pod's UID. */
const LINE = /^backup ([^ /]+)\/([0-9a-f]+)\/((\d{8}T\d{6}Z)-(\d+)-[0-9a-f-]{36})(?: (.*))?$/s;
const UNKNOWN = "unknown";
const MAX_CELL_LENGTH = 100;

export interface ListedBackup {
    /** The cluster's name and ID, the time and the revision come from the path, by which a restore chooses too. */
    cluster: string;
    clusterId: string;
    name: string;
    time: string;
    revision: string;
    /** Undefined if it is not a JSON object. */
    manifest?: Record<string, unknown>;
}

/** The backups in the pod's log, oldest first. */
export function backupsIn(log: string): ListedBackup[] {
    const backups = log.split("\n").flatMap((line) => {
        const [, cluster, clusterId, name, time, revision, json = ""] = LINE.exec(line) ?? [];
        return name ? [{ cluster, clusterId, name, time, revision, manifest: objectIn(json) } as ListedBackup] : [];
    });
    return backups.sort((a, b) => a.time.localeCompare(b.time) || Number(a.revision) - Number(b.revision));
}

function objectIn(json: string): Record<string, unknown> | undefined {
    try {
        const value: unknown = JSON.parse(json);
        return value && typeof value === "object" && !Array.isArray(value) ? { ...value } : undefined;
    } catch {
        return undefined;
    }
}

/** A cell has no spaces, so it cannot pose as the columns after it. */
function word(value: unknown, absent = UNKNOWN): string {
    if (typeof value !== "string" || value === "") {
        return absent;
    }
    const text = value.replace(/[^!-~]/gu, "?");
    return text.length > MAX_CELL_LENGTH ? `${text.slice(0, MAX_CELL_LENGTH)}...` : text;
}

const sizeCell = (bytes: unknown): string =>
    Number.isSafeInteger(bytes) && Number(bytes) >= 0 ? sizeOf(Number(bytes)) : UNKNOWN;

const COLUMNS: Record<string, (backup: ListedBackup) => string> = {
    TIME: ({ time }) => time.replace(/^(....)(..)(..T..)(..)/, "$1-$2-$3:$4:"),
    "DB-SIZE": ({ manifest }) => sizeCell(manifest?.size),
    // Older backups are not compressed, and record only one size.
    STORED: ({ manifest }) => sizeCell(manifest?.storedSize ?? manifest?.size),
    REVISION: ({ revision }) => word(revision),
    ETCD: ({ manifest }) => word(manifest?.etcdVersion),
    NAMESPACE: ({ manifest }) => word(manifest?.namespace),
    STACK: ({ manifest }) => word(manifest?.stack),
    CLUSTER: ({ cluster }) => word(cluster),
    "CLUSTER-ID": ({ clusterId }) => word(clusterId),
    KEY: ({ manifest }) => word(manifest?.keyFingerprint, manifest ? "-" : UNKNOWN),
    recoverSnapshot: ({ name }) => `backup:${name}`,
};

/** A header and one line per backup. The column of key fingerprints appears only if a backup is encrypted. */
export function backupTable(backups: ListedBackup[]): string {
    const hasKeys = backups.some(({ manifest }) => manifest?.keyFingerprint);
    const columns = Object.entries(COLUMNS).filter(([title]) => hasKeys || title !== "KEY");
    const rows = backups.map((backup) => columns.map(([, cellOf]) => cellOf(backup)));
    return table([columns.map(([title]) => title), ...rows]);
}
