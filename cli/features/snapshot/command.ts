/** `snapshot save` and `snapshot upload`. */
import * as fs from "fs";
import * as path from "path";

import type { Command } from "commander";

import { checkSnapshot, transfer, upload, UPLOADED } from "../../backups/snapshot-file";
import { ETCDCTL, execArguments, type Cluster } from "../../cluster/cluster";
import { DATA_ROOT, RESERVE_BYTES } from "../../cluster/pod-report";
import { isFromOtherNamespace, memberAt, readView, type Member, type View } from "../../cluster/view";
import { add, memberOption } from "../../command-line";
import { refuseToReplace, type OverwriteOptions } from "../../support/local-file";
import { EXIT, Refusal } from "../../terminal/errors";
import { print, quoted, log, formatSize, type OutputOptions } from "../../terminal/output";

type Options = OutputOptions & { member?: number };

/** Streams a snapshot from the pod. Its file is unlinked first, so an interrupted download leaves nothing on the volume. */
const SAVE = `file=${DATA_ROOT}/saving.$$.db
trap 'rm -f "$file" "$file.part"' EXIT
sh ${ETCDCTL} snapshot save "$file" >&2 && exec 3<"$file" && rm "$file" && cat <&3`;

/** Streams a fenced member's database, which nothing changes, and then its hash. Together they are a snapshot. */
const COPY = `cd ${DATA_ROOT}/default.etcd/member/snap && cat db && sha256sum <db | cut -c 1-64 | xxd -r -p`;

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

async function saveSnapshot(cluster: Cluster, options: Options & OverwriteOptions, file: string): Promise<number> {
    refuseToReplace(file, options);
    const view = await readView(cluster);
    const member = options.member === undefined ? chooseSnapshotSource(view) : memberAt(view, options.member);
    const { name, report } = member;
    const isCopy = isFromOtherNamespace(member);
    if (!report || !(report.hasQuorum || isCopy)) {
        throw new Refusal(`a snapshot needs a member with a quorum. Next: ${cluster.command("doctor")}`);
    }
    if (!isCopy && report.freeBytes < report.metrics!.dbSize + RESERVE_BYTES) {
        throw new Refusal(
            `the volume of ${name} has too little free space for a temporary copy. Use your own etcdctl instead: ${cluster.command(`connect -- etcdctl snapshot save ${quoted(file)}`)}`,
        );
    }
    const part = `${file}.part`;
    // A concurrent run may still write to the old one, which must not become the saved file.
    fs.rmSync(part, { force: true });
    const descriptor = fs.openSync(part, "wx", 0o600);
    try {
        log(
            isCopy
                ? `- copying the database of ${name}. It lacks the writes that are only in its WAL`
                : `- saving ${formatSize(report.metrics!.dbSize)} from ${name}`,
        );
        await transfer(
            cluster,
            execArguments(name, ["-c", isCopy ? COPY : SAVE]),
            ["ignore", descriptor],
            () => `${formatSize(fs.fstatSync(descriptor).size)} received`,
        );
        fs.fsyncSync(descriptor);
        const saved = await checkSnapshot(part);
        refuseToReplace(file, options);
        fs.renameSync(part, file);
        print(options, { file, ...saved }, `saved ${file}: ${formatSize(saved.size)}, SHA-256 ${saved.sha256}`);
        return EXIT.ok;
    } finally {
        fs.closeSync(descriptor);
        fs.rmSync(part, { force: true });
    }
}

/** Prefers a follower, to spare the leader. */
function chooseSnapshotSource({ members }: View): Pick<Member, "name" | "report"> {
    const serving = members.filter(({ report }) => report?.hasQuorum);
    return serving.find(({ report }) => report?.metrics?.role === "follower") ?? serving[0] ?? { name: "" };
}

async function uploadSnapshot(cluster: Cluster, options: Options, file: string): Promise<number> {
    const snapshot = await checkSnapshot(file);
    const member = memberAt(await readView(cluster), options.member ?? 0);
    await upload(cluster, member, file, snapshot);
    const where = `${member.name}:${DATA_ROOT}/${UPLOADED}`;
    print(options, { file: where, ...snapshot }, `uploaded ${path.basename(file)} to ${where}`);
    log(`To restore it with Pulumi, set recoverFrom to ${member.ordinal} and recoverSnapshot to ${UPLOADED}.`);
    return EXIT.ok;
}
