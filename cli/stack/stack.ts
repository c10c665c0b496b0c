/** Runs the user's Pulumi CLI on a stack. Unprotect, destroy and refresh are limited to the component of `etcdStack`. */
import { spawn } from "child_process";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { Project } from "../../stacks/project";
import type { ConfigLayout } from "../../stacks/records";
import { collect, waitForExit, succeeding, type Outcome } from "../cluster/kubectl";
import { interruptIfOrphaned } from "../support/orphans";
import { log } from "../terminal/output";
import { State, targetArguments } from "./state";

/** A path such as clients.orders.generations, and its new value. Undefined removes it. */
export type Change = [path: string, value: unknown];

/** Pulumi prints this for a value that a Pulumi ESC environment computes, unless it may open the environment. */
const UNOPENED = "[unknown]";

export class Stack {
    /** Undefined outside a project, where a fully qualified name still selects a stack. */
    readonly project = Project.find();

    private constructor(
        readonly name?: string,
        readonly layout: ConfigLayout = {},
        private readonly otherConfigFile?: string,
    ) {}

    /** Without a name, pins the stack that is selected now, because another terminal may change the selection. */
    static async select(name?: string): Promise<Stack> {
        return new Stack(
            name ?? (await new Stack().read(["stack", "--show-name", "--fully-qualify-stack-names"])).trim(),
        );
    }

    withLayout({ configNamespace, argumentKeys }: ConfigLayout): Stack {
        return new Stack(this.name, { configNamespace, argumentKeys });
    }

    fullKey(key: string): string {
        return /^[\w-]+:/.test(key) ? key : `${this.layout.configNamespace ?? this.project?.name}:${key}`;
    }

    /** Runs `work` on a copy of the config, to preview a change without making it. */
    async withConfigCopy<T>(work: (copy: Stack) => Promise<T>): Promise<T> {
        const directory = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-cluster-"));
        const original = this.project!.configFile(this.name!);
        const file = path.join(directory, path.basename(original));
        try {
            fs.writeFileSync(file, fs.existsSync(original) ? fs.readFileSync(original) : '{ "config": {} }');
            return await work(new Stack(this.name, this.layout, file));
        } finally {
            fs.rmSync(directory, { recursive: true, force: true });
        }
    }

    /** Decrypts the state only if a secret locates a cluster or its objects, because that may need a passphrase. If that fails, the secrets stay encrypted. */
    async readState(): Promise<State> {
        const state = new State(await this.read(["stack", "export"]));
        const decrypted = state.needsSecrets ? await this.run(["stack", "export", "--show-secrets"]) : undefined;
        return decrypted?.status === 0 ? new State(decrypted.stdout) : state;
    }

    /** The config values that are set. The settings' keys lose their prefix, and all other keys keep theirs. */
    async readConfig(...flags: string[]): Promise<Record<string, string | undefined>> {
        const command = ["config", "--json", ...flags];
        const listed = await this.read(command);
        const opened = listed.includes(UNOPENED) ? await this.run([...command, "--open"]) : undefined;
        const all = JSON.parse(opened?.status === 0 ? opened.stdout : listed) as Record<string, { value?: string }>;
        // A value of an environment that the user may not open is missing, like a secret.
        const valueOf = (text?: string) => (opened?.status !== 0 && text?.includes(UNOPENED) ? undefined : text);
        const prefix = this.fullKey("");
        const withoutPrefix = (key: string) => (key.startsWith(prefix) ? key.slice(prefix.length) : key);
        return Object.fromEntries(
            Object.entries(all).map(([key, { value }]) => [withoutPrefix(key), valueOf(value) || undefined]),
        );
    }

    /** Changes the config. It removes each path first, so that no old item of a list or map remains. */
    async change(changes: Change[]): Promise<void> {
        for (const key of new Set(changes.flatMap(([where]) => /^[^.[]+(?=[.[])/.exec(where) ?? []))) {
            await this.copyInherited(key);
        }
        const values = changes.flatMap(([where, value]) => leaves(this.fullKey(where), value));
        if (changes.length > 0) {
            await this.read(["config", "rm-all", "--path", ...changes.map(([where]) => this.fullKey(where))]);
        }
        if (values.length > 0) {
            await this.setAll(values);
        }
    }

    /** Pulumi does not merge a stack's map with that of Pulumi.yaml, so one changed entry would hide all the others. */
    private async copyInherited(key: string): Promise<void> {
        const text = this.project?.isInherited(this.name!, this.fullKey(key)) && (await this.readConfig())[key];
        if (text) {
            await this.setAll(leaves(this.fullKey(key), JSON.parse(text)));
            if (this.otherConfigFile === undefined) {
                log(
                    `- copied ${key} from Pulumi.yaml into the config of ${this.name}. From now on, change it there too.`,
                );
            }
        }
    }

    private async setAll(values: string[]): Promise<void> {
        await this.read(["config", "set-all", "--path", ...values.flatMap((value) => ["--plaintext", value])]);
    }

    /** Sets a config key. The value goes through standard input, so it is in no process's arguments. */
    async set(key: string, value: string, kind: "secret" | "plaintext"): Promise<void> {
        await this.read(["config", "set", `--${kind}`, this.fullKey(key)], value);
    }

    preview(flags: string[], variables?: NodeJS.ProcessEnv): Promise<Outcome> {
        return this.run(["preview", ...flags], undefined, variables);
    }

    /** Shows Pulumi's output as progress. Returns whether the update succeeded. */
    async up(flags: string[]): Promise<boolean> {
        const args = this.withStackFlags(["up", "--yes", "--skip-preview", "--suppress-outputs", ...flags]);
        const update = spawn("pulumi", args, { stdio: ["ignore", process.stderr, process.stderr] });
        // An orphaned update of `migrate from` would hold the stack's lock while it waits for a snapshot that never comes.
        interruptIfOrphaned(update);
        return (await waitForExit(update)) === 0;
    }

    async unprotect(): Promise<void> {
        const urns = (await this.readState()).own().flatMap(({ urn, protect }) => (protect ? [urn] : []));
        if (urns.length > 0) {
            await this.read(["state", "unprotect", "--yes", ...urns]);
        }
    }

    /** Destroys the component, or the whole stack if it has nothing else. Pulumi refuses if another resource uses the component. */
    async destroy(): Promise<void> {
        const state = await this.readState();
        const command = ["destroy", "--yes", "--skip-preview"];
        if (state.others.length === 0) {
            await this.read(command);
        } else if (state.own().length > 0) {
            await this.read([...command, ...targetArguments(state.own())]);
        }
    }

    /** Refreshes the component, and fails if another update is running. Removes a lock only if its local process has exited. */
    async refresh(): Promise<void> {
        // Without a target, Pulumi would refresh everything. The pattern matches only the stack itself.
        const targets = ["--target", "**::pulumi:pulumi:Stack::**", ...targetArguments((await this.readState()).own())];
        const refresh = () => this.run(["refresh", "--yes", "--skip-preview", ...targets]);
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

    private read(args: string[], input?: string): Promise<string> {
        return succeeding(this.run(args, input), `run pulumi ${args[0]}`);
    }

    private run(args: string[], input?: string, variables?: NodeJS.ProcessEnv): Promise<Outcome> {
        const env = { ...process.env, ...variables };
        return collect(spawn("pulumi", this.withStackFlags(args), { env }), { input, seconds: 1800 });
    }

    private withStackFlags(args: string[]): string[] {
        return [
            ...args,
            "--non-interactive",
            ...(this.name === undefined ? [] : ["--stack", this.name]),
            ...(this.otherConfigFile === undefined || args[0] === "stack"
                ? []
                : ["--config-file", this.otherConfigFile]),
        ];
    }
}

/** Whether Pulumi's error lists locks, and all their processes have exited. Only self-managed backends name the process. */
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
