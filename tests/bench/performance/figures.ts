// Measurements of a running etcd cluster: throughput and latency from etcd's load generator, and idle CPU use.
import { execFile } from "child_process";
import { promisify } from "util";

import type { EtcdStack } from "../../support/e2e/stack";
import { sleep } from "../../support/shell/wait";

const run = promisify(execFile);

/** How to connect to the cluster. */
export interface Target {
    endpoints: string[];
    /** The CA file and the root password, if the cluster has them. */
    ca?: string;
    password?: string;
}

/** A follower forwards writes and applies them later, so a single client's result would depend on who is the leader. */
const AT_THE_LEADER = "--target-leader";

/** Operations per second. A single client connects to the leader; several clients are spread over all members. */
export async function throughput(target: Target, kind: "put" | "range", clients: number): Promise<number> {
    const total = clients === 1 ? 1500 : 15_000;
    const what = {
        put: ["put", `--total=${total}`, "--val-size=256", "--key-space-size=10000", "--sequential-keys"],
        range: ["range", "a", `--total=${total}`],
    };
    const connections = clients === 1 ? [AT_THE_LEADER] : [`--clients=${clients}`, `--conns=${Math.min(clients, 9)}`];
    return found(await benchmark(target, [...connections, ...what[kind]]), /Requests\/sec:\s+([\d.]+)/);
}

/** The average milliseconds from the start of a write to its watch event. */
export async function watchLatency(target: Target): Promise<number> {
    const load = ["--put-total=2000", "--put-rate=200", "--val-size=256", "--streams=4", "--watchers-per-stream=4"];
    const text = await benchmark(target, [AT_THE_LEADER, "watch-latency", "--precise", ...load]);
    // Write latency plus the time from the response to the event. An event that precedes the response counts as zero.
    const [writes, events] = text.split("Watch events summary:") as [string, string];
    return 1000 * (found(writes, /Average:\s+(\S+)/) + found(events, /Average:\s+(\S+)/));
}

async function benchmark({ endpoints, ca, password }: Target, args: string[]): Promise<string> {
    const login = [...(ca ? [`--cacert=${ca}`] : []), ...(password ? [`--user=root:${password}`] : [])];
    return (await run("benchmark", [`--endpoints=${endpoints.join()}`, ...login, ...args])).stdout;
}

function found(text: string, pattern: RegExp): number {
    const number = pattern.exec(text)?.[1];
    if (number === undefined) {
        throw new Error(text);
    }
    return Number(number);
}

/** Prints the CPU seconds of a container and of its etcd. cgroup v1 counts nanoseconds, and v2 microseconds. */
const USAGE = `
if [ -e /sys/fs/cgroup/cpu.stat ]; then awk '$1 == "usage_usec" { printf "%f ", $2 / 1e6 }' /sys/fs/cgroup/cpu.stat
else awk '{ printf "%f ", $1 / 1e9 }' /sys/fs/cgroup/cpuacct/cpuacct.usage; fi
awk '{ print ($14 + $15) / 100 }' /proc/$(pidof etcd)/stat`;

/** The percentage of one CPU that everything except etcd uses in an idle member's container. */
export async function besideEtcd(stack: EtcdStack, ordinal: number, seconds = 30): Promise<number> {
    const look = async () => {
        const pod = `${stack.name}-${ordinal}`;
        const text = await stack.kubectl("exec", pod, "-c", "etcd", "--", "/toolbox/sh", "-c", USAGE);
        const [all, etcd] = text.split(" ").map(Number) as [number, number];
        return { rest: all - etcd, at: performance.now() };
    };
    const before = await look();
    await sleep(seconds * 1000);
    const after = await look();
    return (after.rest - before.rest) / ((after.at - before.at) / 1e5);
}
