/** Reads known.txt, which holds a short regression sequence for each fixed bug, by number. */
import * as fs from "fs";
import * as path from "path";

const KNOWN = fs.readFileSync(path.join(__dirname, "known.txt"), "utf8");

/** Returns the text of the sequence with that number. */
export function known(number: number): string {
    const [, sequence] = new RegExp(`^# ${number} .*\n([^#]*)`, "m").exec(KNOWN) ?? [];
    if (!sequence) {
        throw new Error(`known.txt has no number ${number}`);
    }
    return sequence.trim();
}
