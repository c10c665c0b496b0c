/** The values that the containers of a restore pod pass to each other, as in scripts/backup/lib/facts.sh. */
import * as fs from "fs";
import * as path from "path";
import { setTimeout as sleep } from "timers/promises";

import { workPath } from "./support";

/** Returns the key's latest value, or "" if none was recorded. */
export function readFact(key: string, directory = workPath()): string {
    const file = path.join(directory, "facts");
    const lines = fs.existsSync(file) ? fs.readFileSync(file, "utf8").split("\n") : [];
    const line = lines.reverse().find((each) => each.startsWith(`${key} `));
    return line?.slice(key.length + 1) ?? "";
}

/** Waits until the other containers have recorded what `isRecorded` looks for. */
export async function awaitFact(isRecorded: () => boolean): Promise<void> {
    while (!isRecorded()) {
        await sleep(300);
    }
}

export const recordFact = (key: string, value: string): void =>
    fs.appendFileSync(workPath("facts"), `${key} ${value.replace(/\s/g, " ")}\n`);

/** Exits this process once the pod's leading container, such as place.sh in a restore, has ended. */
export function exitWhenEnded(): void {
    setInterval(() => {
        if (readFact("ended") !== "") {
            process.exit(0);
        }
    }, 300).unref();
}
