/** Compares a source with the cluster's quota. */
import { Failure, variable } from "../support";

const MEBIBYTE = 2 ** 20;
/** etcd checks its quota before a write, so a full database is a little larger. */
const TOLERANCE = 1.05;
/** A member's database file, and so a safety copy, may end with this much unused space. */
const PREALLOCATED = 16 * MEBIBYTE;
/** Space for writes after the restore. */
const HEADROOM = 1.25;
/** A volume holds this beside two databases, as in settings/formats/database-quota.ts. */
const VOLUME_OVERHEAD_MIB = 512;

const quota = (): number => Number(variable("QUOTA_BYTES"));

export const fitsQuota = (bytes: number): boolean => bytes <= TOLERANCE * quota();

/** Refuses, before the transfer, a source that not even a compaction is likely to shrink enough. */
export function refuseFarOverQuota(bytes: number): void {
    if (bytes > 2 * quota() + PREALLOCATED) {
        throw oversizeFailure(bytes, "in all");
    }
}

export function oversizeFailure(bytes: number, measure: string): Failure {
    const fitting = Math.ceil((HEADROOM * bytes) / MEBIBYTE);
    const sizes = `the source has ${Math.floor(bytes / MEBIBYTE)}Mi ${measure}, and the quota is ${Math.floor(quota() / MEBIBYTE)}Mi`;
    return new Failure(
        "size",
        `${sizes}. Set quotaBackendBytes to ${fitting}Mi and storageSize to at least ${2 * fitting + VOLUME_OVERHEAD_MIB}Mi, run pulumi up, and restore again`,
    );
}
