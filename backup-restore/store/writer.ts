/**
 * Lets only one cluster write to a directory of a bucket. Volumes that are copied to the same namespace of another Kubernetes cluster
 * keep their cluster ID, so the copy would mix its backups with the original's, and expire them.
 *
 * The file `writer` has a line for the API server's CA, which outlasts `pulumi destroy`, and one for the results ConfigMap, which
 * outlasts a rotation of that CA. One of them must match. A copy of the cluster has neither.
 */
import { createHash } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { readField } from "../kubernetes";
import { errorMessage, Failure, log, variable, workPath } from "../support";
import type { Directory } from "./directory";
import { IN_COLD_STORAGE, isVolume } from "./rclone";

const WRITER = "writer";

/** Throws if another cluster writes to the directory, and otherwise records this one. `scratch` is a local directory. */
export async function claimDirectory(directory: Directory, scratch: string): Promise<void> {
    // A copy of a namespace has its own copy of a backup volume.
    const own = isVolume() ? [] : await fetchOrigin();
    if (own.length === 0) {
        return;
    }
    const file = path.join(scratch, WRITER);
    if (isOfOther(await fetchWriter(directory, file), own)) {
        throw new Failure(
            "shared",
            `${directory.remote} belongs to the cluster from which these volumes were copied, so nothing was written or deleted. Set another prefix in backup, and run pulumi up. Only if the original is gone for good, delete the file 'writer' in that directory instead. See docs/backups.md, 'A copy of the cluster'`,
        );
    }
    // The record is rewritten each time, so that a lifecycle rule finds it old only when the backups have stopped.
    fs.writeFileSync(file, own.map((line) => `${line}\n`).join(""));
    // A full store, or one that refuses overwrites, must not stop the backup here.
    await directory
        .upload(file, WRITER, { flags: ["--no-check-dest"] })
        .catch((error: unknown) => log(`the directory's writer is not recorded: ${errorMessage(error)}`));
}

const isOfOther = (recorded: string[], own: string[]): boolean =>
    recorded.length > 0 && !recorded.some((line) => own.includes(line));

/** Whether another cluster writes to the directory, or this one cannot tell. */
export async function checkForeign(directory: Directory, scratch: string): Promise<boolean> {
    return !isVolume() && isOfOther(await fetchWriter(directory, path.join(scratch, WRITER)), await fetchOrigin());
}

/** A record that a lifecycle rule has moved to a cold storage class counts as one that the rule has deleted. */
async function fetchWriter(directory: Directory, file: string): Promise<string[]> {
    try {
        await directory.download(WRITER, file);
        return readLines(file);
    } catch (error) {
        if (error instanceof Failure && (error.code === "missing" || IN_COLD_STORAGE.test(error.message))) {
            return [];
        }
        throw error;
    }
}

const readLines = (file: string): string[] => fs.readFileSync(file, "utf8").split("\n").filter(Boolean);

/** In a restore pod, the courier has no token. So the other container leaves it the lines in a file. */
export async function leaveOrigin(results?: string): Promise<void> {
    fs.writeFileSync(workPath("origin"), (await fetchOrigin(results)).join("\n"));
}

/** This cluster's lines, as far as they can be read. `results` is the name of the results ConfigMap. */
async function fetchOrigin(results = process.env.RESULTS_NAME): Promise<string[]> {
    if (fs.existsSync(workPath("origin"))) {
        return readLines(workPath("origin"));
    }
    const lines: string[] = [];
    const ca = process.env.API_CA ?? "/var/run/secrets/kubernetes.io/serviceaccount/ca.crt";
    if (fs.existsSync(ca)) {
        const hash = createHash("sha256").update(fs.readFileSync(ca)).digest("hex").slice(0, 16);
        lines.push(`namespace ${variable("POD_NAMESPACE")}, API server CA ${hash}`);
    }
    const uid = results && (await readField("configmap", results, ".metadata.uid").catch(() => ""));
    return uid ? [...lines, `ConfigMap ${uid}`] : lines;
}
