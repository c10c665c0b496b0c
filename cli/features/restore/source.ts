/** What the user has asked to restore. */
import { pointSelector } from "../../../components/etcd-cluster/for-cli";
import { relativeSelector } from "../../backups/archiver";
import { openSnapshot, requireFile, type PlainSnapshot } from "../../backups/snapshot-forms";
import type { Cluster } from "../../cluster/cluster";
import { UsageError } from "../../terminal/errors";

export interface Source {
    /** As the user typed it. Absent if the user gave none, which means the newest point. */
    given?: string;
    /** As the restore Job expects it. */
    variable: string;
    /** The same command continues a request of the same purpose. */
    purpose: string;
    isFile: boolean;
    snapshot?: PlainSnapshot;
}

/** `maxBytes` bounds what a compressed file is unpacked to. */
export async function openSource(cluster: Cluster, given: string | undefined, maxBytes?: number): Promise<Source> {
    const [, prefix, text = ""] = /^\s*(backup|archive):(.*)/is.exec(given ?? "backup:latest") ?? [];
    if (prefix === undefined) {
        requireFile(given!, "A source in the store starts with backup:, as in backup:latest.");
        const snapshot = await openSnapshot(given!, maxBytes);
        return {
            given,
            variable: `upload:${snapshot.size}`,
            purpose: `restore ${snapshot.sha256}`,
            isFile: true,
            snapshot,
        };
    }
    const trimmed = text.trim().replace(/^latest$/i, "latest");
    const selector = pointSelector(trimmed) ?? relativeSelector(trimmed);
    if (selector === undefined) {
        throw new UsageError(
            `${trimmed} is neither latest, nor a time with its zone such as 2026-11-27T03:00:00Z, nor a duration such as 10m, nor a revision, nor a backup's name. For the possible ones, run: ${cluster.command("backup list")}`,
        );
    }
    return {
        given,
        variable: `${prefix.toLowerCase()}:${selector}`,
        purpose: `restore backup:${selector}`,
        isFile: false,
    };
}
