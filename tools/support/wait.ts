// Polls for a condition, and reports the last result when it times out.
import { promisify } from "util";

interface WaitOptions {
    /** Seconds. Generous on purpose: a slow machine must not fail a test that is about order, not speed. */
    limit?: number;
    /** The minimum milliseconds between polls. A slow poll is followed by a longer pause; see {@link pauseAfter}. */
    interval?: number;
    /** Shown when the limit is reached, e.g. the tail of every log. */
    report?: () => string;
}

// Both stay real while a unit test fakes the product's clock, which is timers/promises and performance.now.
export const sleep: (milliseconds: number) => Promise<void> = promisify(setTimeout);
const now = (): number => process.uptime() * 1000;

/**
 * Most polls start a process, and concurrent polls slow a busy machine further, so each poller runs about a quarter of
 * the time.
 */
const pauseAfter = (took: number) => Math.min(3 * took, 2000);

/** Polls until `condition` returns a truthy value, and returns that value. An error counts as "not yet". */
export async function waitFor<T>(
    what: string,
    condition: () => T | Promise<T>,
    options: WaitOptions = {},
): Promise<NonNullable<T>> {
    const limit = options.limit ?? 180;
    const deadline = now() + limit * 1000;
    let last = "the condition was false";
    do {
        const began = now();
        try {
            const result = await condition();
            if (result) {
                return result;
            }
            last = "the condition was false";
        } catch (error) {
            last = String(error);
        }
        await sleep(Math.max(options.interval ?? 100, pauseAfter(now() - began)));
    } while (now() < deadline);
    throw new Error(`waited ${limit} s for: ${what} (last: ${last})\n${options.report?.() ?? ""}`);
}
