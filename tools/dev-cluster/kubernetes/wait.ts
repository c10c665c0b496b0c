/** Waiting for a condition, with a limit and a message that says where to look. */

export interface WaitOptions {
    /** Seconds. */
    limit?: number;
    /** Folder of logs to name when it does not come. */
    logs?: string;
}

/** Returns when `condition` holds. Errors: it did not within the limit. */
export async function waitUntil(
    what: string,
    condition: () => Promise<boolean>,
    { limit = 600, logs }: WaitOptions = {},
): Promise<void> {
    const end = Date.now() + limit * 1000;
    for (let began = Date.now(); !(await condition()); began = Date.now()) {
        if (Date.now() > end) {
            throw new Error(`waited ${limit} s in vain for ${what}${logs ? `; logs are in ${logs}` : ""}`);
        }
        // Whoever looks takes a quarter of the time, also on a busy machine.
        const pause = Math.max(100, 3 * (Date.now() - began));
        await new Promise((resolve) => setTimeout(resolve, pause));
    }
}
