/** A file for secrets that only this command and its child processes need. It is gone when the command ends, also after a kill. */
import { spawn } from "child_process";
import * as fs from "fs";
import type { Socket } from "net";
import * as os from "os";
import * as path from "path";

/** Deletes the directory once its stdin closes, which happens when the command exits. */
const REMOVER = `process.stdin.resume().on("close", () => fs.rmSync(process.argv[1], { recursive: true, force: true }))`;

export function createPrivateFile(content: string, hasProc = fs.existsSync("/proc/self/fd")): string {
    const directory = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-cluster-"));
    const file = path.join(directory, "private");
    if (hasProc) {
        // On Linux, other processes can open a deleted file through its descriptor, so the content never has a name on disk.
        const descriptor = fs.openSync(file, "wx", 0o600);
        fs.rmSync(directory, { recursive: true });
        fs.writeFileSync(descriptor, content);
        return `${fs.realpathSync("/proc/self")}/fd/${descriptor}`;
    }
    const remover = spawn(process.execPath, ["-e", REMOVER, directory], {
        detached: true,
        stdio: ["pipe", "ignore", "ignore"],
    });
    remover.unref();
    (remover.stdin as Socket).unref();
    fs.writeFileSync(file, content, { mode: 0o600 });
    return file;
}
