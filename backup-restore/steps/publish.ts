/** Step 4: uploads the manifest, which makes the verified snapshot a backup, and deletes expired backups. */
import * as fs from "fs";
import * as path from "path";

import { emitResult } from "../kubernetes";
import { mayDelete } from "../store/check";
import { Directory } from "../store/directory";
import { remoteName } from "../store/rclone";
import { blaming, errorMessage, Failure, log } from "../support";
import { deleteExpired, uploadMakingRoom } from "./expire";
import { readRecord, recordPath, type StepContext } from "./records";
import { recordFailure, recordSuccess } from "./results";

/** Returns the container's termination message, from which `etcd-cluster backup now` takes the backup's name. */
export async function publish({ directory, signal }: StepContext): Promise<string> {
    const manifest = readRecord(directory, "verify");
    const { name } = readRecord(directory, "save");
    const isDeleting = readRecord(directory, "request").isOrdinary && mayDelete();
    const store = new Directory(remoteName(manifest.clusterId), { signal });
    const upload = { local: recordPath(directory, "verify"), name: `${name}.json` };
    await uploadMakingRoom(store, upload, manifest, isDeleting).catch(blaming("publish"));
    await confirmUpload(store, upload.local, upload.name, manifest.file);
    const location = `${store.remote}/${manifest.file}`;
    log(`backup ${location}: revision ${manifest.revision}, ${manifest.size} bytes, verified`);
    await recordSuccess(location, readRecord(directory, "save"));
    try {
        if (isDeleting) {
            await deleteExpired(store, name, directory);
        }
    } catch (error) {
        // The step succeeds, because a retry would only add another backup.
        const failure = new Failure(
            "retention",
            `${name} is stored and verified, but expired backups were not deleted: ${errorMessage(error)}. Grant the permission to delete, or set backup.retention to bucket and add a lifecycle rule`,
        );
        await recordFailure(failure);
        return `${failure.code}: ${failure.message}`;
    }
    const message = `${location} was verified: a test restore matches the live members`;
    await emitResult({ type: "Normal", reason: "BackupProven", message });
    return `proven: ${location}`;
}

/**
 * Deletes the manifest again unless it reads back intact and its snapshot still exists. Another run, whose clock is hours ahead, may
 * have deleted that as abandoned.
 */
async function confirmUpload(store: Directory, local: string, name: string, snapshot: string): Promise<void> {
    const download = path.join(path.dirname(local), "read-back.json");
    try {
        await store.download(name, download);
        if (!fs.readFileSync(download).equals(fs.readFileSync(local))) {
            throw new Error(`${name} was not read back intact`);
        }
        if (!(await store.list(snapshot)).has(snapshot)) {
            throw new Error(`${snapshot} is missing from ${store.remote}`);
        }
    } catch (error) {
        const left = await store.delete(name).then(
            () => "",
            (cause: unknown) => `. Delete its manifest yourself: ${errorMessage(cause)}`,
        );
        throw new Failure("publish", `${errorMessage(error)}. The backup is incomplete${left}`);
    }
}
