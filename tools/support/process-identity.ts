/** Recognizes a process again, although its PID may have been reused. */
import { execFileSync } from "child_process";
import * as fs from "fs";

/** The start time of a process. Together with the PID it identifies the process uniquely. */
function startTime(pid: number | string): string | undefined {
    try {
        if (process.platform === "darwin") {
            const env = { LC_ALL: "C", TZ: "UTC" };
            return execFileSync("/bin/ps", ["-o", "lstart=", "-p", String(pid)], { env, encoding: "utf8" }).replace(
                /\s/g,
                "",
            );
        }
        // The second field is the program's name and may contain spaces, so count from its closing parenthesis.
        return fs
            .readFileSync(`/proc/${pid}/stat`, "utf8")
            .replace(/^.*\) /s, "")
            .split(" ")[19];
    } catch {
        return undefined;
    }
}

/** "<pid> <start time>", which distinguishes a process from a later one with the same PID. */
export const identityOf = (pid: number) => `${pid} ${startTime(pid) ?? ""}`;

/** Whether the process with that identity is still running. On Windows, only the PID is checked. */
export function isAlive(owner: string): boolean {
    const [pid = "", started] = owner.split(" ");
    try {
        process.kill(Number(pid), 0);
    } catch {
        return false;
    }
    return (startTime(pid) ?? "") === started;
}
