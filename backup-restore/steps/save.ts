/** Step 1: takes a snapshot from a follower, and checks its hash and its structure. */
import * as fs from "fs";

import { hashSnapshot } from "../../etcd-client/snapshot-hash";
import { receiveSnapshot, SNAPSHOT_WRITING } from "../../etcd-client/snapshot-stream";
import { formatPointName } from "../catalogue/names";
import { runSnapshotTool } from "../etcd/temporary";
import { errorMessage, Failure, formatSeconds, log, MINUTE, variable } from "../support";
import { snapshotIn } from "../work-directory";
import { readRecord, writeRecord, type BackupRequest, type Origin, type StepContext } from "./records";
import { awaitSource } from "./source";

const SAVE_TIMEOUT = 15 * MINUTE;
const MEGABYTE = 2 ** 20;

export async function save(context: StepContext): Promise<void> {
    const { directory } = context;
    const request = readRecord(directory, "request");
    const { clusterId, etcdVersion, taken } = request.safetyCopy ?? (await takeSnapshot(context, request));
    const content = await inspect(snapshotIn(directory));
    const name = formatPointName({ time: Date.parse(taken), revision: content.revision }, request.id);
    writeRecord(directory, "save", { name, clusterId, etcdVersion, taken, ...content });
    log(`saved ${content.size} bytes, revision ${content.revision}, ${content.keys} keys`);
}

async function takeSnapshot({ directory, signal }: StepContext, { notBefore = 0 }: BackupRequest): Promise<Origin> {
    using etcd = await awaitSource(signal);
    const { version, dbSize } = await etcd.call("Maintenance/Status");
    const { clusterId } = await etcd.position();
    checkFreeSpace(directory, Number(dbSize));
    const taken = formatSeconds(Math.max(Date.now(), notBefore));
    log(`saving from ${etcd.url}`);
    const limit = AbortSignal.any([AbortSignal.timeout(SAVE_TIMEOUT), ...(signal ? [signal] : [])]);
    const output = fs.createWriteStream(snapshotIn(directory), { ...SNAPSHOT_WRITING, signal: limit });
    await receiveSnapshot(etcd, output).catch((error: unknown) => {
        throw new Failure("save", `cannot save a snapshot from ${etcd.url}: ${errorMessage(error)}`);
    });
    return { clusterId, etcdVersion: version, taken };
}

/** The node needs space for two copies of the database, and for the other files of the restored etcd. */
function checkFreeSpace(directory: string, databaseBytes: number): void {
    const { bavail, bsize } = fs.statfsSync(directory);
    const needed = 2 * databaseBytes + 1024 * Number(variable("RESTORE_OVERHEAD_KB"));
    const format = (bytes: number): string => `${Math.floor(bytes / MEGABYTE)} MB`;
    if (bavail * bsize < needed) {
        throw new Failure(
            "room",
            `the node has ${format(bavail * bsize)} of free disk space, but backing up a database of ${format(databaseBytes)} needs ${format(needed)}`,
        );
    }
}

async function inspect(snapshot: string): Promise<{ size: number; sha256: string; revision: number; keys: number }> {
    const refuse = (problem: string): never => {
        throw new Failure("save", `the snapshot ${problem}, and was not uploaded`);
    };
    const [hashed, status] = await Promise.all([
        hashSnapshot(snapshot),
        runSnapshotTool("status", "--write-out=json", snapshot).catch((error: unknown) =>
            refuse(`cannot be read (${errorMessage(error)})`),
        ),
    ]);
    const { revision, totalKey } = JSON.parse(status) as { revision: number; totalKey: number };
    return "problem" in hashed ? refuse(hashed.problem) : { ...hashed, revision, keys: totalKey };
}
