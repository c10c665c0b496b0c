// Pulumi starts each provider in a process group of its own, so no single signal reaches them all.
import * as fs from "fs";

function parentOf(entry: string): number | undefined {
    try {
        return Number(/^PPid:\s*(\d+)/m.exec(fs.readFileSync(`/proc/${entry}/status`, "utf8"))![1]);
    } catch {
        return undefined;
    }
}

/** Sends SIGKILL to a process and its descendants. It is stopped first, so that it cannot react to their end. */
export function killTree(pid: number): void {
    try {
        process.kill(pid, "SIGSTOP");
    } catch {
        return;
    }
    const children = fs.readdirSync("/proc").filter((entry) => parentOf(entry) === pid);
    children.map(Number).forEach(killTree);
    process.kill(pid, "SIGKILL");
}
