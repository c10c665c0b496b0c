/** Downloads and checks the snapshot of a backup. A base is an ordinary backup. */
import { createHash } from "crypto";
import * as fs from "fs";
import * as path from "path";
import { pipeline } from "stream/promises";

import type { Backup } from "../catalogue/names";
import { call, clusterName } from "../store/client";
import { inDirectory } from "../store/scripts";
import { StoreError } from "../store/wire";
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
            throw new StoreError("manifest", `the manifest of ${backup.name} is missing, or has no SHA-256`);
        }
        const file = path.join(backup.cluster ? "" : clusterName(), backup.files[1]!);
        await call("fetch", { file, key: String(keyFingerprint ?? ""), directory });
        return work(path.join(directory, "snapshot.db"));
    });

export async function checkHash(backup: Backup, file: string): Promise<void> {
    const hash = createHash("sha256");
    await pipeline(fs.createReadStream(file, { highWaterMark: 1 << 20 }), hash);
    if (hash.digest("hex") !== (await fetchManifest(backup))?.sha256) {
        throw new StoreError("read-back", `${backup.files[1]!} does not match the SHA-256 in its manifest`);
    }
}
