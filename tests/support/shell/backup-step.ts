// Fixtures for testing one backup script: the facts of other containers, and a clock that only `sleep` advances.
import * as fs from "fs";
import * as path from "path";

import { Shell } from "./functions";

const UID = "0b2c0000-0000-4000-8000-000000000000";
/** The name of a backup, without an extension. */
export const STEM = `20261127T030000Z-27-${UID}`;

/** A shell for one script. The facts file exists only if there are facts. The termination message goes to "verdict". */
export function step(script: string, facts: Record<string, string> = {}): Shell {
    const shell = new Shell([script]);
    const work = path.join(shell.folder, "work");
    fs.mkdirSync(work);
    const lines = Object.entries(facts).map((fact) => fact.join(" "));
    if (lines.length > 0) {
        shell.has("work/facts", lines.join("\n"));
    }
    return shell.with({
        WORK_DIR: work,
        TERMINATION_LOG: path.join(shell.folder, "verdict"),
        POD_UID: UID,
        DESTINATION: "store:bucket",
        ...(script === "backup/place" && { SOURCE: "backup:latest", QUOTA_BYTES: String(2 ** 30) }),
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
