/** Downloads and checks the snapshot of a backup. A base is an ordinary backup. */
import * as fs from "fs";
import * as path from "path";

import type { Backup } from "../catalogue/names";
import { call, clusterName, reporting } from "../store/client";
import { Failure, hashFile } from "../support";
import { inDirectory, snapshotIn } from "../work-directory";
import { fetchManifest } from "./usable";

/** Runs `work` on the snapshot file, and deletes the file afterwards. */
export const withBase = <T>(backup: Backup, work: (file: string) => Promise<T>): Promise<T> =>
    withDownload(backup, async (file) => {
        await checkHash(backup, file);
        return work(file);
    });

/** Like `withBase`, but `work` must call `checkHash`. */
export const withDownload = <T>(backup: Backup, work: (file: string) => Promise<T>): Promise<T> =>
    inDirectory(async (directory) => {
        const { sha256, keyFingerprint } = (await fetchManifest(backup)) ?? {};
        if (!/^[0-9a-f]{64}$/.test(String(sha256))) {
            throw new Failure("manifest", `the manifest of ${backup.name} is missing, or has no SHA-256`);
        }
        const file = path.join(backup.cluster ? "" : clusterName(), backup.files[1]!);
        const fetching = call("fetch", { file, keyFingerprint: String(keyFingerprint ?? ""), directory });
        await reporting(() => describeDownload(directory, backup.sizes[1]!), fetching);
        return work(snapshotIn(directory));
    });

/** rclone may write the parts of a file in any order, so this counts the blocks that have content. */
function describeDownload(directory: string, totalBytes: number): string {
    const sizes = fs.readdirSync(directory).map((name) => {
        const { size = 0, blocks = 0 } = fs.statSync(path.join(directory, name), { throwIfNoEntry: false }) ?? {};
        return Math.min(size, 512 * blocks, totalBytes);
    });
    return `downloading: ${Math.floor(Math.max(0, ...sizes) / 1e6)} of ${Math.ceil(totalBytes / 1e6)} MB`;
}

export async function checkHash(backup: Backup, file: string): Promise<void> {
    if ((await hashFile(file)) !== (await fetchManifest(backup))?.sha256) {
        throw new Failure("read-back", `${backup.files[1]!} does not match the SHA-256 in its manifest`);
    }
}
