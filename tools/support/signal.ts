/** Signals to processes that may have ended meanwhile: those hear nothing, and that is no error. */

export function signal(pid: number, name: NodeJS.Signals): void {
    try {
        process.kill(pid, name);
    } catch {
        // It has ended.
    }
}

/** To all of its process group; to nobody when it was never started. */
export function signalGroup(pid: number | undefined, name: NodeJS.Signals): void {
    if (pid) {
        signal(-pid, name);
    }
}
