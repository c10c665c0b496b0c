/** Polls a condition, with a timeout whose message points to the logs. */

export interface WaitOptions {
    /** Seconds. */
    limit?: number;
    /** The log directory to mention after a timeout. */
    logs?: string;
}

/** Returns when `condition` holds. Throws after the time limit. */
export async function waitUntil(
    what: string,
    condition: () => Promise<boolean>,
    { limit = 600, logs }: WaitOptions = {},
): Promise<void> {
    const end = Date.now() + limit * 1000;
    for (let began = Date.now(); !(await condition()); began = Date.now()) {
        if (Date.now() > end) {
            throw new Error(`timed out after ${limit} s waiting for ${what}${logs ? `; logs are in ${logs}` : ""}`);
        }
        // Polling takes at most a quarter of the time, even on a busy machine.
        const pause = Math.max(100, 3 * (Date.now() - began));
        await new Promise((resolve) => setTimeout(resolve, pause));
    }
}
