/** File locks between runs. A lock belongs to a live process, so a lock left by a killed run is taken over. */
import { execFileSync } from "child_process";
import * as fs from "fs";
import * as path from "path";

import { say } from "./progress";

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

/** Runs `work` while holding the lock `file`. Waits while another live process holds it, and reports that once. */
export async function withLock<T>(file: string, what: string, work: () => Promise<T>): Promise<T> {
    fs.mkdirSync(path.dirname(file), { recursive: true });
    const me = identityOf(process.pid);
    for (let reported = false; !tryLock(file, me);) {
        const other = owner(file);
        if (!reported && other && isAlive(other)) {
            say(`- waiting for another run (process ${other.split(" ")[0]}) to release the lock on ${what}`);
            reported = true;
        }
        await new Promise((resolve) => setTimeout(resolve, 200));
    }
    const unlock = () => owner(file) === me && fs.rmSync(file, { force: true });
    process.once("exit", unlock);
    try {
        return await work();
    } finally {
        process.removeListener("exit", unlock);
        unlock();
    }
}

const owner = (file: string) => (fs.existsSync(file) ? fs.readFileSync(file, "utf8") : "");

/** Only one process can create the hard link, and the file is already complete when it appears. */
function tryLock(file: string, me: string): boolean {
    const mine = `${file}.${process.pid}`;
    fs.writeFileSync(mine, me);
    try {
        fs.linkSync(mine, file);
        return true;
    } catch {
        if (fs.existsSync(file) && !isAlive(owner(file))) {
            fs.rmSync(file, { force: true });
        }
        return false;
    } finally {
        fs.rmSync(mine, { force: true });
    }
}
