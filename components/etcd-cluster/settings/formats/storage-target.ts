/** The storage that new volumes get, and the value of `confirmStorageMigration` that names it. */
import { createHash } from "crypto";

export const TARGET_KEYS = ["storageClass", "storageSize", "storageSelector"] as const;

export interface StorageTarget {
    storageClass?: string;
    storageSize: string;
    storageSelector?: Record<string, string>;
}

/** Identifies the class and the selector, which only a migration can change. */
export function placementOf({ storageClass, storageSelector = {} }: Omit<StorageTarget, "storageSize">): string {
    const labels = Object.entries(storageSelector).sort(([a], [b]) => (a < b ? -1 : 1));
    const hash = createHash("sha256").update(JSON.stringify(labels)).digest("hex").slice(0, 6);
    return `${storageClass === undefined ? "" : `@${storageClass}`}${labels.length === 0 ? "" : `+${hash}`}`;
}

/** `SIZE@CLASS`, or only the size for the default class. A selector adds `+HASH`. */
export const confirmationOf = (target: StorageTarget): string => `${target.storageSize}${placementOf(target)}`;

export const confirmCommand = (target: StorageTarget): string =>
    `pulumi config set --plaintext confirmStorageMigration ${confirmationOf(target)}`;
