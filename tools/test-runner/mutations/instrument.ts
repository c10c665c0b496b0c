/**
 * Instruments scripts to log each guard's result: "ID true", "ID false", "ID taken" for a case arm, and "ID+ taken" if
 * no arm matched. Only a test in which a guard is false can detect a mutant that forces it to true, so most tests can
 * be skipped.
 */
import type { Guard } from "./guards";

/** Returns the script instrumented to append to `file`, which its container must be able to write. */
export function instrument(text: string, guards: Guard[], file: string): string {
    const inserts = guards.flatMap(insertsOf);
    // At the same position, closing text precedes opening text. An inner guard closes first and opens last.
    inserts.sort(
        (a, b) => a.at - b.at || Number(b.closes) - Number(a.closes) || (a.closes ? a.size - b.size : b.size - a.size),
    );
    let [result, done] = ["", 0];
    for (const { at, text: inserted } of inserts) {
        result += text.slice(done, at) + inserted;
        done = at;
    }
    return withNotes(result + text.slice(done), file);
}

interface Insert {
    at: number;
    text: string;
    closes: boolean;
    size: number;
}

function insertsOf({ id, start, end, arm }: Guard): Insert[] {
    const size = end - start;
    if (!arm) {
        return [
            { at: start, text: "{ ", closes: false, size },
            { at: end, text: ` && noted '${id} true' || noted_no '${id} false' $?; }`, closes: true, size },
        ];
    }
    const taken = { at: arm.body, text: ` noted '${id} taken'${arm.empty ? "" : ";"}`, closes: true, size };
    const none = { at: arm.open ?? 0, text: `*) noted '${id}+ taken' ;;\n`, closes: true, size };
    return arm.open === undefined ? [taken] : [taken, none];
}

/** Inserts the two logging functions below the shebang. They preserve the guard's exit status. */
function withNotes(text: string, file: string): string {
    const notes = [
        `noted() { printf '%s\\n' "$1" >>${file}; }`,
        `noted_no() { printf '%s\\n' "$1" >>${file}; return "$2"; }`,
    ];
    return text.replace(/^#!.*\n/, (line) => `${line}${notes.join("\n")}\n`);
}
