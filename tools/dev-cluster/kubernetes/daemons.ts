/** Starts the cluster's daemons inside its namespaces, and lists the running ones. */
import { spawn } from "child_process";
import * as fs from "fs";
import * as path from "path";

import { waitFor } from "../../support/wait";
import { groupProcesses, joinGroups } from "./cgroups";
import type { Node } from "./network";
import type { Sandbox } from "./sandbox";

export interface Context {
    home: string;
    tools: Record<string, string>;
    sandbox: Sandbox;
    dnsCache?: boolean;
}

const PER_CLUSTER = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "coredns", "volume-driver"];
const PER_NODE = ["containerd", "kubelet", "kube-proxy"];

/** All daemons of a complete cluster, sorted. */
export function daemonsOf(nodes: number): string[] {
    return [...PER_CLUSTER, ...Array<string[]>(nodes).fill(PER_NODE).flat()].sort();
}

/** A daemon's command. It is saved in the cluster's directory so that the daemon can be restarted. */
interface Command {
    argv: string[];
    env: NodeJS.ProcessEnv;
    /** The name of the daemon's network namespace, unless it runs on the first node. */
    network?: string;
}

/** The daemon's file name in log/ and daemons/. */
const idOf = (name: string, node?: Node) => `${name}${node?.own ? `.${node.name}` : ""}`;
const commandFile = (home: string, id: string) => path.join(home, "daemons", `${id}.json`);

/** Starts a daemon and logs its output in log/. Per-node daemons need `node`. The daemon outlives this process. */
export function startDaemon(
    { home, tools, sandbox }: Context,
    name: string,
    args: string[],
    env: NodeJS.ProcessEnv = {},
    node?: Node,
): void {
    const command: Command = {
        argv: [tools[name]!, ...args],
        env: { PATH: process.env.PATH, HOME: home, GOGC: process.env.GOGC, GOMAXPROCS: process.env.GOMAXPROCS, ...env },
        ...(node?.own && { network: node.name }),
    };
    const file = commandFile(home, idOf(name, node));
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync(file, JSON.stringify(command));
    launch(sandbox, idOf(name, node), command);
}

function launch(sandbox: Sandbox, id: string, { argv, env, network }: Command): void {
    const log = fs.openSync(path.join(sandbox.home, "log", `${id}.log`), "a");
    const enter = network ? ["nsenter", `--net=/run/netns/${network}`, "--"] : [];
    // The wrapper joins the cgroups before anything forks, so all of the daemon's children are in them too.
    const [program, ...rest] = joinGroups(sandbox.home, [...sandbox.inside, ...enter, ...argv]);
    const child = spawn(program!, rest, { detached: true, stdio: ["ignore", log, log], cwd: "/", env });
    fs.closeSync(log);
    child.unref();
}

/** Stops a node's daemon with a signal and starts it again with the same command. Throws if it is not running. */
export async function restartDaemon(sandbox: Sandbox, name: string, node: Node, signal: NodeJS.Signals): Promise<void> {
    const id = idOf(name, node);
    const command = JSON.parse(fs.readFileSync(commandFile(sandbox.home, id), "utf8")) as Command;
    const commandLine = `${command.argv.join("\0")}\0`;
    const pid = groupProcesses(sandbox.home).find((each) => commandLineOf(each) === commandLine);
    if (pid === undefined) {
        throw new Error(`${id} is not running`);
    }
    process.kill(pid, signal);
    await waitFor(`${id} to exit`, async () => !fs.existsSync(`/proc/${pid}`), {
        report: () => `The logs are in ${path.join(sandbox.home, "log")}`,
        limit: 60,
    });
    launch(sandbox, id, command);
}

/** Starts again each daemon that has exited, as a node's init system would. Returns the end of their logs, by daemon. */
export function reviveDaemons(sandbox: Sandbox): Record<string, string> {
    const running = groupProcesses(sandbox.home).map(commandLineOf);
    const revived: Record<string, string> = {};
    for (const id of fs.readdirSync(path.join(sandbox.home, "daemons")).map((file) => path.basename(file, ".json"))) {
        const command = JSON.parse(fs.readFileSync(commandFile(sandbox.home, id), "utf8")) as Command;
        // The command lines of its wrappers end with the daemon's.
        if (!running.some((line) => line.endsWith(`${command.argv.join("\0")}\0`))) {
            revived[id] = fs
                .readFileSync(path.join(sandbox.home, "log", `${id}.log`), "utf8")
                .trimEnd()
                .slice(-600);
            launch(sandbox, id, command);
        }
    }
    return revived;
}

function commandLineOf(pid: number): string {
    try {
        return fs.readFileSync(`/proc/${pid}/cmdline`, "utf8");
    } catch {
        return "";
    }
}

/** The names of the daemons that run in the sandbox's PID namespace. */
export function runningDaemons(sandbox: Sandbox): string[] {
    const namespace = fs.readlinkSync(`/proc/${sandbox.pid}/ns/pid`);
    return groupProcesses(sandbox.home).flatMap((pid) => {
        try {
            const same = fs.readlinkSync(`/proc/${pid}/ns/pid`) === namespace;
            return same ? [path.basename(fs.readlinkSync(`/proc/${pid}/exe`))] : [];
        } catch {
            return [];
        }
    });
}
