// How the tests wait and poll.
import { sleep, waitFor } from "../../../tools/support/wait";

export { sleep, waitFor };

/** Runs `work`, and meanwhile repeats `step` with pauses of `interval` milliseconds. Fails if either fails. */
export async function repeatDuring<T>(
    work: () => Promise<T>,
    interval: number,
    step: () => Promise<unknown>,
): Promise<T> {
    let isWorking = true;
    const repeat = async (): Promise<void> => {
        while (isWorking) {
            await step();
            await sleep(interval);
        }
    };
    const repeating = repeat();
    const working = work().finally(() => {
        isWorking = false;
        return repeating;
    });
    const [result] = await Promise.all([working, repeating]);
    return result;
}
