// One pod, run as the kubelet would run it. A shipped script is PID 1 in its own namespaces, with a read-only root that
// holds only the toolbox, etcd and the scripts. Hooks and probes run inside it.
import { ChildProcess, spawn } from "child_process";
import * as fs from "fs";
import * as path from "path";

import { signalGroup } from "../../../tools/support/signal";
import type { DnsServer } from "./dns";
import type { Proxy } from "./proxy";
import { waitFor } from "./wait";

const CONTAINER = path.join(__dirname, "container.sh");
/** The probe timeout and the termination grace period (including preStop), in seconds. */
const PROBE_LIMIT = 8;
const GRACE = 180;

export interface PodSpec {
    name: string;
    ordinal: number;
    /** Its loopback address. */
    address: string;
    /** The DNS names of the pod and its Service. */
    hosts: string[];
    folder: string;
    image: string;
    env: Record<string, string>;
    secrets: Record<string, string>;
    serviceAccount: Record<string, string>;
    resolvConf: string;
    /** The script that runs as PID 1. */
    script: string;
    /** A member has a volume, and its container is always restarted. A Job's pod has no volume and runs once. */
    kind: "member" | "job";
    /** The command that runs the script and member/pre-stop.sh, normally the toolbox's shell. */
    shell: string[];
    /** The termination grace period in seconds, including preStop. */
    grace?: number;
}

export interface Result {
    code: number | null;
    output: string;
    milliseconds: number;
}

export interface Process {
    pid: number;
    name: string;
    state: string;
}

export class FakePod {
    /** How often the container was restarted. */
    restarts = 0;
    /** How the container last ended. */
    exit: { code: number | null; signal: NodeJS.Signals | null } | undefined;
    private container: ChildProcess | undefined;
    private init = 0;
    private wanted = false;

    constructor(
        readonly spec: PodSpec,
        readonly api: Proxy,
        private readonly dns: DnsServer,
        /** The plaintext client port. With TLS, only the pod itself and the tests use it. */
        private readonly plainPort = 2379,
    ) {}

    get name(): string {
        return this.spec.name;
    }

    /** What the containers of this pod printed, over all their starts. */
    get log(): string {
        return this.file("log");
    }

    /** The scripts' output, without etcd's log. */
    get said(): string {
        const lines = this.log.split("\n").filter((line) => !line.startsWith("{"));
        return lines.join("\n");
    }

    get running(): boolean {
        return this.container !== undefined;
    }

    /** Whether the container has crashed and is about to be restarted. */
    get restarting(): boolean {
        return this.wanted && !this.running;
    }

    private get grace(): number {
        return this.spec.grace ?? GRACE;
    }

    get clientUrl(): string {
        return `http://${this.spec.address}:${this.plainPort}`;
    }

    get metricsUrl(): string {
        return `http://${this.spec.address}:2381`;
    }

    path(...parts: string[]): string {
        return path.join(this.spec.folder, ...parts);
    }

    /**
     * Creates the pod: publishes its DNS names, clears its in-memory state and starts the container. The volume is
     * kept.
     */
    async create(): Promise<void> {
        fs.rmSync(this.path("state"), { recursive: true, force: true });
        this.spec.hosts.forEach((host) => this.dns.publish(host, this.spec.address));
        await this.start();
    }

    /** Starts the container of an existing pod. */
    async start(): Promise<void> {
        this.writeFiles();
        this.wanted = this.spec.kind === "member";
        const env = {
            KUBERNETES_SERVICE_HOST: "127.0.0.1",
            ...this.spec.env,
            KUBERNETES_SERVICE_PORT: String(this.api.port),
        };
        const namespaces = ["--mount", "--pid", "--fork", "--kill-child"];
        const command = [
            "/bin/sh",
            CONTAINER,
            this.spec.image,
            this.spec.folder,
            ...this.spec.shell,
            `/scripts/${this.spec.script}`,
        ];
        // Log to a file: Node's pipes are sockets, which hooks cannot reopen through /proc/1/fd/1.
        const log = fs.openSync(this.path("log"), "a");
        const container = spawn("unshare", [...namespaces, ...command], { env, stdio: ["ignore", log, log] });
        fs.closeSync(log);
        this.container = container;
        this.init = 0;
        this.exit = undefined;
        container.on("exit", (code, signal) => this.ended(code, signal));
        await this.findInit(container);
    }

    /** Sends SIGTERM, and SIGKILL after the grace period, as the kubelet does. Returns the elapsed milliseconds. */
    async term(grace = this.grace): Promise<number> {
        this.wanted = false;
        const began = Date.now();
        await this.begun();
        this.signal("SIGTERM");
        const late = setTimeout(() => this.signal("SIGKILL"), grace * 1000);
        await this.gone(grace + 10);
        clearTimeout(late);
        return Date.now() - began;
    }

    /** Sends SIGKILL to PID 1, which kills every process in the container. */
    async kill9(): Promise<void> {
        this.wanted = false;
        await this.begun();
        this.signal("SIGKILL");
        await this.gone(60);
    }

    /**
     * Simulates a crash of PID 1: the container is restarted unless the pod is being stopped. Returns false if PID 1
     * does not exist yet.
     */
    crash(): boolean {
        const begun = this.running && this.init > 0;
        this.signal("SIGKILL");
        return begun;
    }

    /**
     * `kubectl delete pod`: runs preStop, sends SIGTERM, and removes the DNS names and in-memory state. The volume is
     * kept.
     */
    async delete(): Promise<Result> {
        const began = Date.now();
        const hook = await this.preStop();
        await this.term(Math.max(2, this.grace - (Date.now() - began) / 1000));
        this.forget();
        return hook;
    }

    /** Force deletion or the loss of the node: no preStop, no TERM. */
    async vanish(): Promise<void> {
        // Also prevents the restart of a container that has just exited.
        this.wanted = false;
        if (this.running) {
            await this.kill9();
        }
        this.forget();
    }

    preStop(): Promise<Result> {
        return this.exec([...this.spec.shell, "/scripts/member/pre-stop.sh"], this.grace);
    }

    ready(): Promise<Result> {
        return this.script("member/probes/ready.sh", PROBE_LIMIT);
    }

    live(): Promise<Result> {
        return this.script("member/probes/live.sh", PROBE_LIMIT);
    }

    members(): Promise<Result> {
        return this.script("members.sh", 60);
    }

    script(name: string, limit: number): Promise<Result> {
        return this.exec(["/toolbox/sh", `/scripts/${name}`], limit);
    }

    /**
     * `kubectl exec`: runs a command in the container, and kills it after `limit` seconds. `input` is a file for
     * standard input.
     */
    exec(argv: string[], limit: number, input = "/dev/null"): Promise<Result> {
        const began = Date.now();
        const enter = ["--target", String(this.init), "--mount", "--pid", "--root", "--wd", "--"];
        const env = {
            KUBERNETES_SERVICE_HOST: "127.0.0.1",
            ...this.spec.env,
            KUBERNETES_SERVICE_PORT: String(this.api.port),
        };
        const stdin = fs.openSync(input, "r");
        const child = spawn("nsenter", [...enter, ...argv], { env, stdio: [stdin, "pipe", "pipe"], detached: true });
        fs.closeSync(stdin);
        let output = "";
        for (const stream of [child.stdout!, child.stderr!]) {
            stream.setEncoding("utf8").on("data", (text: string) => (output += text));
        }
        const late = setTimeout(() => signalGroup(child.pid, "SIGKILL"), limit * 1000);
        return new Promise((resolve, reject) => {
            child.on("error", reject);
            child.on("close", (code) => {
                clearTimeout(late);
                resolve({ code, output, milliseconds: Date.now() - began });
            });
        });
    }

    /** Everything that runs in the container, zombies included. */
    processes(): Process[] {
        const namespace = link(`/proc/${this.init}/ns/pid`);
        return fs
            .readdirSync("/proc")
            .filter((pid) => /^\d+$/.test(pid) && namespace !== undefined && link(`/proc/${pid}/ns/pid`) === namespace)
            .flatMap((pid) => describeProcess(Number(pid)));
    }

    /** etcd's PID, if it is running. */
    get etcd(): number | undefined {
        return this.processes().find((each) => each.name === "etcd")?.pid;
    }

    /** Signals only etcd, not the script that runs it. */
    signalEtcd(signal: NodeJS.Signals): void {
        const { etcd } = this;
        if (!etcd) {
            throw new Error(`no etcd runs in ${this.name}`);
        }
        process.kill(etcd, signal);
    }

    /** Updates the mounted Secrets. */
    mountSecrets(secrets: Record<string, string>): void {
        Object.assign(this.spec.secrets, secrets);
        this.writeFiles();
    }

    /** Replaces the files in the service account volume. */
    mount(serviceAccount: Record<string, string>): void {
        this.spec.serviceAccount = serviceAccount;
        this.writeFiles();
    }

    wipeData(): void {
        for (const entry of fs.existsSync(this.path("data")) ? fs.readdirSync(this.path("data")) : []) {
            fs.rmSync(this.path("data", entry), { recursive: true, force: true });
        }
    }

    /** The content of a file that the scripts keep ("data/member-id", "state/status"), or "". */
    file(name: string): string {
        return fs.existsSync(this.path(name)) ? fs.readFileSync(this.path(name), "utf8").trim() : "";
    }

    /** The path and content of each file whose path starts with this prefix ("state/last-"). */
    files(begin: string): string[] {
        const folder = path.dirname(begin);
        const found = fs.existsSync(this.path(folder)) ? fs.readdirSync(this.path(folder)) : [];
        const paths = found.map((name) => path.join(folder, name)).filter((name) => name.startsWith(begin));
        return paths.map((name) => `${this.path(name)}: ${this.file(name)}`);
    }

    /** Waits until a starting container can receive signals, or has exited. */
    private async begun(): Promise<void> {
        const isSo = () => !this.running || this.init > 0;
        await waitFor(`${this.name} to start or exit`, isSo, {
            limit: 180,
            interval: 10,
            report: () => this.log,
        });
    }

    private signal(signal: NodeJS.Signals): void {
        if (this.running && this.init > 0 && fs.existsSync(`/proc/${this.init}`)) {
            process.kill(this.init, signal);
        }
    }

    private async gone(limit: number): Promise<void> {
        await waitFor(`${this.name} to end`, () => !this.running, { limit, interval: 10, report: () => this.log });
    }

    private forget(): void {
        this.spec.hosts.forEach((host) => this.dns.unpublish(host, this.spec.address));
        fs.rmSync(this.path("state"), { recursive: true, force: true });
    }

    /** Restarts a container that exited unexpectedly, as the kubelet does. */
    private ended(code: number | null, signal: NodeJS.Signals | null): void {
        this.container = undefined;
        this.exit = { code, signal };
        fs.appendFileSync(this.path("log"), `--- container ended: ${code ?? signal}\n`);
        if (this.wanted) {
            this.restarts += 1;
            setTimeout(() => void (this.restarting && this.start()), 1000);
        }
    }

    private writeFiles(): void {
        for (const folder of this.spec.kind === "member" ? ["data", "state"] : ["state"]) {
            fs.mkdirSync(this.path(folder), { recursive: true });
        }
        const files = {
            ...prefixed("secrets", this.spec.secrets),
            ...prefixed("serviceaccount", this.spec.serviceAccount),
            "resolv.conf": this.spec.resolvConf,
        };
        for (const [name, content] of Object.entries(files)) {
            fs.mkdirSync(path.dirname(this.path(name)), { recursive: true });
            fs.writeFileSync(this.path(name), content);
        }
    }

    /**
     * The container's PID 1 is the only child of unshare. It has started once it has entered the container's root and
     * handles SIGTERM. A script that has already exited also counts as started.
     */
    private async findInit(container: ChildProcess): Promise<void> {
        const children = `/proc/${container.pid}/task/${container.pid}/children`;
        this.init = await waitFor(
            `${this.name} to start`,
            () => {
                if (this.exit) {
                    return -1;
                }
                const pid = Number(fs.readFileSync(children, "utf8").trim());
                return link(`/proc/${pid}/root`) === this.spec.image && handlesTerm(pid) ? pid : 0;
            },
            { limit: 180, interval: 5, report: () => this.log },
        );
    }
}

function prefixed(folder: string, files: Record<string, string>): Record<string, string> {
    return Object.fromEntries(Object.entries(files).map(([name, content]) => [path.join(folder, name), content]));
}

/** Whether the process handles SIGTERM. PID 1 of a namespace never receives it otherwise. */
function handlesTerm(pid: number): boolean {
    const status = fs.readFileSync(`/proc/${pid}/status`, "utf8");
    const caught = BigInt(`0x${/^SigCgt:\s+([0-9a-f]+)$/m.exec(status)?.[1] ?? "0"}`);
    return (caught & (1n << 14n)) !== 0n;
}

function link(file: string): string | undefined {
    try {
        return fs.readlinkSync(file);
    } catch {
        return undefined;
    }
}

function describeProcess(pid: number): Process[] {
    try {
        const [, name, state] = /^\d+ \((.*)\) (\S)/.exec(fs.readFileSync(`/proc/${pid}/stat`, "utf8")) ?? [];
        return [{ pid, name: name ?? "", state: state ?? "" }];
    } catch {
        return [];
    }
}
