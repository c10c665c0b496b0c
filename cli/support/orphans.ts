/** A killed command cannot clean up, so another process does. */
import { spawn, type ChildProcess } from "child_process";

/** Its input ends when the command does. Ctrl-C ends it too, so the child gets no second signal. */
const WATCHER = `process.stdin.resume().on("end", () => process.kill(Number(process.argv[1]), "SIGINT"))`;

/** If the command ends before the child, the child gets the signal of Ctrl-C. */
export function interruptIfOrphaned(child: ChildProcess): void {
    if (child.pid === undefined) {
        return;
    }
    const watcher = spawn(process.execPath, ["-e", WATCHER, String(child.pid)], {
        stdio: ["pipe", "ignore", "ignore"],
    });
    // The child works without a watcher.
    watcher.on("error", () => {});
    child.once("exit", () => watcher.kill("SIGKILL"));
}
