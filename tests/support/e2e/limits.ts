// Temporarily lowers a member's cgroup limits: memory, to cause a real OOM kill, and disk writes per second. Supports
// cgroup v1 and v2, and probes at run time whether each limit works.
import { spawnSync } from "child_process";
import * as fs from "fs";
import * as path from "path";

import { groupDirectories } from "../../../tools/dev-cluster/kubernetes/cgroups";
import { home } from "./processes";

const MOUNT = "/sys/fs/cgroup";
const isV2 = () => fs.existsSync(path.join(MOUNT, "cgroup.controllers"));

/** The directory of a process's cgroup: in that controller's hierarchy for v1, or in the unified hierarchy for v2. */
function groupOf(pid: number, controller: string): string {
    for (const line of fs.readFileSync(`/proc/${pid}/cgroup`, "utf8").trim().split("\n")) {
        const [, controllers, place] = /^\d+:([^:]*):(.*)$/.exec(line)!;
        if (isV2() ? controllers === "" : controllers!.split(",").includes(controller)) {
            return path.join(MOUNT, isV2() ? "" : controller, place!);
        }
    }
    throw new Error(`process ${pid} is in no ${controller} cgroup`);
}

/** A cgroup for probing, beside those of the daemons and pods. It is removed with the cluster. */
function trialGroup(controller: string): string {
    const [cluster] = groupDirectories(home()).filter(
        (directory) => isV2() || directory.startsWith(`${MOUNT}/${controller}/`),
    );
    const directory = path.join(cluster!, "trial");
    fs.mkdirSync(directory, { recursive: true });
    return directory;
}

/** Runs a command line in a cgroup. */
const runIn = (group: string, command: string) =>
    spawnSync("/bin/sh", ["-c", `echo $$ >"$1"/cgroup.procs && ${command}`, "sh", group], { timeout: 60_000 });

const memoryLimit = () => (isV2() ? "memory.max" : "memory.limit_in_bytes");
const memoryUsage = () => (isV2() ? "memory.current" : "memory.usage_in_bytes");

/**
 * Lowers the memory limit to 16 MiB, or else to the current usage: v1 refuses a limit below the unreclaimable memory.
 */
function squeeze(group: string): void {
    for (const bytes of [() => String(16 << 20), () => fs.readFileSync(path.join(group, memoryUsage()))]) {
        try {
            fs.writeFileSync(path.join(group, memoryLimit()), bytes());
            return;
        } catch {
            // The cgroup is busy or gone.
        }
    }
}

/**
 * Lowers a cgroup's memory limit until the process is killed. `use` makes it allocate. The limit ends with the
 * container.
 */
export async function outOfMemory(pid: number, use: () => Promise<unknown>): Promise<void> {
    const group = groupOf(pid, "memory");
    const end = Date.now() + 120_000;
    while (fs.existsSync(`/proc/${pid}`)) {
        if (Date.now() > end) {
            throw new Error(`process ${pid} was not killed`);
        }
        squeeze(group);
        await use();
    }
}

/** Probes for OOM kills. Returns why they do not work on this machine, or undefined. */
export function outOfMemoryUnavailable(): string | undefined {
    const group = trialGroup("memory");
    fs.writeFileSync(path.join(group, memoryLimit()), String(16 << 20));
    const { signal, status } = runIn(group, "exec dd if=/dev/zero of=/dev/null bs=64M count=1");
    return signal === "SIGKILL" ? undefined : `64 MiB were used in a group of 16 MiB (status ${status})`;
}

/** The major:minor number of the device that holds a file. */
function deviceOf(file: string): string {
    const { dev } = fs.statSync(file);
    return `${(dev >> 8) & 0xfff}:${(dev & 0xff) | ((dev >> 12) & 0xfff00)}`;
}

/** Limits a cgroup's writes per second to a device. 0 removes the limit. */
function limitWrites(group: string, device: string, count: number): void {
    if (isV2()) {
        fs.writeFileSync(path.join(group, "io.max"), `${device} wiops=${count || "max"}`);
    } else {
        fs.writeFileSync(path.join(group, "blkio.throttle.write_iops_device"), `${device} ${count}`);
    }
}

/** Limits the process's cgroup to `count` writes per second on the disk of `file` while `work` runs. */
export async function slowDisk(pid: number, file: string, count: number, work: () => Promise<void>): Promise<void> {
    const group = groupOf(pid, "blkio");
    limitWrites(group, deviceOf(file), count);
    try {
        await work();
    } finally {
        if (fs.existsSync(group)) {
            limitWrites(group, deviceOf(file), 0);
        }
    }
}

/** Probes for disk throttling. Returns why it does not work on this machine, or undefined. */
export function slowDiskUnavailable(): string | undefined {
    const group = trialGroup("blkio");
    const file = path.join(home(), "trial");
    const measure = () => {
        const begin = Date.now();
        runIn(group, `exec dd if=/dev/zero of=${file} bs=4k count=5 oflag=dsync`);
        return Date.now() - begin;
    };
    try {
        const usual = measure();
        limitWrites(group, deviceOf(file), 5);
        const limited = measure();
        limitWrites(group, deviceOf(file), 0);
        return limited > usual + 500
            ? undefined
            : "five synced writes at five a second took no longer than without a limit";
    } catch (error) {
        return (error as Error).message;
    } finally {
        fs.rmSync(file, { force: true });
    }
}
