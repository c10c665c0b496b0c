/** Sends signals to processes that may already have exited, which is not an error. */

export function signal(pid: number, name: NodeJS.Signals): void {
    try {
        process.kill(pid, name);
    } catch {
        // The process has already exited.
    }
}

/** Signals a whole process group. Does nothing if the process never started. */
export function signalGroup(pid: number | undefined, name: NodeJS.Signals): void {
    if (pid) {
        signal(-pid, name);
    }
}
