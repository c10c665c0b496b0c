/** `snapshot save`. It must work with pods of any contract version, so it sends its own scripts. */
import * as fs from "fs";
import type { Writable } from "stream";

import { METRICS_PORT } from "../../../components/etcd-cluster/for-cli";
import { receiveSnapshot, SNAPSHOT_WRITING } from "../../../etcd-client/snapshot-stream";
import { checkSnapshot, receiveFile, reportingProgress, type Snapshot } from "../../backups/snapshot-file";
import { execArguments, type Cluster } from "../../cluster/cluster";
import { withEtcd, type Access } from "../../cluster/connection";
import { membersToUse } from "../../cluster/evidence";
import { succeeding } from "../../cluster/kubectl";
import { isUnasked, readViewOfAnyVersion, memberAt, type Member, type View } from "../../cluster/view";
import { removingAfterwards, refuseToReplace, type OverwriteOptions } from "../../support/local-file";
import { EXIT, Refusal } from "../../terminal/errors";
import { print, log, formatSize, type OutputOptions } from "../../terminal/output";

type Options = OutputOptions & OverwriteOptions & { member?: number };

interface Inspection {
    access: Access;
    isCopy: boolean;
    hasQuorum: boolean;
    dbBytes: number;
}

const DATA_ROOT = "/var/run/etcd";

/**
 * Prints one line each: etcd's local port, root's password and its previous one in base64, the database's size, and `copy` for a volume
 * from another namespace, or `quorum`.
 */
const INSPECT = `. /scripts/lib/env.sh
echo "\${LOCAL_CLIENT_URL##*:}"
for file in "$PASSWORD_FILE" "$SECRETS_DIR/root-password/previous"; do printf %s "$(cat "$file" 2>/dev/null)" | base64 | tr -d '\\n'; echo; done
stat -c %s ${DATA_ROOT}/default.etcd/member/snap/db 2>/dev/null || echo 0
grep -Eqs '^HELD: .* (copied from|comes from another) namespace' /state/status && echo copy && exit
timeout 5 wget -Y off -q -O /dev/null 'http://127.0.0.1:${METRICS_PORT}/readyz?exclude=data_corruption' && echo quorum
exit 0`;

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
    const { access, isCopy, dbBytes } = volume;
    const part = `${file}.part`;
    // A concurrent run may still write to the old one, which must not become the saved file.
    fs.rmSync(part, { force: true });
    log(
        isCopy
            ? `- copying the database of ${name}. It lacks the writes that are only in its WAL`
            : `- saving ${formatSize(dbBytes)} from ${name}`,
    );
    return removingAfterwards(part, async () => {
        await download(part, dbBytes, (output) =>
            isCopy
                ? receiveFile(cluster, execArguments(name, ["-c", COPY]), output)
                : withEtcd(access, (etcd) => receiveSnapshot(etcd, output)),
        ).catch((error: Error) => {
            throw new Error(`cannot copy a snapshot from ${name} to ${part}: ${error.message}. Run the command again.`);
        });
        const saved = await checkSnapshot(part);
        refuseToReplace(file, options);
        fs.renameSync(part, file);
        printSaved(options, file, saved);
        return EXIT.ok;
    });
}

export const printSaved = (options: OutputOptions, file: string, saved: Snapshot): void =>
    print(options, { file, ...saved }, `saved ${file}: ${formatSize(saved.size)}, SHA-256 ${saved.sha256}`);

async function download(file: string, bytes: number, receive: (output: Writable) => Promise<void>): Promise<void> {
    const fd = fs.openSync(file, "wx", SNAPSHOT_WRITING.mode);
    const output = fs.createWriteStream(file, { ...SNAPSHOT_WRITING, fd, flush: true });
    const progress = (): string => `${formatSize(output.bytesWritten)} of ${formatSize(bytes)}`;
    await reportingProgress(progress, receive(output));
}

/** Prefers a follower, to spare the leader. */
export function chooseSnapshotSource({ members }: View): Member | undefined {
    const serving = membersToUse({ members });
    const follower = serving.find(({ report }) => report?.metrics?.role === "follower");
    const unasked = members.filter(isUnasked);
    return follower ?? serving[0] ?? unasked.find(({ isReady }) => isReady) ?? unasked[0];
}

async function inspect(cluster: Cluster, pod: string): Promise<Inspection> {
    const call = cluster.kubectl.run(execArguments(pod, ["-c", INSPECT]));
    const answer = await succeeding(call, `inspect ${pod}`);
    const [port, current = "", previous = "", dbBytes, state] = answer.split("\n");
    const [password, previousPassword] = [current, previous].map((text) => Buffer.from(text, "base64").toString());
    return {
        access: { cluster, pod, port: Number(port), password, previousPassword },
        isCopy: state === "copy",
        hasQuorum: state === "quorum",
        dbBytes: Number(dbBytes),
    };
}
