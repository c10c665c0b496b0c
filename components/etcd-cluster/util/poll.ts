import { setTimeout as sleep } from "timers/promises";

/** Checks once a second until the condition holds, for about that many seconds. Returns whether it held. */
export async function pollUntil(seconds: number, holds: () => Promise<boolean>): Promise<boolean> {
    for (let passed = 0; !(await holds()); passed++) {
        if (passed === seconds) {
            return false;
        }
        await sleep(1000);
    }
    return true;
}
