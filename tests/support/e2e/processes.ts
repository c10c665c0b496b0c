// Processes and network namespaces of the local test cluster. Processes are found by cgroup, so only those of this
// run's own cluster are ever signalled.
import { execFileSync } from "child_process";
import * as fs from "fs";
import * as path from "path";

import { groupProcesses } from "../../../tools/dev-cluster/kubernetes/cgroups";
import { restartDaemon } from "../../../tools/dev-cluster/kubernetes/daemons";
import { MAX_NODES, nodesOf } from "../../../tools/dev-cluster/kubernetes/network";
import { findSandbox } from "../../../tools/dev-cluster/kubernetes/sandbox";
import { signal } from "../../../tools/support/signal";
import { sleep } from "../shell/wait";

/** The directory of this run's cluster. */
export function home(): string {
    const directory = process.env.TEST_CLUSTER_HOME;
    if (!directory) {
        throw new Error(
            "TEST_CLUSTER_HOME must name the directory of the test cluster: run `npm test` or one of its tiers",
        );
    }
    return directory;
}

function read(file: string): string {
    try {
        return fs.readFileSync(file, "utf8");
    } catch {
        return "";
    }
}

function programOf(pid: number): string {
    try {
        return path.basename(fs.readlinkSync(`/proc/${pid}/exe`));
    } catch {
        return "";
    }
}

/** The processes of a container, or none if it has not started and has no ID yet. */
export function containerProcesses(id: string): number[] {
    if (id === "") {
        return [];
    }
    return groupProcesses(home()).filter((pid) => read(`/proc/${pid}/cgroup`).includes(id));
}

/** The PID of a container's etcd. Throws if etcd is not running. */
export function etcdOf(containerId: string): number {
    const pid = containerProcesses(containerId).find((each) => programOf(each) === "etcd");
    if (pid === undefined) {
        throw new Error(`no etcd runs in container ${containerId}`);
    }
    return pid;
}

/** Suspends the processes while `work` runs. Their sockets stay open. */
export async function frozen(pids: number[], work: () => Promise<void>): Promise<void> {
    pids.forEach((pid) => signal(pid, "SIGSTOP"));
    try {
        await work();
    } finally {
        pids.forEach((pid) => signal(pid, "SIGCONT"));
    }
}

/** The PIDs of the cluster's daemons with that name, excluding pod processes. `nodes` selects those nodes' kubelets. */
export function daemons(name: string, nodes?: string[]): number[] {
    const isOfThem = (pid: number) => {
        const words = read(`/proc/${pid}/cmdline`).split("\0");
        return !nodes || nodes.some((node) => words.includes(`--hostname-override=${node}`));
    };
    return groupProcesses(home()).filter(
        (pid) => programOf(pid) === name && /\/daemons$/m.test(read(`/proc/${pid}/cgroup`)) && isOfThem(pid),
    );
}

/** Stops a node's daemon with a signal, and starts it again. */
export async function restartOn(node: string, daemon: "kubelet" | "containerd", signal: NodeJS.Signals): Promise<void> {
    const where = nodesOf(MAX_NODES).find(({ name }) => name === node);
    await restartDaemon(findSandbox(home())!, daemon, where!, signal);
}

/** Disconnects a node other than the first while `work` runs. Its pods keep running. */
export async function nodeCutOff(node: string, work: () => Promise<void>): Promise<void> {
    execFileSync("ip", ["link", "set", node, "down"]);
    try {
        await work();
    } finally {
        execFileSync("ip", ["link", "set", node, "up"]);
    }
}

/** Waits while a fault is in effect. */
export const seconds = (count: number) => sleep(count * 1000);
