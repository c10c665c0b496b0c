/** Checks and uploads snapshot files. A stream through the API server can end early without an error, so hashes are compared. */
import type { ChildProcess } from "child_process";
import { createHash } from "crypto";
import * as fs from "fs";

import { UPLOADED, RESERVE_BYTES, type UploadName } from "../../components/etcd-cluster/for-cli";
import { callArguments, type Cluster } from "../cluster/cluster";
import { extractError, waitForExit, succeeding } from "../cluster/kubectl";
import type { Member } from "../cluster/view";
import { Refusal } from "../terminal/errors";
import { log, formatSize } from "../terminal/output";

const HASH_BYTES = 32;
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
            `the volume of ${name} is too small for this file. See docs/disaster-recovery.md, 'The backup does not fit'.`,
        );
    }
    log(`- uploading ${formatSize(size)} to ${name}`);
    const descriptor = fs.openSync(file, "r");
    const receive = callArguments(name, ["upload", "receive"], ["--stdin"]);
    const child = cluster.kubectl.start(receive, [descriptor, "ignore", "pipe"]);
    await awaitTransfer(child, () => "still uploading").finally(() => fs.closeSync(descriptor));
    const accepted = cluster.call(name, ["upload", "accept", nameOnVolume, sha256], { seconds: 1800 });
    return (await succeeding(accepted, "upload the snapshot")).trim();
}

export async function awaitTransfer(child: ChildProcess, progress: () => string): Promise<void> {
    let stderr = "";
    child.stderr!.on("data", (data: Buffer) => (stderr += data));
    const timer = setInterval(() => log(`  ${progress()}`), PROGRESS_MS);
    if ((await waitForExit(child).finally(() => clearInterval(timer))) !== 0) {
        throw new Error(`the transfer failed: ${extractError(stderr)}`);
    }
}

/** A snapshot ends with the SHA-256 of its content. Throws unless that matches. */
export async function checkSnapshot(file: string, shownName = file): Promise<Snapshot> {
    const { size } = fs.statSync(file);
    if (size <= HASH_BYTES || size % 512 !== HASH_BYTES) {
        throw new Refusal(`${shownName} has no hash at its end: it is truncated, or not an etcd snapshot.`);
    }
    const hash = createHash("sha256");
    for await (const chunk of fs.createReadStream(file, { end: size - HASH_BYTES - 1 })) {
        hash.update(chunk as Buffer);
    }
    const stored = Buffer.concat(await fs.createReadStream(file, { start: size - HASH_BYTES }).toArray());
    if (!hash.copy().digest().equals(stored)) {
        throw new Refusal(`${shownName} is damaged: its content does not match its hash.`);
    }
    return { size, sha256: hash.update(stored).digest("hex") };
}
