/** What scripts/backup/list.sh is asked, and what it prints. Anyone who can write to the store chooses its paths and manifests. */
import { byAge, formatStamp, parseManifest, parsePointName, type Manifest } from "../../../archiver/contract";

export const LISTING_CONTAINER = "list-backups";

/** The variables of the container. With a selector, it lists only the backup that the restore Job would choose. */
export type ListingQuery =
    { BASES: "all" | "newest" } | { BACKUP_SELECTOR: string; CLUSTER_ID: string; PREVIOUS_CLUSTER_IDS: string };

/** Every field but `manifest` comes from the backup's path. */
export interface ListedBackup {
    /** The name of the StatefulSet. */
    cluster: string;
    clusterId: string;
    name: string;
    time: string;
    revision: string;
    /** Undefined if the manifest is not a JSON object. */
    manifest?: Manifest;
}

export interface BackupListing {
    /** Oldest first. */
    backups: ListedBackup[];
    /** The latest backup that the selector matches, if it was not chosen because an earlier one has a higher revision. */
    ambiguous?: string;
}

/** "backup CLUSTER/CLUSTER-ID/NAME MANIFEST" */
const BACKUP_LINE = /^backup ([^ /]+)\/([0-9a-f]+)\/([^ ]+)(?: (.*))?$/s;

export function parseListing(log: string): BackupListing {
    const lines = log.split("\n");
    const found = lines.flatMap((line) => {
        const [, cluster = "", clusterId = "", name = "", json = ""] = BACKUP_LINE.exec(line) ?? [];
        const point = parsePointName(name);
        return point ? [{ cluster, clusterId, name, time: point.time, revision: point.revision, json }] : [];
    });
    const backups = found.sort(byAge).map(({ time, revision, json, ...path }) => ({
        ...path,
        time: formatStamp(time),
        revision: String(revision),
        manifest: parseManifest(json),
    }));
    return { backups, ambiguous: lines.find((line) => line.startsWith("ambiguous "))?.split(" ")[1] };
}
