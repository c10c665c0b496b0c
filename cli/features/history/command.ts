/** `history`: the changes of a key, or of the keys below a prefix. */
import { InvalidArgumentError, type Command } from "commander";

import { millisecondsAgo } from "../../../components/etcd-cluster/for-cli";
import type { KeyChange } from "../../../etcd-client/key-changes";
import { isContinuous } from "../../backups/archiver";
import { shown } from "../../backups/key-text";
import type { Cluster } from "../../cluster/cluster";
import { readView } from "../../cluster/view";
import { add } from "../../command-line";
import { EXIT, Refusal } from "../../terminal/errors";
import { printJsonArray, print, log, table, type OutputOptions } from "../../terminal/output";
import { Changes, type Scope } from "./changes";

/** A longer list is printed as several tables, so that its rows are not all held. */
const TABLE_ROWS = 1000;

type Options = OutputOptions & Scope & { prefix?: boolean };

export function addHistory(program: Command): void {
    add(
        program,
        "history",
        "Lists the changes of a key or a prefix, with their revisions. Continuous backups add their times, and the changes that etcd has compacted.",
        ["history --prefix /orders/", "history /orders/17 --since 2h"],
        history,
    )
        .argument("<key>")
        .option("--prefix", "list all keys that start with the key")
        .option("--since <duration>", "read the continuous backups only that far back, which is faster", duration)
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

async function history(cluster: Cluster, options: Options, key: string): Promise<number> {
    const view = await readView(cluster);
    const isPrefix = options.prefix ?? false;
    const changes = new Changes(view, { key: Buffer.from(key), isPrefix }, options);
    if (options.output === "json") {
        await printJsonArray(complete(changes));
    } else if ((await printTables(complete(changes), isPrefix)) === 0) {
        const earlier = `. For the time before a restore, pass the earlier --cluster-id from: ${cluster.command("backup list")}`;
        const what = isPrefix ? "a key with this prefix" : "exactly this key";
        log(`- no change of ${what} was found${isContinuous(view) ? earlier : ""}`);
    }
    return EXIT.ok;
}

/** Yields the changes that could be read, and then throws if some are missing. */
async function* complete(changes: Changes): AsyncGenerator<KeyChange> {
    yield* changes;
    if (changes.failure) {
        const cause = changes.failure instanceof Refusal ? changes.failure.reason : changes.failure.message;
        throw new Error(`the list is incomplete, because the continuous backups could not be read: ${cause}`);
    }
}

/** Returns the number of changes. */
async function printTables(changes: AsyncIterable<KeyChange>, withKeys: boolean): Promise<number> {
    const heading = ["TIME", "REVISION", "CHANGE", ...(withKeys ? ["KEY"] : []), "VALUE"];
    const rows: string[][] = [];
    const flush = () => print({}, undefined, table([heading, ...rows.splice(0)]));
    let count = 0;
    try {
        for await (const change of changes) {
            count++;
            rows.push(formatRow(change, withKeys));
            if (rows.length === TABLE_ROWS) {
                flush();
            }
        }
    } finally {
        if (rows.length > 0) {
            flush();
        }
    }
    return count;
}

const formatRow = ({ time, revision, key, value, lease }: KeyChange, withKey: boolean): string[] => [
    time === undefined ? "-" : new Date(time).toISOString(),
    String(revision),
    value === undefined ? "delete" : lease ? "put with lease" : "put",
    ...(withKey ? [shown(key)] : []),
    shown(value ?? ""),
];
