// Temporarily impairs the network of individual pods in the local test cluster by dropping, delaying or queueing
// packets. All rules are set in the pods' own network namespaces.
import { execFileSync, spawnSync } from "child_process";
import * as fs from "fs";

import { containerProcesses } from "./processes";

/** Runs a command in a pod's network namespace, and returns its output. */
type Run = (argv: string[], input?: string) => string;

/** How to apply and undo a network fault, and how to count the packets that it has affected. */
interface Impairment {
    begin(run: Run): void;
    end(run: Run): void;
    met(run: Run): number;
}

/**
 * Impairs the network of these containers' pods while `work` runs, and returns the affected packets per pod. The
 * namespaces are held open, so the fault is undone even if a container exits meanwhile.
 */
async function impaired(containerIds: string[], how: Impairment, work: () => Promise<void>): Promise<number[]> {
    const spaces = containerIds.map(openNetwork);
    const runs = spaces.map(runIn);
    const begun: Run[] = [];
    try {
        for (const run of runs) {
            how.begin(run);
            begun.push(run);
        }
        await work();
        return runs.map((run) => how.met(run));
    } finally {
        begun.forEach((run) => how.end(run));
        spaces.forEach((space) => fs.closeSync(space));
    }
}

function openNetwork(containerId: string): number {
    const [pid] = containerProcesses(containerId);
    if (pid === undefined) {
        throw new Error(`no process belongs to container ${containerId}`);
    }
    return fs.openSync(`/proc/${pid}/ns/net`, "r");
}

function runIn(space: number): Run {
    return (argv, input = "") =>
        execFileSync("nsenter", ["--net=/proc/self/fd/3", "--", ...argv], {
            input,
            stdio: ["pipe", "pipe", "inherit", space],
            encoding: "utf8",
        });
}

const TABLE = "table inet etcd_test_cut";
type Hook = "input" | "output";

/** Drops the packets that match `rule` at those hooks, except on loopback. */
function dropping(hooks: Hook[], rule: string): Impairment {
    const chains = hooks.map((hook) => {
        const device = hook === "input" ? "iif" : "oif";
        return `chain ${hook} { type filter hook ${hook} priority -10; ${device} lo accept; ${rule} counter drop; }`;
    });
    return {
        begin: (run) => run(["nft", "-f", "-"], [`${TABLE} {`, ...chains, "}", ""].join("\n")),
        end: (run) => run(["nft", "-f", "-"], `${TABLE}; delete ${TABLE}`),
        met: (run) => sum(run(["nft", "list", ...TABLE.split(" ")]), /counter packets (\d+)/g),
    };
}

/** Applies a queueing discipline to a pod's outgoing traffic. */
function queueing(...discipline: string[]): Impairment {
    return {
        begin: (run) => run(["tc", "qdisc", "add", "dev", "eth0", "root", ...discipline]),
        end: (run) => run(["tc", "qdisc", "del", "dev", "eth0", "root"]),
        met: (run) => sum(run(["tc", "-s", "qdisc", "show", "dev", "eth0"]), /(?:dropped|overlimits) (\d+)/g),
    };
}

const sum = (text: string, pattern: RegExp) =>
    [...text.matchAll(pattern)].reduce((total, [, count]) => total + Number(count), 0);

/** Drops all of a pod's incoming packets, outgoing packets or both while `work` runs. */
export async function cutOff(containerId: string, hooks: Hook[], work: () => Promise<void>): Promise<void> {
    await impaired([containerId], dropping(hooks, ""), work);
}

/** Randomly drops that percentage of the pods' incoming packets. Returns the number dropped per pod. */
export const losing = (percent: number, containerIds: string[], work: () => Promise<void>) =>
    impaired(containerIds, dropping(["input"], `numgen random mod 100 < ${percent}`), work);

/** Limits the pods' sending rate. Excess packets are queued, and dropped if they would wait longer than `longest`. */
export const throttled = (rate: string, longest: string, containerIds: string[], work: () => Promise<void>) =>
    impaired(containerIds, queueing("tbf", "rate", rate, "burst", "8kb", "latency", longest), work);

/** Delays, reorders or drops the pods' packets with netem, the kernel's network emulator. */
export const emulated = (settings: string[], containerIds: string[], work: () => Promise<void>) =>
    impaired(containerIds, queueing("netem", ...settings), work);

/** Each returns why this machine cannot inject the fault, or undefined. They probe in a temporary network namespace. */
export const lossUnavailable = () =>
    tried(["nft", "-f", "-"], `${TABLE} { chain input { numgen random mod 2 < 1 drop; }; }\n`);
export const throttleUnavailable = () => tried(tc("tbf", "rate", "1mbit", "burst", "8kb", "latency", "100ms"));
export const emulationUnavailable = () => tried(tc("netem", "delay", "1ms"));

const tc = (...discipline: string[]) => ["tc", "qdisc", "add", "dev", "lo", "root", ...discipline];

function tried(argv: string[], input = ""): string | undefined {
    const { status, stderr, error } = spawnSync("unshare", ["--net", ...argv], { input, encoding: "utf8" });
    return status === 0
        ? undefined
        : `${argv.slice(0, 7).join(" ")}: ${error?.message ?? stderr.trim().split("\n")[0]}`;
}
