// Fixtures for testing one backup script: the facts of earlier steps, a clock that only `sleep` advances, and a fake store.
import { createHash } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { KEEP } from "../../../components/etcd-cluster/settings/formats/backup";
import { Shell } from "./functions";

const UID = "0b2c0000-0000-4000-8000-000000000000";
/** The name of a backup taken on that day of November, without an extension. */
export const stemOf = (day: number) => `202611${day}T030000Z-${day}-${UID}`;
/** The SHA-256 of a file that `Shell.has` wrote with that text. */
export const sha256Of = (text: string) => createHash("sha256").update(`${text}\n`).digest("hex");

/** The current backup. SAVED holds its facts before the upload. */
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
/** Runs copy.sh on CONTENT, which does not end with its hash. */
export const COPY = "record_hash() { :; }; main";
/** The cluster's directory in the store. The `rclone` stub keeps it below the shell's "data". */
export const DIRECTORY = "store:bucket/set/a1";

/** How the message of a failed backup ends. */
export const FAILURE_HINT = "Earlier backups are unchanged. See docs/backups.md, 'When a backup fails'";

/** The variables that the pod template sets for `backup.keep`. */
export const keepVariables = (keep = KEEP): Record<string, string> =>
    Object.fromEntries(Object.entries(keep).map(([period, count]) => [`KEEP_${period.toUpperCase()}`, String(count)]));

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
        ...keepVariables(),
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

/** A valid encryption key, and the fingerprint by which a manifest names a key. */
export const KEY = "0123456789abcdef0123456789abcdef";
export const fingerprintOf = (key: string) => createHash("sha256").update(key).digest("hex").slice(0, 16);
/** What the `rclone` stub turns a text into when it encrypts it. */
export const sealed = (key: string, text: string) => `obscured ${key}\n${text}`;

/**
 * A stub for rclone. `faults` are case branches over its arguments, which may call `works "$@"` and `denied`. The remote
 * "sealed" prepends the password to a file, and requires the same password to remove it.
 */
export const rclone = (faults = "") => `
    timeout() { shift 3; "$@"; }
    denied() { echo denied >&2; return 1; }
    sealed_path() { echo "$RCLONE_CONFIG_SEALED_REMOTE/\${1#sealed:}$RCLONE_CONFIG_SEALED_SUFFIX"; }
    works() {
        local each from='' to='' only='/*'
        for each; do
            if [ "$to" = --include ]; then only=$each; fi
            from=$to to=$each
        done
        case "$from $to" in
            *' :compress:'*) mkdir "$WORK_DIR/compressed" && gzip <"$from" >"$WORK_DIR/compressed/snapshot.size.gz"; return ;;
            'obscure -') echo "obscured $(cat)"; return ;;
            *' sealed:'*) { echo "$RCLONE_CONFIG_SEALED_PASSWORD"; cat "$from"; } >"$(sealed_path "$to")"; return ;;
            sealed:*)
                if [ "$(head -n 1 "$(sealed_path "$from")")" != "$RCLONE_CONFIG_SEALED_PASSWORD" ]; then echo 'bad password' >&2; return 1; fi
                tail -n +2 "$(sealed_path "$from")" >"$to"
                return
                ;;
        esac
        case "$1 $2" in
            'copy '*) for each in $(cat "$6"); do mkdir -p "$to/\${each%/*}" && cp "$from$each" "$to/$each"; done ;;
            copyto*) mkdir -p "\${to%/*}" && cp "$from" "$to" ;;
            hashsum*) sha256sum ;;
            'cat --count') head -c "$3" "$to" ;;
            cat*) cat "$to" ;;
            deletefile*) rm "$to" ;;
            'lsf --recursive') cd "$to" && find * -type f ;;
            lsf*) cd "$to" && for each in \${only#/}; do if [ -e "$each" ]; then echo "$each"; fi; done ;;
        esac
    }
    rclone() (
        shift 2
        cd "$DATA_ROOT"
        case "$*" in
            ${faults}
            *) works "$@" ;;
        esac
    )`;

/** The file names in DIRECTORY, sorted. */
export function stored(shell: Shell): string[] {
    const directory = path.join(shell.folder, "data", DIRECTORY);
    return fs.existsSync(directory) ? fs.readdirSync(directory).sort() : [];
}
