/** `history`: a key's changes, from the continuous backups. */
import type { KeyChange } from "../../archiver/protocol";
import { previousClusterIds, recordedClusterId, query } from "../archive/pod";
import { base64, shown } from "../archive/text";
import type { Cluster } from "../cluster/cluster";
import { readView } from "../cluster/view";
import { EXIT } from "../support/errors";
import { print, log, table, type OutputOptions } from "../support/output";

/** `since` is in milliseconds before now. */
export async function history(
    cluster: Cluster,
    options: OutputOptions & { since?: number; clusterId?: string },
    key: string,
): Promise<number> {
    const view = await readView(cluster);
    const since = options.since === undefined ? 0 : Date.now() - options.since;
    const id = options.clusterId ?? recordedClusterId(view);
    const previousIds = options.clusterId === undefined ? previousClusterIds(view) : [];
    const changes: KeyChange[] = [];
    for (const each of [id, ...previousIds].reverse()) {
        for await (const change of query<KeyChange>(view, ["history", base64(key), each, String(since)])) {
            changes.push(change);
        }
    }
    const rows = changes.map(({ time, revision, value, lease }) => [
        new Date(time).toISOString(),
        String(revision),
        value === undefined ? "delete" : lease ? "put with lease" : "put",
        shown(value ?? ""),
    ]);
    if (changes.length > 0 || options.output === "json") {
        print(options, changes, table([["TIME", "REVISION", "CHANGE", "VALUE"], ...rows]));
    } else {
        log(
            `- no change of exactly this key was found in cluster ${id}. For the time before a restore, pass the earlier --cluster-id from: ${cluster.command("backup list")}`,
        );
    }
    return EXIT.ok;
}
