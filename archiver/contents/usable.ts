/** A listed file may still be useless: its key may be gone, or it may not have the size that was uploaded. */
import { download, inDirectory, keyOf, listKeys } from "../store/client";
import { type StoredFile } from "../catalogue/names";
import type { Contents } from "../catalogue/histories";
import type { Backup } from "../catalogue/names";

interface Manifest {
    revision?: number;
    size?: number;
    storedSize?: number;
    keyFingerprint?: string;
}

export interface Usable extends Contents {
    /** Why files were left out, as sentences. */
    flaws: string[];
}

/** By name and size. A manifest is never rewritten. */
const manifests = new Map<string, Manifest>();
const idOf = ({ name, sizes }: Backup): string => `${name} ${sizes[0]!}`;

/** The histories without the bases and segments that a restore could not read. */
export async function usable(histories: Contents[]): Promise<Usable[]> {
    const keys = ["", ...(await listKeys())];
    await readManifests(histories.flatMap(({ bases }) => bases).filter((base) => !manifests.has(idOf(base))));
    return histories.map((history) => {
        const flaws = new Set<string>();
        const passes = (flaw?: string) => {
            if (flaw !== undefined) {
                flaws.add(flaw);
            }
            return flaw === undefined;
        };
        const lackOf = (key: string) => (keys.includes(key) ? undefined : missingKey(key));
        const bases = history.bases.flatMap((base) => {
            const manifest = manifests.get(idOf(base));
            const { revision = 0, keyFingerprint = "" } = manifest ?? {};
            const isUsable = passes(damageOf(base, manifest) ?? lackOf(keyFingerprint));
            return isUsable ? [{ ...base, revision: Math.max(base.revision, revision) }] : [];
        });
        const segments = history.segments.filter((segment) => passes(lackOf(keyOf(segment))));
        return { ...history, bases, segments, flaws: [...flaws] };
    });
}

const missingKey = (fingerprint: string): string =>
    `files are encrypted with the key of fingerprint ${fingerprint}, which the Secret of backup.encryptionKeySecret lacks. Add that key to it under any name`;

function damageOf({ name, sizes }: Backup, manifest?: Manifest): string | undefined {
    const uploaded = manifest?.storedSize ?? manifest?.size;
    if (uploaded === undefined) {
        return `the manifest of base ${name} is damaged`;
    }
    return uploaded === sizes[1] ? undefined : `base ${name} has ${sizes[1]!} bytes instead of ${uploaded}`;
}

async function readManifests(bases: Backup[]): Promise<void> {
    const fileOf = ({ files, sizes }: Backup): StoredFile => ({ path: files[0]!, size: sizes[0]! });
    await inDirectory(async (directory) => {
        const read = await download(directory, bases.map(fileOf));
        for (const base of bases) {
            try {
                manifests.set(idOf(base), JSON.parse(read(fileOf(base)).toString()) as Manifest);
            } catch {
                // It is no JSON, or retention has just deleted it.
            }
        }
    });
}
