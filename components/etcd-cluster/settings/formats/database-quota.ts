/** Relates the database quota (`--quota-backend-bytes`) to volume size and memory. All sizes are in bytes. */

const MEBI = 2 ** 20;
const GIBI = 2 ** 30;

/** etcd's default quota, and the size above which etcd logs a warning. */
const ETCD_DEFAULT_QUOTA = 2 * GIBI;
export const MAX_RECOMMENDED_QUOTA = 8 * GIBI;
/** The minimum catches a forgotten unit: "8" means eight bytes. */
export const MIN_QUOTA = 16 * MEBI;

/** Space for file system overhead and the WAL files, which ../options/sizing.ts keeps within it. */
const OVERHEAD = 512 * MEBI;

/**
 * The volume size that a quota needs. The database counts twice, because defragmentation and a snapshot from the leader each
 * write a second copy next to the first.
 */
export const volumeSizeFor = (quota: number) => 2 * quota + OVERHEAD;

/**
 * The largest quota that fits the volume. A volume below 1Gi has little space besides the WAL, so it gets a quarter of its size.
 * That may stop writes before the volume fills, but there is no guarantee.
 */
export const largestQuota = (storage: number): number => Math.floor(Math.max((storage - OVERHEAD) / 2, storage / 4));

export const defaultQuota = (storage: number): number => Math.min(ETCD_DEFAULT_QUOTA, largestQuota(storage));

/** The memory limit that holds a database full of ordinary values: etcd maps all of it, and needs the rest for the raft log and the key index. */
export const memoryFor = (quota: number): number => Math.ceil(quota / MEBI + 768) * MEBI;

/**
 * The memory limit that holds a database full of the smallest keys too. Each takes 70 bytes of the quota and 180 bytes in the key
 * index, and another 60 while etcd hashes or compacts. All that must stay below GOMEMLIMIT, or the member stalls in garbage collection.
 */
export const memoryForTinyKeys = (quota: number): number =>
    Math.max(memoryFor(quota), Math.ceil((5 * quota) / MEBI + 256) * MEBI);

/** Formats a size for messages. Round down for a maximum and up for a minimum. */
export const formatMi = (bytes: number, round = Math.floor) => `${round(bytes / MEBI)}Mi`;
