/** Filters out listed files that a restore cannot read: their encryption key is gone, or their size differs from the upload. */
import { encryptionKeyId, type Contents } from "../catalogue/histories";
import { parseManifest, storedBytes, type Backup, type Manifest } from "../catalogue/names";
import { call, download } from "../store/client";

export interface Usable extends Contents {
    flaws: string[];
}

/** Caches the manifests by backup name and manifest size. A manifest is never rewritten. */
const manifests = new Map<string, Manifest>();
const backupIdentity = ({ name, sizes }: Backup): string => `${name} ${sizes[0]!}`;

/** Returns the histories without their unreadable bases and segments. `flaws` has a sentence for each cause. */
export async function fetchAllUsable(histories: Contents[]): Promise<Usable[]> {
    const keys = ["", ...(await call("keys", undefined))];
    await fetchManifests(histories.flatMap(({ bases }) => bases));
    return histories.map((history) => {
        const flaws = new Set<string>();
        const passes = (flaw?: string) => {
            if (flaw !== undefined) {
                flaws.add(flaw);
            }
            return flaw === undefined;
        };
        const checkKey = (key: string) => (keys.includes(key) ? undefined : missingKey(key));
        const bases = history.bases.flatMap((base) => {
            const manifest = manifests.get(backupIdentity(base));
            const { revision = 0, keyFingerprint = "" } = manifest ?? {};
            const isUsable = passes(findDamage(base, manifest) ?? checkKey(keyFingerprint));
            return isUsable ? [{ ...base, revision: Math.max(base.revision, revision) }] : [];
        });
        const segments = history.segments.filter((segment) => passes(checkKey(encryptionKeyId(segment.path))));
        return { ...history, bases, segments, flaws: [...flaws] };
    });
}

export const fetchUsable = async (history: Contents): Promise<Usable> => (await fetchAllUsable([history]))[0]!;

/** Keeps the usable bases that `choose` picks. It reads all manifests only if a pick is unusable or has another revision. */
export async function fetchUsableAmong(all: Contents[], choose: (history: Contents) => Backup[]): Promise<Usable[]> {
    const chosen = all.map((history) => ({ ...history, bases: choose(history) }));
    const results = await fetchAllUsable(chosen);
    const baseRevisions = ({ bases }: Contents) => bases.map(({ revision }) => revision).join();
    for (const [index, result] of results.entries()) {
        if (baseRevisions(result) !== baseRevisions(chosen[index]!)) {
            const whole = await fetchUsable(all[index]!);
            results[index] = { ...whole, bases: choose(whole) };
        }
    }
    return results;
}

const missingKey = (fingerprint: string): string =>
    `files are encrypted with the key of fingerprint ${fingerprint}, which the Secret of backup.encryptionKeySecret lacks. Add that key to it under any name`;

export function findDamage({ name, sizes }: Backup, manifest?: Manifest, noun = "base"): string | undefined {
    const uploaded = storedBytes(manifest);
    if (uploaded === undefined) {
        return `the manifest of ${noun} ${name} is damaged, or in a cold storage class`;
    }
    return uploaded === sizes[1] ? undefined : `${noun} ${name} has ${sizes[1]!} bytes instead of ${uploaded}`;
}

/** Returns each backup's manifest, or undefined if that is unreadable. */
export async function fetchManifests(backups: Backup[]): Promise<(Manifest | undefined)[]> {
    const unknown = backups.filter((backup) => !manifests.has(backupIdentity(backup)));
    for (const isFromRoot of [false, true]) {
        const batch = unknown.filter(({ cluster }) => (cluster !== undefined) === isFromRoot);
        const contents = await download(
            batch.map(({ files }) => ({ path: files[0]! })),
            isFromRoot,
        );
        for (const [index, backup] of batch.entries()) {
            const manifest = parseManifest(contents[index]?.toString() ?? "");
            if (manifest) {
                manifests.set(backupIdentity(backup), manifest);
            }
        }
    }
    return backups.map((backup) => manifests.get(backupIdentity(backup)));
}

export const fetchManifest = async (backup: Backup): Promise<Manifest | undefined> =>
    (await fetchManifests([backup]))[0];
