/** `snapshot save` and `snapshot upload`. */
import * as path from "path";

import type { Command } from "commander";

import { UPLOADED } from "../../../components/etcd-cluster/for-cli";
import { upload } from "../../backups/snapshot-file";
import { BARE_DATABASE, openSnapshot } from "../../backups/snapshot-forms";
import type { Cluster } from "../../cluster/cluster";
import { hasSafetyCopy } from "../../cluster/safety-copies";
import { memberAt, readView } from "../../cluster/view";
import { add, memberOption } from "../../command-line";
import { saveSafetyCopy, throwIfSafetyCopyIsLost } from "../../recovery/safety-copy";
import { refuseToReplace, type OverwriteOptions } from "../../support/local-file";
import { EXIT, Refusal } from "../../terminal/errors";
import { print, log, type OutputOptions } from "../../terminal/output";
import { printSaved, saveSnapshot } from "./save";

type Options = OutputOptions & { member?: number };
type SaveOptions = Options & OverwriteOptions & { safetyCopy?: boolean };

export function addSnapshot(program: Command): void {
    const snapshot = program.command("snapshot").description("Saves or uploads a snapshot file");
    add(
        snapshot,
        "save",
        "Saves a snapshot to a local file, and checks its hash. It needs a quorum, unless the volume comes from another namespace.",
        ["snapshot save snapshot.db", "snapshot save nightly.db --overwrite"],
        (cluster, options: SaveOptions, file: string) =>
            (options.safetyCopy ? moveSafetyCopy : saveSnapshot)(cluster, options, file),
    )
        .addOption(memberOption("a follower"))
        .option("--overwrite", "replace the file if it exists, once the new snapshot is complete")
        .option(
            "--safety-copy",
            "if a rollback could not save the data that it replaced, move that from the member's volume instead",
        )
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

async function moveSafetyCopy(cluster: Cluster, options: SaveOptions, file: string): Promise<number> {
    refuseToReplace(file, options);
    const view = await readView(cluster);
    const members = options.member === undefined ? view.members : [memberAt(view, options.member)];
    const member = members.find(hasSafetyCopy);
    if (!member) {
        await throwIfSafetyCopyIsLost(view);
        const silent = members.find(({ report }) => !report);
        throw silent
            ? new Refusal(
                  `${silent.name} does not answer, and no other member has a safety copy.`,
                  cluster.command("doctor"),
              )
            : new Refusal(
                  "no member has a safety copy. A rollback leaves one only if it cannot save it as a backup or a file.",
              );
    }
    const saved = await saveSafetyCopy(view, member, member.report!.safetyCopies![0]!, file);
    printSaved(options, file, saved);
    return EXIT.ok;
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
