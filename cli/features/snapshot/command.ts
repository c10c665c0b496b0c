/** `snapshot save` and `snapshot upload`. */
import * as path from "path";

import type { Command } from "commander";

import { UPLOADED } from "../../../components/etcd-cluster/for-cli";
import { upload } from "../../backups/snapshot-file";
import { BARE_DATABASE, openSnapshot } from "../../backups/snapshot-forms";
import type { Cluster } from "../../cluster/cluster";
import { memberAt, readView } from "../../cluster/view";
import { add, memberOption } from "../../command-line";
import { EXIT } from "../../terminal/errors";
import { print, log, type OutputOptions } from "../../terminal/output";
import { saveSnapshot } from "./save";

type Options = OutputOptions & { member?: number };

export function addSnapshot(program: Command): void {
    const snapshot = program.command("snapshot").description("Saves or uploads a snapshot file");
    add(
        snapshot,
        "save",
        "Saves a snapshot to a local file, and checks its hash. It needs a quorum, unless the volume comes from another namespace.",
        ["snapshot save snapshot.db", "snapshot save nightly.db --overwrite"],
        saveSnapshot,
    )
        .addOption(memberOption("a follower"))
        .option("--overwrite", "replace the file if it exists, once the new snapshot is complete")
        .argument("<file>");
    add(
        snapshot,
        "upload",
        "Copies a snapshot file to a member's volume, and checks its hash. Its name there is snapshot.db.",
        ["snapshot upload snapshot.db"],
        uploadSnapshot,
    )
        .addOption(memberOption("member 0"))
        .argument("<file>");
}

async function uploadSnapshot(cluster: Cluster, options: Options, file: string): Promise<number> {
    const { path: plain, isBareDatabase, ...snapshot } = await openSnapshot(file);
    if (isBareDatabase) {
        log(BARE_DATABASE);
    }
    const member = memberAt(await readView(cluster), options.member ?? 0);
    const where = `${member.name}:${await upload(cluster, member, plain, snapshot)}`;
    print(options, { file: where, ...snapshot }, `uploaded ${path.basename(file)} to ${where}`);
    const ordinal = member.ordinal === 0 ? "" : ` and recoverFrom to ${member.ordinal}`;
    log(`To restore it with Pulumi, set recoverSnapshot to ${UPLOADED}${ordinal}.`);
    return EXIT.ok;
}
