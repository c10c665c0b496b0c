/** `snapshot save`. It must work with pods of any contract version, so it sends its own scripts. */
import * as fs from "fs";
import { pipeline } from "stream/promises";

import { METRICS_PORT, ETCDCTL, RESERVE_BYTES } from "../../../components/etcd-cluster/for-cli";
import { awaitTransfer, checkSnapshot } from "../../backups/snapshot-file";
import { execArguments, type Cluster } from "../../cluster/cluster";
import { succeeding } from "../../cluster/kubectl";
import { isUnasked, readViewOfAnyVersion, memberAt, type Member, type View } from "../../cluster/view";
import { removingAfterwards, refuseToReplace, type OverwriteOptions } from "../../support/local-file";
import { EXIT, Refusal } from "../../terminal/errors";
import { print, quoted, log, formatSize, type OutputOptions } from "../../terminal/output";

type Options = OutputOptions & OverwriteOptions & { member?: number };

type Inspection = Record<"isCopy" | "hasQuorum", boolean> & Record<"dbBytes" | "freeBytes", number>;

const DATA_ROOT = "/var/run/etcd";

/** Prints the free KiB, the database's size, and then `copy` for a volume from another namespace, or `quorum`. */
const INSPECT = `cd ${DATA_ROOT} && df -Pk . | awk 'NR == 2 { print $4 }'
stat -c %s default.etcd/member/snap/db 2>/dev/null || echo 0
grep -Eqs '^HELD: .* (copied from|comes from another) namespace' /state/status && echo copy && exit
timeout 5 wget -Y off -q -O /dev/null 'http://127.0.0.1:${METRICS_PORT}/readyz?exclude=data_corruption' && echo quorum
exit 0`;

/** Streams a snapshot from the pod. Its file is unlinked first, so an interrupted download leaves nothing on the volume. */
const SAVE = `file=${DATA_ROOT}/saving.$$.db
trap 'rm -f "$file" "$file.part"' EXIT
sh ${ETCDCTL} snapshot save "$file" >&2 && exec 3<"$file" && rm "$file" && cat <&3`;

/** Streams a fenced member's database, which nothing changes, and then its hash. Together they are a snapshot. */
const COPY = `cd ${DATA_ROOT}/default.etcd/member/snap && cat db && sha256sum <db | cut -c 1-64 | xxd -r -p`;

export async function saveSnapshot(cluster: Cluster, options: Options, file: string): Promise<number> {
    refuseToReplace(file, options);
    const view = await readViewOfAnyVersion(cluster);
    const member = options.member === undefined ? chooseSnapshotSource(view) : memberAt(view, options.member);
    const volume = member && (member.report ?? isUnasked(member)) ? await inspect(cluster, member.name) : undefined;
    if (!member || !volume || !(volume.hasQuorum || volume.isCopy)) {
        throw new Refusal(`a snapshot needs a member with a quorum. Next: ${cluster.command("doctor")}`);
    }
    const { name } = member;
    const { isCopy, dbBytes, freeBytes } = volume;
    if (!isCopy && freeBytes < dbBytes + RESERVE_BYTES) {
        throw new Refusal(
            `the volume of ${name} has too little free space for a temporary copy. Use your own etcdctl instead: ${cluster.command(`connect -- etcdctl snapshot save ${quoted(file)}`)}`,
        );
    }
    const part = `${file}.part`;
    // A concurrent run may still write to the old one, which must not become the saved file.
    fs.rmSync(part, { force: true });
    log(
        isCopy
            ? `- copying the database of ${name}. It lacks the writes that are only in its WAL`
            : `- saving ${formatSize(dbBytes)} from ${name}`,
    );
    return removingAfterwards(part, async () => {
        await download(cluster, execArguments(name, ["-c", isCopy ? COPY : SAVE]), part, dbBytes);
        const saved = await checkSnapshot(part);
        refuseToReplace(file, options);
        fs.renameSync(part, file);
        print(options, { file, ...saved }, `saved ${file}: ${formatSize(saved.size)}, SHA-256 ${saved.sha256}`);
        return EXIT.ok;
    });
}

/** kubectl ignores a failed write, as on a full disk, so this process writes the file. */
async function download(cluster: Cluster, args: string[], file: string, bytes: number): Promise<void> {
    const output = fs.createWriteStream(file, { fd: fs.openSync(file, "wx", 0o600), flush: true });
    const child = cluster.kubectl.start(args, ["ignore", "pipe", "pipe"]);
    const written = pipeline(child.stdout!, output).catch((error: Error) => {
        child.kill();
        throw new Error(`cannot write ${file}: ${error.message}`);
    });
    await Promise.all([
        written,
        awaitTransfer(child, () => `${formatSize(output.bytesWritten)} of ${formatSize(bytes)}`),
    ]);
}

/** Prefers a follower, to spare the leader. */
function chooseSnapshotSource({ members }: View): Member | undefined {
    const serving = members.filter(({ report }) => report?.hasQuorum);
    const follower = serving.find(({ report }) => report?.metrics?.role === "follower");
    const unasked = members.filter(isUnasked);
    return follower ?? serving[0] ?? unasked.find(({ isReady }) => isReady) ?? unasked[0];
}

async function inspect(cluster: Cluster, pod: string): Promise<Inspection> {
    const call = cluster.kubectl.run(execArguments(pod, ["-c", INSPECT]));
    const [freeKiB, dbBytes, state] = (await succeeding(call, `inspect the volume of ${pod}`)).split("\n");
    return {
        isCopy: state === "copy",
        hasQuorum: state === "quorum",
        dbBytes: Number(dbBytes),
        freeBytes: Number(freeKiB) * 1024,
    };
}
