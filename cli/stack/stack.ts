/** Runs the user's Pulumi CLI on a stack of this project's own program, whose arguments are config keys. */
import { spawn } from "child_process";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { namesOf } from "../../components/etcd-cluster/names";
import { collect, waitForExit, succeeding, type Outcome } from "../cluster/kubectl";
import { interruptIfOrphaned } from "../support/orphans";
import type { Change } from "../procedures/procedure";

/** Where the stack's etcd cluster is. */
export interface Place {
    name: string;
    namespace: string;
    /** The UID of its cluster-state ConfigMap. */
    uid?: string;
}

interface Resource {
    type: string;
    inputs?: Record<string, string>;
    outputs?: { metadata?: { name?: string; uid?: string } };
}

/** The Pulumi.yaml of the project around this directory. */
export function findProject(directory = process.cwd()): string | undefined {
    const project = path.join(directory, "Pulumi.yaml");
    if (fs.existsSync(project)) {
        return project;
    }
    return path.dirname(directory) === directory ? undefined : findProject(path.dirname(directory));
}

/** Whether that project declares our settings as config keys. */
export function hasStack(directory?: string): boolean {
    const project = findProject(directory);
    const text = project === undefined ? "" : fs.readFileSync(project, "utf8").replaceAll("\r", "");
    // A Pulumi YAML program has the same word among its resources.
    const config = /^config:.*(?:\n(?:[ #].*)?)*/m.exec(text)?.[0];
    return /^ +confirmStorageMigration:/m.test(config ?? "");
}

export class Stack {
    private constructor(
        readonly name?: string,
        private readonly otherConfigFile?: string,
    ) {}

    /** Without a name, it is the stack that is selected now, whatever another terminal selects later. */
    static async select(name?: string): Promise<Stack> {
        return new Stack(
            name ?? (await new Stack().read(["stack", "--show-name", "--fully-qualify-stack-names"])).trim(),
        );
    }

    /** The file with the stack's config, which need not exist. */
    get configFile(): string {
        const project = findProject()!;
        const directory = /^stackConfigDir: *["']?(.*?)["']?\s*$/m.exec(fs.readFileSync(project, "utf8"))?.[1] ?? ".";
        const usual = path.resolve(project, "..", directory, `Pulumi.${this.name!.split("/").at(-1)}.yaml`);
        return process.env.PULUMI_OPTION_CONFIG_FILE ?? usual;
    }

    /** Runs `work` on a copy of the config, to preview a change without making it. */
    async withConfigCopy<T>(work: (copy: Stack) => Promise<T>): Promise<T> {
        const directory = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-cluster-"));
        const file = path.join(directory, path.basename(this.configFile));
        try {
            fs.writeFileSync(file, fs.existsSync(this.configFile) ? fs.readFileSync(this.configFile) : "config: {}");
            return await work(new Stack(this.name, file));
        } finally {
            fs.rmSync(directory, { recursive: true, force: true });
        }
    }

    /** The ID of the Kubernetes cluster that the stack's first update has pinned; see stacks/cluster-of-stack.ts. */
    async pinnedCluster(): Promise<string | undefined> {
        return (await this.resources()).find(({ type }) => type === "etcd:stacks:KubernetesCluster")?.inputs?.cluster;
    }

    /** Undefined if no update has created a cluster. */
    async place(): Promise<Place | undefined> {
        const resources = await this.resources();
        const { name, namespace } = resources.find(({ type }) => type === "etcd:index:EtcdCluster")?.inputs ?? {};
        if (!name || !namespace) {
            return undefined;
        }
        const clusterState = resources.find(({ outputs }) => outputs?.metadata?.name === namesOf(name).clusterState);
        return { name, namespace, uid: clusterState?.outputs?.metadata?.uid };
    }

    /** The values that are set. The project's own keys have no prefix. */
    async config(...flags: string[]): Promise<Record<string, string | undefined>> {
        const all = JSON.parse(await this.read(["config", "--json", ...flags])) as Record<string, { value?: string }>;
        const withoutProject = (key: string) => (/^(kubernetes|stack):/.test(key) ? key : key.replace(/^[^:]*:/, ""));
        return Object.fromEntries(
            Object.entries(all).map(([key, { value }]) => [withoutProject(key), value || undefined]),
        );
    }

    /** Removes each path first, so that no old item of a list or map remains. */
    async change(changes: Change[]): Promise<void> {
        const values = changes.flatMap(([where, value]) => leaves(where, value));
        if (changes.length > 0) {
            await this.read(["config", "rm-all", "--path", ...changes.map(([where]) => where)]);
        }
        if (values.length > 0) {
            await this.read(["config", "set-all", "--path", ...values.flatMap((value) => ["--plaintext", value])]);
        }
    }

    /** The value goes through standard input, so it is in no process's arguments. */
    async set(key: string, value: string, kind: "secret" | "plaintext"): Promise<void> {
        await this.read(["config", "set", `--${kind}`, key], value);
    }

    preview(flags: string[]): Promise<Outcome> {
        return this.run(["preview", ...flags]);
    }

    /** Shows Pulumi's output as progress. Returns whether the update succeeded. */
    async up(flags: string[]): Promise<boolean> {
        const args = this.withStackFlags(["up", "--yes", "--skip-preview", "--suppress-outputs", ...flags]);
        const update = spawn("pulumi", args, { stdio: ["ignore", process.stderr, process.stderr] });
        // The update of a copy would hold the stack's lock while it waits for a snapshot that never comes.
        interruptIfOrphaned(update);
        return (await waitForExit(update)) === 0;
    }

    /** Without the values of secrets. */
    async outputs(): Promise<Record<string, unknown>> {
        return JSON.parse(await this.read(["stack", "output", "--json"])) as Record<string, unknown>;
    }

    async unprotect(): Promise<void> {
        await this.read(["state", "unprotect", "--all", "--yes"]);
    }

    async destroy(): Promise<void> {
        await this.read(["destroy", "--yes", "--skip-preview"]);
    }

    /** Also proves that no other update is running. Removes a lock only if its process on this machine has ended. */
    async refresh(): Promise<void> {
        const refresh = () => this.run(["refresh", "--yes", "--skip-preview"]);
        let outcome = await refresh();
        if (outcome.status !== 0 && isAbandoned(outcome.stderr)) {
            await this.read(["cancel", "--yes"]);
            outcome = await refresh();
        }
        if (outcome.status !== 0) {
            throw new Error(
                `pulumi refresh failed:\n${outcome.stdout}${outcome.stderr}\nIf the stack is locked although no pulumi is running, run pulumi cancel. Then run this command again.`,
            );
        }
    }

    private async resources(): Promise<Resource[]> {
        const state = JSON.parse(await this.read(["stack", "export"])) as { deployment?: { resources?: Resource[] } };
        return state.deployment?.resources ?? [];
    }

    private read(args: string[], input?: string): Promise<string> {
        return succeeding(this.run(args, input), `run pulumi ${args[0]}`);
    }

    private run(args: string[], input?: string): Promise<Outcome> {
        return collect(spawn("pulumi", this.withStackFlags(args)), { input, seconds: 1800 });
    }

    private withStackFlags(args: string[]): string[] {
        return [
            ...args,
            "--non-interactive",
            ...(this.name === undefined ? [] : ["--stack", this.name]),
            ...(this.otherConfigFile === undefined ? [] : ["--config-file", this.otherConfigFile]),
        ];
    }
}

/** Whether Pulumi's error lists locks, and only such of ended processes. Only self-managed backends name the process. */
export function isAbandoned(error: string): boolean {
    const locks = [...error.matchAll(/created by \S*@(\S+) \(pid (\d+)\)/g)];
    return locks.length > 0 && locks.every(([, host, pid]) => host === os.hostname() && hasEnded(Number(pid)));
}

function hasEnded(pid: number): boolean {
    try {
        process.kill(pid, 0);
        return false;
    } catch (error) {
        return (error as NodeJS.ErrnoException).code === "ESRCH";
    }
}

/** Flattens a value into the PATH=TEXT words of `pulumi config set-all`. */
export function leaves(where: string, value: unknown): string[] {
    if (typeof value !== "object" || value === null) {
        return value === undefined ? [] : [`${where}=${value as string}`];
    }
    return Object.entries(value).flatMap(([key, part]) =>
        leaves(`${where}[${Array.isArray(value) ? key : JSON.stringify(key)}]`, part),
    );
}
