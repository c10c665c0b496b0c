// Runs one of the long-running programs in examples/clients/, and checks what it prints. examples/clients/README.md
// describes the output.
import { type ChildProcess, spawn } from "child_process";
import { createInterface } from "readline";

import { Gap } from "../shell/client";
import { waitFor } from "../shell/wait";

export interface WorkerOptions {
    command: string[];
    cwd?: string;
    /** The directory with the files of the client's Secret. */
    secret: string;
    env?: Record<string, string>;
}

/** What a worker experienced during one event. */
export interface Experience {
    /** Empty if the worker kept its lease, missed no event, and still writes and opens watches. */
    faults: string[];
    /** The longest time without an acknowledged write, in seconds. */
    gap: number;
}

export class Worker {
    readonly prefix: string;
    /** The lease ID in decimal. */
    lease: string | undefined;
    /** The user of the newest connection. */
    user: string | undefined;
    private readonly child: ChildProcess;
    private readonly lines: string[] = [];
    private readonly written: string[] = [];
    private readonly seen = new Set<string>();
    private readonly losses: string[] = [];
    private watches = 0;
    private gap = new Gap();
    private hasExited = false;

    constructor(
        readonly name: string,
        { command: [program, ...args], cwd, secret, env }: WorkerOptions,
    ) {
        this.prefix = `/orders/${name}/`;
        const environment = { ...process.env, ETCD_SECRET: secret, PREFIX: this.prefix, ...env };
        this.child = spawn(program!, args, { cwd, env: environment, stdio: ["ignore", "pipe", "pipe"] });
        this.child.once("close", () => (this.hasExited = true));
        createInterface(this.child.stdout!).on("line", (line) => this.read(line));
        createInterface(this.child.stderr!).on("line", (line) => this.note(line));
    }

    /** The last lines that are not routine, for a failure message. */
    get report(): string {
        return [`${this.name}:`, ...this.lines.slice(-12)].join("\n  ");
    }

    async started(): Promise<void> {
        const hasStarted = () => this.hasExited || (this.lease !== undefined && this.written.length > 0);
        await waitFor(`${this.name} to write`, hasStarted, { report: () => this.report });
        if (this.hasExited) {
            throw new Error(`the worker exited at once. ${this.report}`);
        }
    }

    /** Starts to measure an event. */
    begin(): void {
        this.gap = new Gap();
    }

    /** Call after an event. Waits up to `limit` seconds for proof that everything still works. */
    async check(limit = 60): Promise<Experience> {
        const [writes, watches] = [this.written.length, this.watches];
        const missed = () => this.written.slice(0, writes + 1).filter((number) => !this.seen.has(number));
        const faults = () => [
            ...(this.written.length > writes ? [] : ["writes fail"]),
            ...(missed().length === 0 ? [] : ["the watch misses events"]),
            // One watch may have been open already.
            ...(this.watches > watches + 1 ? [] : ["new watches fail"]),
        ];
        await waitFor("", () => this.hasExited || faults().length === 0, { limit }).catch(() => undefined);
        this.gap.mark();
        const ended = this.losses.length > 0 ? ["the lease is lost"] : this.hasExited ? ["the program exits"] : [];
        return { faults: ended.length > 0 ? ended : faults(), gap: this.gap.longest / 1000 };
    }

    stop(): void {
        this.child.kill("SIGKILL");
    }

    private read(line: string): void {
        const [word, value = ""] = line.split(" ");
        switch (word) {
            case "wrote":
                this.written.push(value);
                return this.gap.mark();
            case "saw":
                this.seen.add(value);
                return;
            case "watched":
                this.watches++;
                return;
            case "lease":
                this.lease ??= value;
                break;
            case "login":
                this.user = value;
                break;
            case "lost":
                this.losses.push(line);
        }
        this.note(line);
    }

    private note(line: string): void {
        this.lines.push(`${new Date().toISOString().slice(11, 23)} ${line.slice(0, 300)}`);
    }
}
