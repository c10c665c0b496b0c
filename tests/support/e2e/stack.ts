// Runs the real program with the real Pulumi engine on a real Kubernetes, with one stack and one namespace per test.
// Pulumi has permissions only in that namespace. Config and state are in a temporary directory, so the checkout stays unchanged. Results are read from the engine's
// event log.
import { execFile, spawn } from "child_process";
import * as crypto from "crypto";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { feed } from "../../../tools/support/run";
import { killTree } from "./kill-tree";
import { follow, kubectl } from "./kubectl";
import { createTeam, type DeployerRole } from "./team";

const CHECKOUT = path.join(__dirname, "../../..");
/** Another directory shows that a new test fails with an earlier version of the program. */
const PROGRAM = process.env.PROGRAM_UNDER_TEST ?? CHECKOUT;

export interface Step {
    op: string;
    type: string;
    name: string;
}

export interface Outcome {
    ok: boolean;
    /** Resource counts by operation, including unchanged resources. */
    changes: Record<string, number>;
    steps: Step[];
    /** The providers' diagnostics, including ephemeral ones, in the form "warning TEXT". */
    told: string[];
    /** The command's whole output. */
    text: string;
}

export type Settings = Record<string, string | number | Record<string, unknown>>;

export class EtcdStack {
    private readonly directory = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-stack-"));
    /** The deployer's kubeconfig. */
    readonly kubeconfig = path.join(this.directory, "kubeconfig");
    private env: NodeJS.ProcessEnv;
    private program = PROGRAM;
    /** Whether `upped` previews first, as `pulumi up` does for users. Other tests save that time. */
    previews = false;
    /** The user's own project, in which commands run. Undefined for the checkout. */
    project?: string;

    private constructor(
        readonly namespace: string,
        readonly name = "infra-etcd-cluster",
        private readonly role: DeployerRole = "admin",
    ) {
        const state = path.join(this.directory, "state");
        fs.mkdirSync(state);
        this.env = {
            ...process.env,
            KUBECONFIG: this.kubeconfig,
            PULUMI_BACKEND_URL: `file://${state}`,
            PULUMI_CONFIG_PASSPHRASE: "test",
            PULUMI_OPTION_CONFIG_FILE: path.join(this.directory, "Pulumi.test.yaml"),
            PULUMI_STACK: "test",
            PULUMI_DEBUG_COMMANDS: "true",
        };
        delete this.env.PULUMI_CONFIG_PASSPHRASE_FILE;
    }

    /** Creates a namespace that admits only restricted pods, and an empty stack for it. */
    static async create(settings: Settings = {}, role?: DeployerRole): Promise<EtcdStack> {
        const namespace = `etcd-${crypto.randomBytes(4).toString("hex")}`;
        const stack = new EtcdStack(namespace, undefined, role);
        await stack.createNamespace();
        await stack.init(settings);
        return stack;
    }

    /** Creates only the namespace, for a stack named "test" that keeps its config in the user's own project. */
    static async inProject(project: string): Promise<EtcdStack> {
        const stack = new EtcdStack(`etcd-${crypto.randomBytes(4).toString("hex")}`);
        await stack.createNamespace();
        stack.program = stack.project = project;
        delete stack.env.PULUMI_OPTION_CONFIG_FILE;
        return stack;
    }

    async createNamespace(): Promise<void> {
        await createTeam(this.namespace, this.role, this.kubeconfig);
    }

    /** Another stack in the same namespace, whose cluster is called `name`. */
    async sibling(name: string, settings: Settings): Promise<EtcdStack> {
        const stack = new EtcdStack(this.namespace, name);
        fs.copyFileSync(this.kubeconfig, stack.kubeconfig);
        await stack.init({ name, ...settings });
        return stack;
    }

    private async init(settings: Settings): Promise<void> {
        fs.copyFileSync(path.join(CHECKOUT, "Pulumi.yaml"), path.join(this.directory, "Pulumi.yaml"));
        await this.pulumi(["stack", "init", "test"], this.directory);
        const { TEST_TLS: tls } = process.env;
        await this.configureAll({
            "kubernetes:context": await kubectl("config", "current-context"),
            namespace: this.namespace,
            ...(tls && { tls }),
            // A login costs a tenth of a second of CPU by default.
            etcdFlags: { "bcrypt-cost": "4" },
            ...settings,
        });
    }

    /** Switches to the program in that directory. The default is this checkout. */
    programIs(directory = PROGRAM): void {
        this.program = directory;
    }

    /** Runs `work` with a new stack, and removes stack and namespace afterwards, whatever happened. */
    static async with(settings: Settings, work: (stack: EtcdStack) => Promise<void>): Promise<void> {
        const stack = await EtcdStack.create(settings);
        try {
            await work(stack);
        } catch (error) {
            throw new Error(`${(error as Error).stack}\n${await stack.report()}`);
        } finally {
            await stack.remove();
        }
    }

    /** `pulumi config set`, as a user would type it. */
    async configure(settings: Settings): Promise<void> {
        if (Object.keys(settings).length > 1) {
            return this.configureAll(settings);
        }
        for (const [key, value] of Object.entries(settings)) {
            if (typeof value === "object") {
                for (const [part, text] of Object.entries(value)) {
                    await this.pulumi(["config", "set", "--path", `${key}["${part}"]`, String(text)]);
                }
            } else {
                await this.pulumi(["config", "set", "--plaintext", key, String(value)]);
            }
        }
    }

    /** Sets nested settings in one command. */
    async configureAll(settings: object): Promise<void> {
        const values = leaves("", settings).flatMap(([where, value]) => ["--plaintext", `${where}=${value}`]);
        await this.pulumi(["config", "set-all", "--path", ...values]);
    }

    /** `pulumi config set --path`. */
    async configureAt(where: string, value: string): Promise<void> {
        await this.pulumi(["config", "set", "--path", where, value]);
    }

    async configureSecret(key: string, value: string): Promise<void> {
        await this.pulumi(["config", "set", "--secret", key], this.program, value);
    }

    async unset(key: string): Promise<void> {
        await this.pulumi(["config", "rm", key]);
    }

    /** `pulumi config rm --path`. */
    async unsetAt(where: string): Promise<void> {
        await this.pulumi(["config", "rm", "--path", where]);
    }

    preview(...args: string[]): Promise<Outcome> {
        return this.operate("preview", args);
    }

    up(...args: string[]): Promise<Outcome> {
        return this.operate("up", ["--yes", "--skip-preview", ...args]);
    }

    refresh(...args: string[]): Promise<Outcome> {
        return this.operate("refresh", ["--yes", "--skip-preview", ...args]);
    }

    destroy(...args: string[]): Promise<Outcome> {
        return this.operate("destroy", ["--yes", "--skip-preview", ...args]);
    }

    /** Previews a refresh or a destroy. */
    only(command: "refresh" | "destroy"): Promise<Outcome> {
        return this.operate(command, ["--preview-only"]);
    }

    /** Runs `up`, and kills it with all its processes when `moment` resolves. `begun` lists the steps so far. */
    async upUntil(moment: (begun: () => Step[]) => Promise<unknown>): Promise<void> {
        const log = this.newEventLog();
        const engine = this.engine("--event-log", log);
        await moment(() => readEvents(log).steps).finally(engine.kill);
        await engine.ended;
    }

    /** Runs `up` and sends Ctrl-C when `moment` resolves, so the engine records what it has created. */
    async upStoppedAt(moment: () => Promise<unknown>): Promise<void> {
        const engine = this.engine();
        await moment().finally(engine.interrupt);
        await engine.ended;
    }

    /** Resumes an interrupted `up`, as docs/troubleshooting.md describes. */
    async resumeUp(): Promise<void> {
        await this.pulumi(["cancel", "--yes"]);
        await this.upped();
    }

    /** Runs `up`, and throws if it fails. */
    async upped(...args: string[]): Promise<Outcome> {
        const preview = this.previews ? await this.preview(...args) : undefined;
        const outcome = preview?.ok === false ? preview : await this.up(...args);
        if (!outcome.ok) {
            throw new Error(`pulumi up failed:\n${outcome.text}`);
        }
        return outcome;
    }

    async outputs(): Promise<Record<string, unknown>> {
        const { stdout } = await this.pulumi(["stack", "output", "--json", "--show-secrets"]);
        return JSON.parse(stdout) as Record<string, unknown>;
    }

    async exported(...args: string[]): Promise<string> {
        return (await this.pulumi(["stack", "export", ...args])).stdout;
    }

    /** Replaces the stack's state. */
    async imported(state: string): Promise<void> {
        await this.pulumi(["stack", "import"], this.program, state);
    }

    /** The same stack with other environment variables, such as a kubeconfig for an unreachable cluster. */
    withEnvironment(changes: Record<string, string>): EtcdStack {
        return Object.assign(Object.create(EtcdStack.prototype) as EtcdStack, this, {
            env: { ...this.env, ...changes },
        });
    }

    /** The environment of the engine and its providers; see tests/support/runbook.ts. */
    get environment(): NodeJS.ProcessEnv {
        return { ...this.env };
    }

    /** kubectl in the stack's namespace. */
    kubectl(...args: string[]): Promise<string> {
        return kubectl("--namespace", this.namespace, ...args);
    }

    /** Follows the log of one member; see {@link follow}. */
    follow(ordinal: number): Promise<() => Promise<string>> {
        return follow(this.namespace, `${this.name}-${ordinal}`);
    }

    /** Diagnostics for a failed test: pods, PVCs, the cluster-state ConfigMap, logs and events. */
    async report(): Promise<string> {
        const look = (...args: string[]) => this.kubectl(...args).catch((error: Error) => error.message);
        const logs = ["logs", "--selector", "app=etcd", "--container", "etcd", "--prefix", "--tail", "400"];
        const said = (await look(...logs)).split("\n").filter((line) => !/\] \{/.test(line));
        const events = await look("get", "events", "--sort-by", ".lastTimestamp");
        const clusterState = await look("get", "configmap", `${this.name}-formation`, "-o", "jsonpath={.data}");
        return [
            await look("get", "pods,pvc", "-o", "wide"),
            clusterState,
            ...said.slice(-80),
            events.slice(-4000),
        ].join("\n");
    }

    /** Deletes the namespace without waiting. Tests that cover `pulumi destroy` call it themselves. */
    async remove(): Promise<void> {
        await kubectl("delete", "namespace", this.namespace, "--wait=false").catch(() => undefined);
        fs.rmSync(this.directory, { recursive: true, force: true });
    }

    /** Starts `up` in the background, so that it can be killed. */
    private engine(...more: string[]) {
        const args = ["up", "--yes", "--skip-preview", "--non-interactive", ...more];
        const engine = spawn("pulumi", args, { cwd: this.program, env: this.env, stdio: "ignore" });
        const ended = new Promise((resolve) => engine.once("exit", resolve));
        const kill = () => {
            if (engine.exitCode === null) {
                killTree(engine.pid!);
            }
        };
        return { ended, kill, interrupt: () => engine.kill("SIGINT") };
    }

    private newEventLog(): string {
        return path.join(this.directory, `${crypto.randomBytes(4).toString("hex")}.events`);
    }

    private async operate(command: string, args: string[]): Promise<Outcome> {
        const log = this.newEventLog();
        const options = ["--non-interactive", "--suppress-progress", "--event-log", log];
        const { ok, stdout, stderr } = await this.run([command, ...options, ...args]);
        return { ok, text: stdout + stderr, ...readEvents(log) };
    }

    private async pulumi(args: string[], cwd = this.program, input?: string): Promise<{ stdout: string }> {
        const { ok, stdout, stderr } = await this.run([...args, "--non-interactive"], cwd, input);
        if (!ok) {
            throw new Error(`pulumi ${args.join(" ")} failed: ${stdout}${stderr}`);
        }
        return { stdout };
    }

    private run(
        args: string[],
        cwd = this.program,
        input?: string,
    ): Promise<{ ok: boolean; stdout: string; stderr: string }> {
        return new Promise((resolve) => {
            const options = { cwd, env: this.env, maxBuffer: 1 << 28 };
            const child = execFile("pulumi", args, options, (error, stdout, stderr) => {
                resolve({ ok: error === null, stdout, stderr });
            });
            feed(child, input);
        });
    }
}

/** Flattens a value into pairs of a config path and a string. */
function leaves(where: string, value: unknown): [where: string, value: string][] {
    if (typeof value !== "object" || value === null) {
        return [[where, String(value)]];
    }
    return Object.entries(value).flatMap(([key, part]) => {
        const step = Array.isArray(value) ? `[${key}]` : where === "" ? key : `["${key}"]`;
        return leaves(`${where}${step}`, part);
    });
}

interface EngineEvent {
    diagnosticEvent?: { message: string; severity: string };
    resourcePreEvent?: { metadata: { op: string; type: string; urn: string } };
    summaryEvent?: { resourceChanges?: Record<string, number> };
}

function readEvents(log: string): Omit<Outcome, "ok" | "text"> {
    const text = fs.existsSync(log) ? fs.readFileSync(log, "utf8") : "";
    const events = text
        .split("\n")
        // The last line is empty, or still being written.
        .slice(0, -1)
        .map((line) => JSON.parse(line) as EngineEvent);
    const steps = events.flatMap(({ resourcePreEvent: event }) =>
        event ? [{ ...event.metadata, name: event.metadata.urn.split("::").pop()! }] : [],
    );
    const told = events.flatMap(({ diagnosticEvent: event }) =>
        event && event.severity !== "debug"
            ? [`${event.severity} ${event.message.replaceAll(/<\{%.*?%\}>/g, "").trim()}`]
            : [],
    );
    return { steps, told, changes: events.find((event) => event.summaryEvent)?.summaryEvent?.resourceChanges ?? {} };
}

/** The operation counts, without unchanged resources. */
export function changed(outcome: Outcome): Record<string, number> {
    return Object.fromEntries(Object.entries(outcome.changes).filter(([op]) => op !== "same"));
}
