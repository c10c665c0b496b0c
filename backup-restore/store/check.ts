/** Tests the store for `pulumi up` or a rollback: writes, reads, lists and deletes a small file, and checks the encryption key. */
import * as fs from "fs";
import * as path from "path";

import { Failure, MINUTE, variable } from "../support";
import { Directory } from "./directory";
import { currentKey } from "./encryption";
import { remoteName } from "./rclone";

/** A person waits for the result, so an endpoint that does not answer must fail sooner than in a backup. */
const IMPATIENT = {
    RCLONE_RETRIES: "2",
    RCLONE_LOW_LEVEL_RETRIES: "2",
    RCLONE_CONTIMEOUT: "10s",
    RCLONE_TIMEOUT: "10s",
};
/** As the archiver uploads. After a HEAD or a retry, rclone would follow a bucket to another region. */
const SINGLE_PUT = ["--no-check-dest", "--s3-no-head", "--s3-no-head-object", "--retries=1", "--low-level-retries=1"];

/** Whether this program deletes old files, rather than the bucket's lifecycle rules. */
export const mayDelete = (): boolean => (process.env.RETENTION ?? "job") === "job";

/** Throws at the first operation that a backup could not perform. `scratch` is a local directory. */
export async function checkStore(scratch: string, signal?: AbortSignal): Promise<void> {
    currentKey();
    // The test file gets a directory of its own, in place of a cluster ID.
    const directory = new Directory(remoteName("check"), { signal, env: IMPATIENT, timeout: MINUTE });
    const name = variable("POD_UID");
    const file = path.join(scratch, "check");
    fs.writeFileSync(file, name);
    const upload = (): Promise<void> => directory.upload(file, name, { flags: SINGLE_PUT });
    await upload()
        .catch(upload)
        .catch((error: Error) => {
            if (/timed out|timeout/.test(error.message)) {
                error.message += ". Check the endpoint, the proxy, and any firewall or NetworkPolicy on the way";
            }
            throw error;
        });
    await directory.download(name, file);
    if (fs.readFileSync(file, "utf8") !== name) {
        throw new Failure("store", `${directory.remote} returned other bytes than were written`);
    }
    await directory.list();
    if (mayDelete()) {
        await directory.delete(name).catch((error: Error) => {
            error.message += ". Grant the permission, or set backup.retention to bucket";
            throw error;
        });
    }
}
