import { setTimeout as sleep } from "timers/promises";

interface Timing {
    everyMs?: number;
    /** On the monotonic clock. Without it, there is no limit. */
    limitMs?: number;
    signal?: AbortSignal;
}

/** Repeats `check` until it returns a truthy value, and returns that. Returns undefined once the limit has passed, or after an abort. */
export async function poll<T>(
    { everyMs = 1000, limitMs = Infinity, signal }: Timing,
    check: () => Promise<T | false | undefined>,
): Promise<T | undefined> {
    const end = performance.now() + limitMs;
    while (!signal?.aborted) {
        const result = await check();
        if (result || performance.now() >= end) {
            return result || undefined;
        }
        await sleep(everyMs);
    }
    return undefined;
}
