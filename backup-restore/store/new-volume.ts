/**
 * A newly provisioned `backup.volume` belongs to root. Only fsGroup makes it writable, but fsGroup changes every file on a volume, so
 * only the pod of the suspended Job VOLUME_JOB has it; see scripts/backup/own-volume.sh.
 */
import * as fs from "fs";
import { setTimeout as sleep } from "timers/promises";

import { patch, readField } from "../kubernetes";
import { errorMessage, Failure, log, SECOND, Timer } from "../support";
import { storeRoot } from "./rclone";

/** REQUEST_SECONDS in own-volume.sh. */
const PATIENCE = 8 * SECOND;

/**
 * Returns false if the store is an empty volume that is not writable yet. This pod must then exit: the volume may attach to only one
 * node, and the kubelet does not change a local volume that is in use. The Job retries until it has the volume to itself.
 */
export async function prepareNewVolume(): Promise<boolean> {
    const job = process.env.VOLUME_JOB;
    if (!job || allows(fs.constants.W_OK) || !allows(fs.constants.R_OK) || !isEmpty()) {
        return true;
    }
    // If the Job is retrying already, a backup's attempts must leave it a gap.
    if ((await readField("job", job, ".spec.suspend").catch(() => "")) === "false") {
        return false;
    }
    await patch("job", job, { spec: { suspend: false } }).catch((error: unknown) => {
        throw new Failure(
            "store",
            `cannot resume Job ${job}, which makes the empty volume writable: ${errorMessage(error)}. If it was deleted, run pulumi up --refresh --target '**etcd:*:*Cluster**'`,
        );
    });
    log(`the volume is empty and not writable; Job ${job} gives it to this pod's group`);
    for (const timeout = new Timer(PATIENCE); !timeout.isDue && !allows(fs.constants.W_OK);) {
        await sleep(SECOND);
    }
    return allows(fs.constants.W_OK);
}

const isEmpty = (): boolean => fs.readdirSync(storeRoot()).every((name) => name === "lost+found");

function allows(mode: number): boolean {
    try {
        fs.accessSync(storeRoot(), mode);
        return true;
    } catch {
        return false;
    }
}
