// Fixtures for testing one backup script: a work directory, and a clock that only `sleep` advances.
import * as fs from "fs";
import * as path from "path";

import { Shell } from "./functions";

const UID = "0b2c0000-0000-4000-8000-000000000000";

/** A shell for one script. The termination message goes to "verdict". */
export function step(script: string): Shell {
    const shell = new Shell([script]);
    const work = path.join(shell.folder, "work");
    fs.mkdirSync(work);
    return shell.with({
        WORK_DIR: work,
        TERMINATION_LOG: path.join(shell.folder, "verdict"),
        POD_UID: UID,
        DESTINATION: "store:bucket",
    });
}

/** Each sleep prints "sleep", advances the clock by `seconds`, increments $slept and runs `onSleep`. The sixth exits with 99. */
export const clock = (seconds: number, onSleep = "") => `
    slept=0
    clock_read() { NOW=$((1000 + slept * ${seconds})); }
    sleep() {
        echo sleep
        slept=$((slept + 1))
        if [ "$slept" = 6 ]; then exit 99; fi
        ${onSleep}
    }`;
