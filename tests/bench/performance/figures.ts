// What is measured of a cluster of etcd that is up: operations by etcd's own load generator, and processor time at rest.
import { execFile } from "child_process";
import { promisify } from "util";

import type { EtcdStack } from "../../support/e2e/stack";
import { sleep } from "../../support/shell/wait";

const run = promisify(execFile);

/** How to reach it. */
export interface Target {
    endpoints: string[];
    /** File with its CA, and root's password, where it has them. */
    ca?: string;
    password?: string;
}

/** A member that follows passes a write on to the leader, and applies it later: so who leads would decide what one client sees. */
const AT_THE_LEADER = "--target-leader";

/** Operations a second of one kind, by so many clients at the same time: one asks the leader, many are spread over all members. */
export async function throughput(target: Target, kind: "put" | "range", clients: number): Promise<number> {
    const total = clients === 1 ? 1500 : 15_000;
    const what = {
        put: ["put", `--total=${total}`, "--val-size=256", "--key-space-size=10000", "--sequential-keys"],
        range: ["range", "a", `--total=${total}`],
    };
    const connections = clients === 1 ? [AT_THE_LEADER] : [`--clients=${clients}`, `--conns=${Math.min(clients, 9)}`];
    return found(await benchmark(target, [...connections, ...what[kind]]), /Requests\/sec:\s+([\d.]+)/);
}

/** Milliseconds from the start of a write until the event of a watch on it, on average. */
export async function watchLatency(target: Target): Promise<number> {
    const load = ["--put-total=2000", "--put-rate=200", "--val-size=256", "--streams=4", "--watchers-per-stream=4"];
    const text = await benchmark(target, [AT_THE_LEADER, "watch-latency", "--precise", ...load]);
    // The time until the answer, and from there to the event; one that comes before the answer counts as if with it.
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

/** Processor time in a container and that of its etcd, in seconds. cgroups have counted in nanoseconds first, then in microseconds. */
const USAGE = `
if [ -e /sys/fs/cgroup/cpu.stat ]; then awk '$1 == "usage_usec" { printf "%f ", $2 / 1e6 }' /sys/fs/cgroup/cpu.stat
else awk '{ printf "%f ", $1 / 1e9 }' /sys/fs/cgroup/cpuacct/cpuacct.usage; fi
awk '{ print ($14 + $15) / 100 }' /proc/$(pidof etcd)/stat`;

/** What all else in a member's container takes of a processor while nobody asks anything, in percent. */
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
