// Waiting for a condition, with a generous limit, and a report of what was there instead when it runs out.

export interface WaitOptions {
    /** Seconds. Generous on purpose: a slow machine must not fail a test that is about order, not speed. */
    limit?: number;
    /** Milliseconds between two looks, at least: one that takes long is followed by a longer pause, see {@link pauseAfter}. */
    interval?: number;
    /** Shown when the limit is reached, e.g. the tail of every log. */
    report?: () => string;
}

export function sleep(milliseconds: number): Promise<void> {
    return new Promise((resolve) => setTimeout(resolve, milliseconds));
}

/** A look is mostly a program that is started. On a busy machine it takes long because everybody looks, so whoever looks takes a quarter of the time. */
const pauseAfter = (took: number) => Math.min(3 * took, 2000);

/** Polls until `condition` gives something truthy, and returns it. An error counts as "not yet". */
export async function waitFor<T>(
    what: string,
    condition: () => T | Promise<T>,
    options: WaitOptions = {},
): Promise<NonNullable<T>> {
    const limit = options.limit ?? 180;
    const deadline = Date.now() + limit * 1000;
    let last = "the condition was false";
    do {
        const began = performance.now();
        try {
            const result = await condition();
            if (result) {
                return result;
            }
            last = "the condition was false";
        } catch (error) {
            last = String(error);
        }
        await sleep(Math.max(options.interval ?? 100, pauseAfter(performance.now() - began)));
    } while (Date.now() < deadline);
    throw new Error(`waited ${limit} s for: ${what} (last: ${last})\n${options.report?.() ?? ""}`);
}
