/** `snapshot save` and `snapshot upload`. A stream through the API server can end early without an error, so both compare hashes. */
import { createHash } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { ETCDCTL, execArguments, type Cluster } from "../cluster/cluster";
import { extractError, waitForExit, succeeding } from "../cluster/kubectl";
import { DATA_ROOT, RESERVE_BYTES } from "../cluster/pod-report";
import { parseReason } from "../cluster/reason";
import { memberAt, readView, type Member, type View } from "../cluster/view";
import { EXIT, Refusal, UsageError } from "../support/errors";
import { print, quoted, say, formatSize, type OutputOptions } from "../support/output";

type Options = OutputOptions & { member?: number };

/** The file's name on the volume. It is fixed, so that no upload can replace one of the member's own files. */
export const UPLOADED = "snapshot.db";
const HASH_BYTES = 32;
const PROGRESS_MS = 10_000;

/** Streams a snapshot from the pod. Its file is unlinked first, so an interrupted download leaves nothing on the volume. */
const SAVE = `file=${DATA_ROOT}/saving.$$.db
trap 'rm -f "$file" "$file.part"' EXIT
sh ${ETCDCTL} snapshot save "$file" >&2 && exec 3<"$file" && rm "$file" && cat <&3`;

/** Streams a fenced member's database, which nothing changes, and then its hash. Together they are a snapshot. */
const COPY = `cd ${DATA_ROOT}/default.etcd/member/snap && cat db && sha256sum <db | cut -c 1-64 | xxd -r -p`;

/** The shell keeps the output open: containerd 1.6 cuts the input of a process that closes it. */
const RECEIVE = `cd ${DATA_ROOT} && dd of=${UPLOADED}.part bs=1M conv=fsync; exit`;
const ACCEPT = `cd ${DATA_ROOT} && [ "$(sha256sum <${UPLOADED}.part | cut -c 1-64)" = "$1" ] && mv ${UPLOADED}.part "$2" && exit
rm -f ${UPLOADED}.part; echo 'the copy has another SHA-256; run the command again' >&2; exit 1`;

export async function saveSnapshot(cluster: Cluster, options: Options, file: string): Promise<number> {
    const view = await readView(cluster);
    const { name, report } = options.member === undefined ? chooseSnapshotSource(view) : memberAt(view, options.member);
    const isCopy = parseReason(report?.status ?? "").code === "held-other-namespace";
    if (!report || !(report.hasQuorum || isCopy)) {
        throw new Refusal(`a snapshot needs a member with a quorum. Next: ${cluster.command("doctor")}`);
    }
    if (!isCopy && report.freeBytes < report.metrics!.dbSize + RESERVE_BYTES) {
        throw new Refusal(
            `the volume of ${name} has too little free space for a temporary copy. Use your own etcdctl instead: ${cluster.command(`connect -- etcdctl snapshot save ${quoted(file)}`)}`,
        );
    }
    const part = `${file}.part`;
    const descriptor = fs.openSync(part, "w", 0o600);
    try {
        say(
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

export async function uploadSnapshot(cluster: Cluster, options: Options, file: string): Promise<number> {
    const snapshot = await checkSnapshot(file);
    const member = memberAt(await readView(cluster), options.member ?? 0);
    await upload(cluster, member, file, snapshot);
    const where = `${member.name}:${DATA_ROOT}/${UPLOADED}`;
    print(options, { file: where, ...snapshot }, `uploaded ${path.basename(file)} to ${where}`);
    say(`To restore it with Pulumi, set recoverFrom to ${member.ordinal} and recoverSnapshot to ${UPLOADED}.`);
    return EXIT.ok;
}

export interface Snapshot {
    size: number;
    sha256: string;
}

export async function upload(
    cluster: Cluster,
    { name, report }: Member,
    file: string,
    { size, sha256 }: Snapshot,
    nameOnVolume = UPLOADED,
): Promise<void> {
    if (!report) {
        throw new Refusal(`the pod ${name} does not run. Choose another member.`);
    }
    if (report.freeBytes < size + RESERVE_BYTES) {
        throw new Refusal(
            `the volume of ${name} is too small for this file. See docs/disaster-recovery.md, 'The backup does not fit'.`,
        );
    }
    say(`- uploading ${formatSize(size)} to ${name}`);
    const descriptor = fs.openSync(file, "r");
    await transfer(
        cluster,
        execArguments(name, ["-c", RECEIVE], ["--stdin"]),
        [descriptor, "ignore"],
        () => "still uploading",
    ).finally(() => fs.closeSync(descriptor));
    await succeeding(cluster.shell(name, ACCEPT, [sha256, nameOnVolume], { seconds: 1800 }), `upload ${file}`);
}

async function transfer(
    cluster: Cluster,
    args: string[],
    stdio: (number | "ignore")[],
    progress: () => string,
): Promise<void> {
    const child = cluster.kubectl.start(args, [...stdio, "pipe"]);
    let stderr = "";
    child.stderr!.on("data", (data: Buffer) => (stderr += data));
    const timer = setInterval(() => say(`  ${progress()}`), PROGRESS_MS);
    if ((await waitForExit(child).finally(() => clearInterval(timer))) !== 0) {
        throw new Error(`the transfer failed: ${extractError(stderr)}`);
    }
}

/** A snapshot ends with the SHA-256 of its content. Throws unless that matches. */
export async function checkSnapshot(file: string): Promise<Snapshot> {
    const stats = fs.statSync(file, { throwIfNoEntry: false });
    if (!stats?.isFile()) {
        throw new UsageError(`${file} is not a file`);
    }
    const { size } = stats;
    if (size <= HASH_BYTES || size % 512 !== HASH_BYTES) {
        throw new Refusal(`${file} has no hash at its end: it is truncated, compressed, or not an etcd snapshot.`);
    }
    const hash = createHash("sha256");
    for await (const chunk of fs.createReadStream(file, { end: size - HASH_BYTES - 1 })) {
        hash.update(chunk as Buffer);
    }
    const stored = Buffer.concat(await fs.createReadStream(file, { start: size - HASH_BYTES }).toArray());
    if (!hash.copy().digest().equals(stored)) {
        throw new Refusal(`${file} is damaged: its content does not match its hash.`);
    }
    return { size, sha256: hash.update(stored).digest("hex") };
}
