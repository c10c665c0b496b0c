/** `usage`: what fills the database. It reads a snapshot, which costs a member less than range requests and also has the history. */
import type { Command } from "commander";

import { withSnapshot } from "../../../etcd-client/snapshot-file";
import { fetchSnapshot } from "../../backups/snapshot-file";
import { openSnapshot } from "../../backups/snapshot-forms";
import type { Selection } from "../../cluster/cluster";
import { withMember } from "../../cluster/connection";
import { quotaBytes, readView } from "../../cluster/view";
import { described, running } from "../../command-line";
import { selectCluster } from "../../stack/connect";
import { EXIT } from "../../terminal/errors";
import { print, type OutputOptions } from "../../terminal/output";
import { measureUsage } from "./measure";
import { describeUsage } from "./text";

type Options = OutputOptions & Selection & { prefix?: string };

interface Source {
    path: string;
    quotaBytes?: number;
}

export function addUsage(program: Command): void {
    described(
        program,
        "usage",
        "Shows what fills the database. It lists live data and history by prefix with the clients that may write there, the most rewritten keys, the leases, and what reclaim would free. It prints no value. With a snapshot file, it needs no cluster.",
        ["usage", "usage --prefix /orders/", "usage snapshot.db"],
    )
        .argument("[file]")
        .option("--prefix <prefix>", "list only the keys that start with this, one level deeper")
        .action(running(usage));
}

async function usage(options: Options, file?: string): Promise<number> {
    const source: Source = file === undefined ? await fetchFromCluster(options) : await openSnapshot(file);
    const result = await withSnapshot(source.path, (snapshot) =>
        measureUsage(snapshot, Buffer.from(options.prefix ?? "")),
    );
    print(options, { quotaBytes: source.quotaBytes, ...result }, describeUsage(result, source.quotaBytes));
    return EXIT.ok;
}

async function fetchFromCluster(selection: Selection): Promise<Source> {
    const cluster = await selectCluster(selection, false);
    const view = await cluster.adaptErrors(readView(cluster));
    return { path: await withMember(view, fetchSnapshot), quotaBytes: quotaBytes(view) };
}
