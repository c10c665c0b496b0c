// One script of a backup in the functions tier: what the steps before it have noted, a clock that only `sleep` moves, and a store that is a folder.
import { createHash } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { Shell } from "./functions";

const UID = "0b2c0000-0000-4000-8000-000000000000";
/** The name of a backup of that day in November, without an ending. */
export const stemOf = (day: number) => `202611${day}T030000Z-${day}-${UID}`;
/** Of a file that `Shell.has` wrote. */
export const sha256Of = (text: string) => createHash("sha256").update(`${text}\n`).digest("hex");

/** The backup that is being made, and what its first step has noted. */
export const STEM = stemOf(27);
export const CONTENT = "the backup";
export const SAVED = {
    taken: "2026-11-27T03:00:00Z",
    revision: "27",
    pod: UID,
    cluster: "a1",
    size: "11",
    sha256: sha256Of(CONTENT),
};
/** Where it goes; `rclone` keeps that below the shell's "data". */
export const FOLDER = "store:bucket/set/a1";

/** Without facts there is no file of them. What the script says last is in "verdict". */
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
        VERDICT: path.join(shell.folder, "verdict"),
        POD_UID: UID,
        DESTINATION: "store:bucket",
    });
}

/** Each sleep prints "sleep", takes that many seconds, counts in $slept and runs `meanwhile`. The sixth ends the shell with status 99. */
export const clock = (seconds: number, meanwhile = "") => `
    slept=0
    clock_read() { NOW=$((1000 + slept * ${seconds})); }
    sleep() {
        echo sleep
        slept=$((slept + 1))
        if [ "$slept" = 6 ]; then exit 99; fi
        ${meanwhile}
    }`;

/** The store's client. `troubles`: arms of a case over its arguments, which may call `works "$@"` and `denied`. */
export const rclone = (troubles = "") => `
    timeout() { shift 3; "$@"; }
    denied() { echo denied >&2; return 1; }
    works() {
        local each from='' to='' only='/*'
        for each; do
            if [ "$to" = --include ]; then only=$each; fi
            from=$to to=$each
        done
        case "$1 $2" in
            copyto*) mkdir -p "\${to%/*}" && cp "$from" "$to" ;;
            deletefile*) rm "$to" ;;
            'lsf --recursive') cd "$to" && find * -type f ;;
            lsf*) cd "$to" && for each in \${only#/}; do if [ -e "$each" ]; then echo "$each"; fi; done ;;
        esac
    }
    rclone() (
        shift 2
        cd "$DATA_ROOT"
        case "$*" in
            ${troubles}
            *) works "$@" ;;
        esac
    )`;

/** The names in FOLDER, sorted. */
export function stored(shell: Shell): string[] {
    const folder = path.join(shell.folder, "data", FOLDER);
    return fs.existsSync(folder) ? fs.readdirSync(folder).sort() : [];
}
