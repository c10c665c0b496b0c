/**
 * Makes the database quota the first limit that a cluster hits, before memory and before the volume: only NOSPACE is recoverable online.
 * etcd bounds its raft log by a number of entries, not by bytes, so the numbers here assume that every entry is as large as a request may be.
 * All sizes are in bytes.
 */
import { formatMi, memoryFor, memoryForTinyKeys, volumeSizeFor } from "../formats/database-quota";
import { parseQuantity } from "../values/quantity";
import type { EtcdOptions } from ".";

const MEBI = 2 ** 20;

/** etcd's own defaults. Nothing is ever raised above them. */
const ETCD_DEFAULTS = { requestBytes: 1.5 * MEBI, snapshotCount: 10_000, catchUpEntries: 5000 };
/** Fewer raft entries would make snapshots more frequent without saving a WAL file. From 3.6 on, etcd also trims its log in memory at this interval. */
const MIN_ENTRIES = 100;

/** Shares of the memory limit: for the raft log, and for the whole Go heap. The rest is for kubectl, etcdctl and the page cache. */
const LOG_SHARE = 0.4;
const HEAP_SHARE = 0.75;

export const SIZING_KEYS = [
    "version",
    "etcdFlags",
    "maxRequestSize",
    "resources",
    "storageSize",
    "quotaBackendBytes",
] as const;

export type Sized = Pick<EtcdOptions, (typeof SIZING_KEYS)[number]>;

const memoryLimit = ({ resources }: Pick<Sized, "resources">): number => parseQuantity(resources.limits.memory!)!;
const entryBytes = ({ etcdFlags, maxRequestSize }: Sized): number =>
    maxRequestSize === undefined
        ? Number(etcdFlags["max-request-bytes"] ?? ETCD_DEFAULTS.requestBytes)
        : Math.floor(parseQuantity(maxRequestSize)!);
const minorOf = ({ version }: Sized): string => /\d+\.\d+/.exec(version)![0];

/**
 * How many entries fit in memory. A restart reads all since the last snapshot, so this bounds snapshot-count too. The part of the
 * limit that is meant for a large key index does not count, or other workloads would need nodes that can supply it.
 */
function entriesInMemory(options: Sized): number {
    const limit = memoryLimit(options);
    const ordinary = memoryFor(options.quotaBackendBytes);
    const forIndex = memoryForTinyKeys(options.quotaBackendBytes) - ordinary;
    return Math.floor((LOG_SHARE * Math.min(limit, Math.max(ordinary, limit - forIndex))) / entryBytes(options));
}

/**
 * How many entries fit on the volume after file system overhead, two copies of the database, and the WAL files being written and preallocated.
 * Half of that space stays free for what is written until etcd next deletes old WAL files, which it does every 30 s.
 */
function entriesOnVolume(options: Sized): number {
    const usable = 0.97 * parseQuantity(options.storageSize)! - 72 * MEBI;
    return Math.floor((usable - 2 * options.quotaBackendBytes - 128 * MEBI) / 2 / entryBytes(options));
}

const entries = (fitting: number): number => Math.max(MIN_ENTRIES, Math.floor(fitting));

/** The largest values that fit. Before 3.6 the log in memory is trimmed only at a snapshot, so the two share that memory. */
function fittingEntries(options: Sized): { snapshotCount: number; catchUpEntries: number } {
    const inMemory = entriesInMemory(options);
    const shared = ["3.4", "3.5"].includes(minorOf(options));
    const snapshotCount = entries(Math.min(entriesOnVolume(options), shared ? inMemory / 2 : inMemory));
    return { snapshotCount, catchUpEntries: entries(inMemory - (shared ? snapshotCount : MIN_ENTRIES)) };
}

/** The flag for catch-up entries: under the name that the user chose, else that of the version. 3.4 has none. */
function catchUpFlag(options: Sized): string | undefined {
    const current = "snapshot-catchup-entries";
    const experimental = "experimental-snapshot-catchup-entries";
    if (minorOf(options) === "3.4") {
        return undefined;
    }
    return minorOf(options) === "3.5" || experimental in options.etcdFlags ? experimental : current;
}

/** The user's flags, and the derived ones where the user set none. */
export function sizedFlags(options: Sized): Record<string, string> {
    const { snapshotCount, catchUpEntries } = fittingEntries(options);
    // With fewer entries a member that restarts is sent a second copy of the database. Where that may not fit, the volume is the greater risk.
    const holdsTwoCopies = volumeSizeFor(options.quotaBackendBytes) <= parseQuantity(options.storageSize)!;
    const catchUp = holdsTwoCopies ? catchUpFlag(options) : undefined;
    return {
        "snapshot-count": String(Math.min(snapshotCount, ETCD_DEFAULTS.snapshotCount)),
        ...(catchUp && { [catchUp]: String(Math.min(catchUpEntries, ETCD_DEFAULTS.catchUpEntries)) }),
        // etcd keeps the files that it needs anyway; its default of five would hold 320 MB for good.
        "max-wals": "2",
        ...(options.maxRequestSize !== undefined && { "max-request-bytes": String(entryBytes(options)) }),
        ...options.etcdFlags,
    };
}

/** Without GOMEMLIMIT, Go lets the heap grow to twice what is in use, whatever the container's limit is. */
export const goMemoryLimit = (options: Pick<Sized, "resources">): string =>
    `${Math.floor((HEAP_SHARE * memoryLimit(options)) / MEBI)}MiB`;

/** One warning for each user-set value that does not fit the quota. */
export function sizingWarnings(options: Sized): string[] {
    const { quotaBackendBytes: quota, resources, etcdFlags } = options;
    const warnings: string[] = [];
    if (memoryLimit(options) < memoryFor(quota)) {
        warnings.push(
            `resources.limits.memory is ${resources.limits.memory}: members may be OOM-killed before the database reaches its quota of ${formatMi(quota)}. Raise the limit to ${formatMi(memoryFor(quota))}, or lower quotaBackendBytes. See docs/production.md, 'Sizing'.`,
        );
    }
    const { snapshotCount, catchUpEntries } = fittingEntries(options);
    const limits: [flag: string | undefined, max: number, outcome: string][] = [
        ["snapshot-count", snapshotCount, "fill the volume or the memory"],
        [catchUpFlag(options), catchUpEntries, "fill the memory"],
    ];
    for (const [flag, max, outcome] of limits) {
        if (flag !== undefined && Number(etcdFlags[flag]) > max) {
            warnings.push(
                `etcdFlags.${flag} is ${etcdFlags[flag]}: with large values, that many raft entries ${outcome} before the quota stops writes. Set it to at most ${max}, unset it, or lower maxRequestSize. See docs/production.md, 'Sizing'.`,
            );
        }
    }
    return warnings;
}
