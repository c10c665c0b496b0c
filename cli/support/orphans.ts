/** Stops the child processes of a command that was killed and could not clean up. */
import { spawn, type ChildProcess } from "child_process";

/** The watcher's stdin closes when the command exits. Ctrl-C kills the watcher too, so the child gets no second signal. */
const WATCHER = `process.stdin.resume().on("end", () => process.kill(Number(process.argv[1]), "SIGINT"))`;

/** Sends SIGINT to the child if the command exits first. */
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
