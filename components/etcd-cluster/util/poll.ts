import { setTimeout as sleep } from "timers/promises";

interface Timing {
    everyMs?: number;
    /** On the monotonic clock. Without it, there is no limit. */
    limitMs?: number;
    signal?: AbortSignal;
}

/** Repeats `check` until it returns neither false nor undefined. Returns that result, or undefined after the limit or an abort. */
export async function poll<T>(
    { everyMs = 1000, limitMs = Infinity, signal }: Timing,
    check: () => Promise<T | false | undefined>,
): Promise<T | undefined> {
    const end = performance.now() + limitMs;
    while (!signal?.aborted) {
        const result = await check();
        if (result !== false && result !== undefined) {
            return result;
        }
        if (performance.now() >= end) {
            break;
        }
        await sleep(everyMs);
    }
    return undefined;
}
