/** Deletes the backups that `backup.keep` does not cover, and snapshots that were never verified. Another run may do so at the same time. */
import * as path from "path";
import { text } from "stream/consumers";

import { groupBackups, isBase, isSafetyBackup, parseManifest, type Backup, type Manifest } from "../catalogue/names";
import { countKept, findAbandoned, findExpired, type Keep } from "../catalogue/retention";
import { Directory } from "../store/directory";
import type { Key } from "../store/encryption";
import { remoteName } from "../store/rclone";
import { listReplacedClusters, REPLACED_GRACE } from "../store/replaced";
import { hashStoredSnapshot } from "../store/snapshots";
import { errorMessage, Failure, log, variable } from "../support";
import type { StoredSnapshot } from "./records";

const readKeep = (): Keep => ({
    last: Number(variable("KEEP_LAST")),
    hourly: Number(variable("KEEP_HOURLY")),
    daily: Number(variable("KEEP_DAILY")),
    weekly: Number(variable("KEEP_WEEKLY")),
});

/** The `files` of each backup are names in the directory: its manifest, and then its snapshot. */
async function listBackups(store: Directory): Promise<Backup[]> {
    const clusterId = path.basename(store.remote);
    const files = Array.from(await store.list(), ([name, size]) => ({ path: `${clusterId}/${name}`, size }));
    return groupBackups(files).map((backup) => ({ ...backup, files: backup.files.map((file) => path.basename(file)) }));
}

/** The manifest goes first, so that an interruption leaves none without its snapshot. */
async function deleteBackup(store: Directory, { files }: Backup): Promise<void> {
    for (const file of files) {
        log(`deleting ${file}: expired`);
        await store.delete(file).catch(async (error: unknown) => {
            const left = await store.list(file).catch(() => undefined);
            if (left?.size !== 0) {
                throw error;
            }
        });
    }
}

/** The archiver deletes its bases itself, with their segments. */
const listExpiring = async (store: Directory): Promise<Backup[]> =>
    (await listBackups(store)).filter((backup) => !(process.env.KEEP_BASES && isBase(backup)));

/** `current` is the backup that was just published. `scratch` is a local directory. */
export async function deleteExpired(store: Directory, current: string, scratch: string): Promise<void> {
    const backups = await listExpiring(store);
    for (const backup of findExpired(backups, current, readKeep())) {
        await deleteBackup(store, backup);
    }
    // The counts of `keep` apply to the backups of all these IDs together.
    for (const { clusterId, time } of await listReplacedClusters(path.basename(store.remote), scratch)) {
        const directory = new Directory(remoteName(clusterId));
        const earlier = await listExpiring(directory).catch(unlessMissing);
        backups.push(...earlier);
        const isRecent = Date.now() - time < REPLACED_GRACE;
        for (const backup of findExpired(backups, current, readKeep()).filter((each) => earlier.includes(each))) {
            if (!isRecent || (backup !== earlier.at(-1) && (await checkOrdinary(directory, backup)))) {
                await deleteBackup(directory, backup);
            }
        }
    }
}

function unlessMissing(error: unknown): Backup[] {
    if (error instanceof Failure && error.code === "missing") {
        return [];
    }
    throw error;
}

/** Whether its manifest shows that it is no safety backup. */
async function checkOrdinary(store: Directory, backup: Backup): Promise<boolean> {
    const manifest = await readManifest(store, backup).catch(() => undefined);
    return manifest !== undefined && !isSafetyBackup(manifest);
}

/** Such snapshots would fill the store if every run failed. Nothing here fails the backup: the directory may not even exist yet. */
export async function deleteAbandoned(store: Directory, now: number): Promise<void> {
    const listed = await store.list().catch(() => new Map<string, number>());
    for (const file of findAbandoned([...listed.keys()], now)) {
        try {
            // The full listing may have missed the manifest.
            const again = await store.list(`${file.split(".")[0]!}.*`);
            if (again.size === 1 && again.has(file)) {
                log(`deleting ${file}: it was never verified`);
                await store.delete(file);
            }
        } catch (error) {
            log(errorMessage(error));
        }
    }
}

interface Upload {
    local: string;
    name: string;
    key?: Key;
}

/** Uploads a file of `backup`. Retention normally follows a new verified backup, for which a full store has no space, so it runs early then. */
export async function uploadMakingRoom(
    store: Directory,
    { local, name, key }: Upload,
    backup: Pick<StoredSnapshot, "file" | "storedSize">,
    isDeleting: boolean,
): Promise<void> {
    const uploadUnlessFull = async (): Promise<boolean> => {
        try {
            await store.upload(local, name, { key });
            return true;
        } catch (error) {
            if (error instanceof Failure && error.code === "full") {
                log(`the store is full: ${error.message}`);
                return false;
            }
            throw error;
        }
    };
    const discard = (file: string): Promise<void> => store.delete(file).catch(() => {});
    const megabytes = (count: number): number => Math.ceil((count * backup.storedSize) / 1e6);
    const fullStore = (why: string): Failure =>
        new Failure(
            "full",
            `the store ${variable("DESTINATION")} is full, and a backup takes ${megabytes(1)} MB. ${why}. Enlarge the store, or see docs/backups.md, 'The store is full'`,
        );
    if (await uploadUnlessFull()) {
        return;
    }
    if (!isDeleting) {
        throw fullStore("Nothing was deleted: only an ordinary backup does that, and only with backup.retention job");
    }
    await discard(name);
    const obstacle = await deleteExpiredEarly(store).catch(
        (error: unknown) => `No space was freed: ${errorMessage(error)}`,
    );
    if (obstacle === undefined && (await uploadUnlessFull())) {
        return;
    }
    // A partial manifest must not stay, and the snapshot would take the space of the next attempt.
    await discard(name);
    await discard(backup.file);
    const needed = megabytes(countKept(readKeep()) + 1);
    throw fullStore(
        obstacle ??
            `backup.keep needs up to ${needed} MB, beside other files and the directories of earlier cluster IDs`,
    );
}

/** Spares bases and safety backups, and deletes nothing unless the newest backup reads back intact. It then returns why. */
async function deleteExpiredEarly(store: Directory): Promise<string | undefined> {
    const backups = (await listBackups(store)).filter((backup) => !isBase(backup));
    const newest = backups.at(-1);
    const expired = newest ? findExpired(backups, newest.name, readKeep()) : [];
    if (expired.length > 0 && !(await checkIntact(store, newest!).catch(() => false))) {
        return `No backup was deleted, because the newest one, ${newest!.name}, could not be read back intact. If its encryption key is missing, add that to the Secret. If it is damaged, delete its two files`;
    }
    for (const backup of expired) {
        if (await checkOrdinary(store, backup)) {
            await deleteBackup(store, backup);
        }
    }
    return undefined;
}

const readManifest = async (store: Directory, { files }: Backup): Promise<Manifest | undefined> =>
    parseManifest(await text(store.stream(files[0]!)));

async function checkIntact(store: Directory, backup: Backup): Promise<boolean> {
    const { sha256, keyFingerprint = "" } = (await readManifest(store, backup)) ?? {};
    return sha256 === (await hashStoredSnapshot(store, { file: backup.files[1]!, keyFingerprint }));
}
