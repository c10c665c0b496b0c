/**
 * Step 2: compresses, encrypts and uploads the snapshot, and reads it back. The next step restores the downloaded copy, because a store
 * may report success and still keep different bytes.
 */
import * as fs from "fs";

import { mayDelete } from "../store/check";
import { rcloneEnvironment } from "../store/credentials";
import { Directory, ENCRYPTED } from "../store/directory";
import { currentKey } from "../store/encryption";
import { prepareNewVolume } from "../store/new-volume";
import { remoteName } from "../store/rclone";
import { compress, downloadSnapshot, type PackedSnapshot } from "../store/snapshots";
import { claimDirectory } from "../store/writer";
import { blaming, Failure, log, hashFile, variable } from "../support";
import { snapshotIn } from "../work-directory";
import { deleteAbandoned, uploadMakingRoom } from "./expire";
import { readRecord, writeRecord, type SavedSnapshot, type StepContext } from "./records";

export async function copy({ directory, signal }: StepContext): Promise<void> {
    const { isOrdinary } = readRecord(directory, "request");
    const saved = readRecord(directory, "save");
    const store = new Directory(remoteName(saved.clusterId), { signal });
    // Missing credentials are reported as such, and not as a failed upload.
    rcloneEnvironment();
    const key = currentKey();
    if (isOrdinary && !(await prepareNewVolume())) {
        const job = variable("VOLUME_JOB");
        throw new Failure(
            "new-volume",
            `the volume is new and not writable yet. Job ${job} is fixing that, so a later attempt should succeed`,
        );
    }
    await claimDirectory(store, directory).catch(blaming("upload"));
    const isDeleting = isOrdinary && mayDelete();
    if (isDeleting) {
        await deleteAbandoned(store, Date.parse(saved.taken));
    }
    const snapshot = snapshotIn(directory);
    const local = await compress(snapshot);
    const file = `${saved.name}.db${local.slice(snapshot.length)}${key ? ENCRYPTED : ""}`;
    const packed = { file, keyFingerprint: key?.fingerprint ?? "" };
    log(`uploading ${file} to ${store.remote}`);
    const backup = { file, storedSize: fs.statSync(local).size };
    await uploadMakingRoom(store, { local, name: file, key }, backup, isDeleting).catch(blaming("upload"));
    fs.rmSync(local);
    log("reading it back");
    const storedSize = await readBack(store, packed, saved, snapshot).catch(blaming("read-back"));
    writeRecord(directory, "copy", { ...saved, ...packed, storedSize });
    log("the download matches the upload");
}

/** Replaces the local snapshot with the store's, and returns the size that the store lists. */
async function readBack(
    store: Directory,
    packed: PackedSnapshot,
    saved: SavedSnapshot,
    snapshot: string,
): Promise<number> {
    const { file } = packed;
    await downloadSnapshot(store, packed, snapshot);
    const [sha256, listed] = await Promise.all([hashFile(snapshot), store.list(file)]);
    if (sha256 !== saved.sha256) {
        throw new Failure(
            "read-back",
            `the store returned ${fs.statSync(snapshot).size} bytes with SHA-256 ${sha256} for ${file}, but the upload had ${saved.size} bytes with ${saved.sha256}. Do not trust this store`,
        );
    }
    const storedSize = listed.get(file);
    if (storedSize === undefined) {
        throw new Failure("read-back", `${file} is missing from the listing of ${store.remote}`);
    }
    return storedSize;
}
