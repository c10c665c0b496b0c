/** known.txt: the short sequences that find the faults of scripts of before, by the number of the fault. */
import * as fs from "fs";
import * as path from "path";

const KNOWN = fs.readFileSync(path.join(__dirname, "known.txt"), "utf8");

/** As it is written there. */
export function known(number: number): string {
    const [, sequence] = new RegExp(`^# ${number} .*\n([^#]*)`, "m").exec(KNOWN) ?? [];
    if (!sequence) {
        throw new Error(`known.txt has no number ${number}`);
    }
    return sequence.trim();
}
