/** The options of `npm test -- all`. */
import * as os from "os";

/** A cluster test keeps about one core busy. With more lanes than cores, polling takes the CPU and the run gets slower. */
const DEFAULT_JOBS = Math.min(3, os.availableParallelism());
/** Far more than there are test files; a typo must not allocate billions of lists. */
const MAX_COUNT = 1000;

export interface Flags {
    shard?: string;
    jobs?: string;
    file?: string;
    grep?: string;
    fresh?: boolean;
    list?: boolean;
}

export interface Options {
    /** `index` counts from 1. */
    shard: { index: number; count: number };
    jobs: number;
    /** Parts of paths. Empty selects the default set of files. */
    substrings: string[];
    grep?: string;
    fresh: boolean;
    list: boolean;
}

const isCount = (text: string): boolean => /^[1-9]\d*$/.test(text) && Number(text) <= MAX_COUNT;

export function parseOptions({ shard = "1/1", jobs = String(DEFAULT_JOBS), file, grep, fresh, list }: Flags): Options {
    const parts = shard.split("/");
    const [index = 0, count = 0] = parts.map(Number);
    if (parts.length !== 2 || !parts.every(isCount) || index > count) {
        throw new Error(`--shard must be I/N with 1 <= I <= N <= ${MAX_COUNT}, such as 2/4, not "${shard}"`);
    }
    if (!isCount(jobs)) {
        throw new Error(`--jobs must be a whole number from 1 to ${MAX_COUNT}, not "${jobs}"`);
    }
    const substrings = file?.split(",").map((each) => each.trim()) ?? [];
    if (substrings.includes("")) {
        throw new Error(`--file must be parts of paths, such as cluster/tls,scripts/loss, not "${file}"`);
    }
    return { shard: { index, count }, jobs: Number(jobs), substrings, grep, fresh: !!fresh, list: !!list };
}
