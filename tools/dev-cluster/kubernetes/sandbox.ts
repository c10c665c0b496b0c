/**
 * The mount, network and PID namespaces of one cluster. Nothing in them is visible outside, and they end with their
 * init process. So no process, mount, link or packet filter rule is left behind, however the cluster is stopped.
 */
import { spawn, spawnSync } from "child_process";
import * as fs from "fs";
import * as path from "path";

import { signal } from "../../support/signal";
import { waitFor } from "../../support/wait";
import {
    cgroupsUnavailable,
    groupDirectories,
    groupProcesses,
    joinGroups,
    createGroups,
    removeGroups,
} from "./cgroups";
import { NODE_ADDRESS, NODE_PREFIX } from "./network";

export interface Sandbox {
    /** The cluster's directory. */
    home: string;
    /** The PID of the sandbox's init process, as the host sees it. */
    pid: number;
    /** The command prefix for the cluster's network and DNS, with the host's files and processes. */
    enter: string[];
    /** The command prefix for all of the cluster's namespaces: network, mounts and processes. */
    inside: string[];
}

const INIT = path.join(__dirname, "sandbox.sh");
const RESOLVER = path.join(__dirname, "with-resolver.sh");

/** One sentence on why this machine cannot create the namespaces, or undefined if it can. */
export function unavailable(): string | undefined {
    if (process.platform !== "linux") {
        return `it needs Linux, and this is ${process.platform}.`;
    }
    if (process.getuid?.() !== 0) {
        return "it needs root.";
    }
    const flags = ["--mount", "--net", "--pid", "--fork", "--mount-proc"];
    const { status, stderr, error } = spawnSync("unshare", [...flags, "true"], { encoding: "utf8", timeout: 20_000 });
    return status === 0 ? cgroupsUnavailable() : `it cannot create namespaces: ${error?.message ?? stderr.trim()}.`;
}

/** The sandbox of the cluster in `home`, if its init process is alive. */
export function findSandbox(home: string): Sandbox | undefined {
    const pid = initProcess(home);
    return pid && fs.existsSync(path.join(home, "sandbox-ready")) ? describe(home, pid) : undefined;
}

/** The process that is PID 1 of a PID namespace directly below ours. The pods' init processes are nested deeper. */
function initProcess(home: string): number | undefined {
    const host = fs.readlinkSync("/proc/self/ns/pid");
    return groupProcesses(home).find((pid) => {
        try {
            const status = fs.readFileSync(`/proc/${pid}/status`, "utf8");
            const numbers = /^NSpid:\s+(.*)$/m.exec(status)?.[1]?.split(/\s+/) ?? [];
            return (
                numbers.length === depth() + 1 &&
                numbers.at(-1) === "1" &&
                fs.readlinkSync(`/proc/${pid}/ns/pid`) !== host
            );
        } catch {
            return false;
        }
    });
}

/** The nesting depth of this process's PID namespace, as far as it is visible. */
function depth(): number {
    const status = fs.readFileSync("/proc/self/status", "utf8");
    return /^NSpid:\s+(.*)$/m.exec(status)![1]!.split(/\s+/).length;
}

function describe(home: string, pid: number): Sandbox {
    const target = ["--target", String(pid)];
    return {
        home,
        pid,
        enter: ["nsenter", ...target, "--net", "--", "/bin/sh", RESOLVER, path.join(home, "resolv.conf")],
        inside: ["nsenter", ...target, "--net", "--mount", "--pid", "--"],
    };
}

/** Creates the sandbox for a cluster with these nodes. The caller must destroy any previous one first. */
export async function ensureSandbox(home: string, tools: Record<string, string>, nodes: string[]): Promise<Sandbox> {
    fs.mkdirSync(path.join(home, "log"), { recursive: true });
    fs.chmodSync(home, 0o711);
    fs.rmSync(path.join(home, "sandbox-ready"), { force: true });
    fs.writeFileSync(path.join(home, "resolv.conf"), `nameserver ${NODE_ADDRESS}\n`);
    const log = fs.openSync(path.join(home, "log/sandbox.log"), "w");
    createGroups(home, nodes);
    const namespaces = ["--mount", "--net", "--pid", "--fork", "--mount-proc", "--propagation", "private"];
    const command = [
        "unshare",
        ...namespaces,
        "/bin/sh",
        INIT,
        home,
        `${NODE_ADDRESS}/${NODE_PREFIX}`,
        tools.catatonit!,
    ];
    const [program, ...args] = joinGroups(home, command);
    spawn(program!, args, { detached: true, stdio: ["ignore", log, log] }).unref();
    fs.closeSync(log);
    await waitFor("the cluster's namespaces", async () => findSandbox(home) !== undefined, {
        report: () => `The logs are in ${path.join(home, "log")}`,
        limit: 30,
    });
    return findSandbox(home)!;
}

/** Kills every process in the cluster's cgroups by PID, and removes the groups. Stored data is kept. */
export async function destroySandbox(home: string): Promise<void> {
    const gone = async () => {
        groupProcesses(home).forEach((pid) => signal(pid, "SIGKILL"));
        removeGroups(home);
        return groupDirectories(home).length === 0;
    };
    thawVolumes(home);
    await waitFor("all processes of the local cluster to exit", gone, { limit: 60 });
    fs.rmSync(path.join(home, "sandbox-ready"), { force: true });
}

/**
 * A test that is stopped may leave a volume frozen, and a process that writes to it then ignores SIGKILL. The volume's mount may be
 * gone, so this mounts its loop device again in a namespace of its own. Thawing fails harmlessly for a volume that is not frozen.
 */
function thawVolumes(home: string): void {
    if (!fs.existsSync(home)) {
        return;
    }
    const { stdout } = spawnSync("losetup", ["--list", "--json", "--output", "NAME,BACK-FILE"], { encoding: "utf8" });
    const { loopdevices = [] } = JSON.parse(stdout || "{}") as { loopdevices?: Record<string, string | null>[] };
    const volumes = path.join(fs.realpathSync(home), "volumes");
    const thaw = 'mount "$1" "$2" && fsfreeze --unfreeze "$2"';
    for (const { name, "back-file": image } of loopdevices) {
        if (image?.startsWith(`${volumes}/`)) {
            spawnSync("unshare", ["--mount", "/bin/sh", "-c", thaw, "sh", name!, volumes], { timeout: 20_000 });
        }
    }
}
