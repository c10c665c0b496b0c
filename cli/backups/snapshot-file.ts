/** Checks and uploads snapshot files. A stream through the API server can end early without an error, so hashes are compared. */
import type { ChildProcess } from "child_process";
import * as fs from "fs";
import type { Writable } from "stream";
import { pipeline } from "stream/promises";

import { UPLOADED, RESERVE_BYTES, type UploadName } from "../../components/etcd-cluster/for-cli";
import type { Connection } from "../../etcd-client/connection";
import { hashSnapshot } from "../../etcd-client/snapshot-hash";
import { receiveSnapshot, SNAPSHOT_WRITING } from "../../etcd-client/snapshot-stream";
import { callArguments, type Cluster } from "../cluster/cluster";
import { extractError, waitForExit, succeeding } from "../cluster/kubectl";
import type { Member } from "../cluster/view";
import { removingAfterwards } from "../support/local-file";
import { createPrivateFile } from "../support/private-file";
import { Refusal } from "../terminal/errors";
import { log, formatSize } from "../terminal/output";

const CHUNK_BYTES = 2 ** 20;
const PROGRESS_MS = 10_000;

export interface Snapshot {
    size: number;
    sha256: string;
}

/** Returns the file's path in the pod. */
export async function upload(
    cluster: Cluster,
    { name, report }: Member,
    file: string,
    { size, sha256 }: Snapshot,
    nameOnVolume: UploadName = UPLOADED,
): Promise<string> {
    if (!report) {
        throw new Refusal(`the pod ${name} does not run. Choose another member.`);
    }
    if (report.freeBytes < size + RESERVE_BYTES) {
        throw new Refusal(
            `the volume of ${name} is too small for this file. See docs/disaster-recovery.md, 'The data does not fit'.`,
        );
    }
    log(`- uploading ${formatSize(size)} to ${name}`);
    await sendFile(cluster, callArguments(name, ["upload", "receive"], ["--stdin"]), file);
    const accepted = cluster.call(name, ["upload", "accept", nameOnVolume, sha256], { seconds: 1800 });
    return (await succeeding(accepted, "upload the snapshot")).trim();
}

/** Runs kubectl with the file as its standard input. */
export async function sendFile(cluster: Cluster, args: string[], file: string): Promise<void> {
    const child = cluster.kubectl.start(args, ["pipe", "ignore", "pipe"]);
    const input = fs.createReadStream(file, { highWaterMark: CHUNK_BYTES });
    // The exit status reports why kubectl did not read its input, and the receiver checks that all of it arrived.
    input.on("error", () => child.kill()).pipe(child.stdin!.on("error", () => {}));
    const progress = () => `${formatSize(input.bytesRead)} of ${formatSize(fs.statSync(file).size)}`;
    await reportingProgress(progress, awaitTransfer(child)).finally(() => input.destroy());
}

/** Runs kubectl, and writes its output. kubectl itself ignores a failed write, as on a full disk. */
export async function receiveFile(cluster: Cluster, args: string[], output: Writable): Promise<void> {
    const child = cluster.kubectl.start(args, ["ignore", "pipe", "pipe"]);
    await Promise.all([pipeline(child.stdout!, output), awaitTransfer(child)]).finally(() => child.kill());
}

export const downloadSnapshot = (etcd: Connection, file: string): Promise<Snapshot> =>
    saveChecked(file, `${file}.part`, (output) => receiveSnapshot(etcd, output));

/** Saves the snapshot that `receive` writes to `part`. The file gets its name only once its hash has been checked. */
export function saveChecked(
    file: string,
    part: string,
    receive: (output: Writable) => Promise<void>,
): Promise<Snapshot> {
    return removingAfterwards(part, async () => {
        const output = fs.createWriteStream(part, { ...SNAPSHOT_WRITING, flush: true });
        await reportingProgress(() => formatSize(output.bytesWritten), receive(output));
        const snapshot = await checkSnapshot(part);
        fs.renameSync(part, file);
        return snapshot;
    });
}

/** Returns the path of a checked snapshot, in a temporary file that is gone when the command ends. */
export async function fetchSnapshot(etcd: Connection): Promise<string> {
    const size = formatSize(Number((await etcd.call("Maintenance/Status")).dbSize));
    log(`- reading a snapshot of ${size}`);
    const file = createPrivateFile("");
    const output = fs.createWriteStream(file, SNAPSHOT_WRITING);
    const progress = (): string => `${formatSize(output.bytesWritten)} of ${size}`;
    await reportingProgress(progress, receiveSnapshot(etcd, output)).catch((error: NodeJS.ErrnoException) => {
        const advice = "Set TMPDIR to a directory with more free space.";
        throw error.code === "ENOSPC" ? new Error(`${error.message}. ${advice}`) : error;
    });
    await checkSnapshot(file, "the member's snapshot");
    return file;
}

export function reportingProgress(progress: () => string, transfer: Promise<void>): Promise<void> {
    const timer = setInterval(() => log(`  ${progress()}`), PROGRESS_MS);
    return transfer.finally(() => clearInterval(timer));
}

async function awaitTransfer(child: ChildProcess): Promise<void> {
    let stderr = "";
    child.stderr!.on("data", (data: Buffer) => (stderr += data));
    if ((await waitForExit(child)) !== 0) {
        throw new Error(`the transfer failed: ${extractError(stderr)}`);
    }
}

/** A snapshot ends with the SHA-256 of its content. Throws unless that matches. */
export async function checkSnapshot(file: string, shownName = file): Promise<Snapshot> {
    const hashed = await hashSnapshot(file);
    if ("problem" in hashed) {
        throw new Refusal(`${shownName} ${hashed.problem}.`);
    }
    return hashed;
}
