/** `history`: a key's changes, from the continuous backups. */
import { Readable } from "stream";

import { InvalidArgumentError, type Command } from "commander";

import type { KeyChange } from "../../../archiver/contract";
import { millisecondsAgo } from "../../../components/etcd-cluster/for-cli";
import { previousClusterIds, recordedClusterId, query } from "../../backups/archiver";
import { base64, shown } from "../../backups/key-text";
import type { Cluster } from "../../cluster/cluster";
import { readView } from "../../cluster/view";
import { add } from "../../command-line";
import { EXIT } from "../../terminal/errors";
import { printJsonArray, print, log, table, type OutputOptions } from "../../terminal/output";

export function addHistory(program: Command): void {
    add(
        program,
        "history",
        "Lists a key's changes from the continuous backups, also those that etcd has compacted.",
        ["history /orders/17 --since 2h"],
        history,
    )
        .argument("<key>")
        .option("--since <duration>", "read only that far back, which is faster", duration)
        .option("--cluster-id <id>", "read the time before a restore; backup list shows the IDs", clusterId);
}

function clusterId(text: string): string {
    if (!/^[0-9a-f]{1,16}$/i.test(text.trim())) {
        throw new InvalidArgumentError("Use a value from the column CLUSTER-ID of backup list.");
    }
    return text.trim().toLowerCase();
}

function duration(text: string): number {
    if (Number.isNaN(millisecondsAgo(text.trim()))) {
        throw new InvalidArgumentError("Use a duration such as 30m, 2h or 1d.");
    }
    return millisecondsAgo(text.trim());
}

/** `since` is in milliseconds before now. */
async function history(
    cluster: Cluster,
    options: OutputOptions & { since?: number; clusterId?: string },
    key: string,
): Promise<number> {
    const view = await readView(cluster);
    const since = options.since === undefined ? 0 : Date.now() - options.since;
    const id = options.clusterId ?? recordedClusterId(view);
    const previousIds = options.clusterId === undefined ? previousClusterIds(view) : [];
    async function* changes(): AsyncGenerator<KeyChange> {
        for (const each of [id, ...previousIds].reverse()) {
            yield* query(view, "history", [base64(key), each, String(since)]);
        }
    }
    if (options.output === "json") {
        await printJsonArray(changes());
        return EXIT.ok;
    }
    const rows = await Readable.from(changes(), { highWaterMark: 1 }).map(formatRow).toArray();
    if (rows.length > 0) {
        print(options, undefined, table([["TIME", "REVISION", "CHANGE", "VALUE"], ...(rows as string[][])]));
    } else {
        log(
            `- no change of exactly this key was found in cluster ${id}. For the time before a restore, pass the earlier --cluster-id from: ${cluster.command("backup list")}`,
        );
    }
    return EXIT.ok;
}

const formatRow = ({ time, revision, value, lease }: KeyChange): string[] => [
    new Date(time).toISOString(),
    String(revision),
    value === undefined ? "delete" : lease ? "put with lease" : "put",
    shown(value ?? ""),
];
