/** An etcd on loopback, whose data comes from a snapshot. */
import { execFile, execFileSync, spawn, type ChildProcess } from "child_process";
import { once } from "events";
import * as fs from "fs";
import * as net from "net";
import * as path from "path";
import { setTimeout as sleep } from "timers/promises";
import { promisify } from "util";

import { errorMessage, Failure, MINUTE, Timer } from "../support";

export type Flags = Record<string, string | number | boolean>;

/** A member of a cluster of one never uses its peer URL. */
const PEER = "http://127.0.0.1:1";
const START_TIMEOUT = 10 * MINUTE;
const TOOL_TIMEOUT = 30 * MINUTE;

const running = new Set<ChildProcess>();
process.on("exit", () => running.forEach((child) => child.kill("SIGKILL")));

let version: string | undefined;

/** The version of this pod's etcd, such as 3.6.18. */
export const readEtcdVersion = (): string =>
    (version ??= /Version: (\S+)/.exec(execFileSync("etcd", ["--version"], { encoding: "utf8" }))![1]!);

/** Runs a snapshot command of etcdutl, or of etcdctl, which had them up to etcd 3.4. It throws the tool's error without its log. */
export async function runSnapshotTool(...args: string[]): Promise<string> {
    const tool = readEtcdVersion().startsWith("3.4.") ? "etcdctl" : "etcdutl";
    try {
        return (await promisify(execFile)(tool, ["snapshot", ...args], { timeout: TOOL_TIMEOUT })).stdout;
    } catch (error) {
        const text = errorMessage(error);
        const line = /^(Error|panic|fatal error).*/m.exec(text)?.[0] ?? text.trim().split("\n").at(-1)!;
        throw new Error(line.slice(0, 200), { cause: error });
    }
}

/** Creates `directory`/data. The caller has checked the snapshot's hash. */
export async function restoreSnapshot(snapshot: string, directory: string): Promise<void> {
    const data = path.join(directory, "data");
    fs.rmSync(data, { recursive: true, force: true });
    const identity = [`--initial-cluster=default=${PEER}`, `--initial-advertise-peer-urls=${PEER}`];
    await runSnapshotTool("restore", snapshot, `--data-dir=${data}`, "--skip-hash-check", ...identity);
}

export class TemporaryEtcd implements AsyncDisposable {
    private readonly exited: Promise<unknown>;

    private constructor(
        private readonly child: ChildProcess,
        private readonly logFile: string,
        readonly url: string,
        readonly peerUrl: string,
    ) {
        running.add(child);
        this.exited = once(child, "exit").finally(() => running.delete(child));
    }

    /** Starts etcd on the data that `restoreSnapshot` has created in `directory`. */
    static async start(directory: string, more: Flags = {}, env: NodeJS.ProcessEnv = {}): Promise<TemporaryEtcd> {
        const [url, peerUrl] = await Promise.all([findFreeUrl(), findFreeUrl()]);
        const flags: Flags = {
            "data-dir": path.join(directory, "data"),
            "listen-client-urls": url,
            "advertise-client-urls": url,
            "listen-peer-urls": peerUrl,
            "quota-backend-bytes": -1,
            // etcd's warnings would put the user's keys into the log.
            "log-level": "error",
            ...more,
        };
        const logFile = path.join(directory, "etcd.log");
        const output = fs.openSync(logFile, "w");
        const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${String(value)}`);
        const child = spawn("etcd", args, { env: { ...process.env, ...env }, stdio: ["ignore", output, output] });
        fs.closeSync(output);
        return new TemporaryEtcd(child, logFile, url, peerUrl);
    }

    /** Repeats a request until etcd answers it. A `Failure` is final. */
    async awaitAnswer<T>(request: () => Promise<T>): Promise<T> {
        let lastError: unknown;
        for (const timeout = new Timer(START_TIMEOUT); this.isRunning && !timeout.isDue; await sleep(50)) {
            try {
                return await request();
            } catch (error) {
                if (error instanceof Failure) {
                    throw error;
                }
                lastError = error;
            }
        }
        const lastLine = fs.readFileSync(this.logFile, "utf8").trim().split("\n").at(-1)!;
        throw new Error(`the temporary etcd did not start: ${lastLine.slice(0, 300) || errorMessage(lastError)}`);
    }

    private get isRunning(): boolean {
        return this.child.exitCode === null && !this.child.signalCode;
    }

    /** Stops etcd cleanly, so that it can start again from the same directory. */
    async [Symbol.asyncDispose](): Promise<void> {
        this.child.kill("SIGTERM");
        const timer = setTimeout(() => this.child.kill("SIGKILL"), MINUTE);
        await this.exited.finally(() => clearTimeout(timer));
    }
}

async function findFreeUrl(): Promise<string> {
    const server = net.createServer().listen(0, "127.0.0.1");
    await once(server, "listening");
    const { port } = server.address() as net.AddressInfo;
    await once(server.close(), "close");
    return `http://127.0.0.1:${port}`;
}
