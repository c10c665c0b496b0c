// A volume with a snapshot file, for testing the shell functions that handle snapshots one at a time.
import { createHash } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { Shell } from "../shell/functions";

/** A snapshot's content, and the whole file: the content followed by its SHA-256. */
export const CONTENT = Buffer.alloc(2048, "etcd");
export const WHOLE = Buffer.concat([CONTENT, createHash("sha256").update(CONTENT).digest()]);

/** The free KB that restoring WHOLE requires. */
export const NEEDED = 502;

/**
 * Creates a volume with old data and the file, if any. `free` is the free KB, and `aside` the KB of expendable quarantined data.
 */
export function volume(file: Buffer | null = WHOLE, free = 1000, aside?: number): { shell: Shell; given: string } {
    const shell = new Shell(["member/start"], 1).has("data/default.etcd/db", "old");
    if (file) {
        place(shell, file);
    }
    if (aside !== undefined) {
        shell.has("data/set-aside/db", "older").has("data/set-aside/expendable");
    }
    const du = aside === undefined ? "" : `du() { printf '${aside}\\tfolder\\n'; }`;
    const df = `df() { printf 'head\\n/dev/x 1 1 ${free} 1%% /\\n'; }`;
    return { shell, given: `RESTORE_OVERHEAD_KB=${NEEDED - 2}\n${df}\n${du}\n${ETCDUTL}` };
}

export const place = (shell: Shell, file: Buffer) => fs.writeFileSync(path.join(shell.folder, "data/f"), file);

/** A stub that records its calls. */
const ETCDUTL = `
    etcdutl() {
        echo "etcdutl $2" >>"$STATE_DIR/calls"
        case $2 in
            status) echo 'abc, 17, 4, 20 kB' ;;
            restore) mkdir "$DATA_ROOT/restored.part"; echo new >"$DATA_ROOT/restored.part/db" ;;
        esac
    }`;
