// The archiver's pod and the pod of a replay as plain processes: the real bundle and scripts, with a real S3 server.
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "child_process";
import { randomBytes } from "crypto";
import { once } from "events";
import * as fs from "fs";
import * as path from "path";

import { buildSync } from "esbuild";

import type { ArchiveStatus } from "../../../backup-restore/contract";
import type { Situation } from "../../../backup-restore/restore/situation";
import type { Source } from "../../../backup-restore/restore/source";
import { POD_CONSTANTS } from "../../../components/etcd-cluster/contract/shared-constants";
import { bundle } from "../../../components/etcd-cluster/resources/backup/archiver-bundle";
import { collect, type Outcome } from "../../../tools/support/run";
import { SCRIPTS } from "../../../tools/support/scripts";
import { signal } from "../../../tools/support/signal";
import { FORMATS, programOf } from "../e2e/earlier-programs";
import { Store } from "../shell/backup";
import { waitFor } from "../shell/wait";
import { Members, newAddress, type Options } from "./members";
import { installSteps, runRestoreStep, type StepInput, type StepOutcome } from "./step-files";

let ports = 23_000;

/** Two containers that share a work directory. Only the courier has the store's credentials. */
export class Pod {
    readonly work: string;
    readonly env: NodeJS.ProcessEnv;
    program!: ChildProcess;
    log = "";
    private courier?: ChildProcess;
    private readonly groups: number[] = [];

    constructor(
        private readonly site: Site,
        env: NodeJS.ProcessEnv = {},
    ) {
        const { name, directory, bin, ordinals } = site.members;
        this.work = fs.mkdtempSync(path.join(directory, "pod-"));
        this.env = {
            ...{
                PATH: bin,
                SCRIPTS_DIR: SCRIPTS,
                PROGRAM_DIR: directory,
                WORK_DIR: this.work,
                STATE_DIR: `${this.work}/state`,
            },
            ...{
                POD_NAME: "archiver",
                POD_NAMESPACE: "test",
                SET_NAME: name,
                SERVICE_NAME: name,
                CLUSTER_DOMAIN: "cluster.test",
            },
            ...{ CLUSTER_STATE_NAME: "unused", REQUEST_NAME: "unused", INITIAL_CLUSTER_TOKEN: "unused" },
            ...{ MAX_REPLICAS: String(ordinals.length), LOCAL_ADDRESS: newAddress(), STATUS_PORT: String(ports++) },
            ...{
                SECRETS_DIR: `${directory}/secrets`,
                WINDOW_SECONDS: "604800",
                VERIFY_SECONDS: "900",
                RETENTION: "job",
            },
            ...POD_CONSTANTS,
            ...env,
        };
    }

    /** Starts the program again, unless `command` is empty, and the courier if it is not running. */
    start(command = "record"): this {
        this.courier ??= this.startCourier();
        this.program = command ? this.spawn(["archiver.sh", command], this.env) : this.program;
        return this;
    }

    restartCourier(): void {
        signal(-this.courier!.pid!, "SIGKILL");
        this.courier = this.startCourier();
    }

    async status(): Promise<ArchiveStatus> {
        return (await fetch(`http://127.0.0.1:${this.env.STATUS_PORT}/status`)).json() as Promise<ArchiveStatus>;
    }

    async until(what: string, condition: (status: ArchiveStatus) => unknown, limit = 120): Promise<ArchiveStatus> {
        let last: ArchiveStatus;
        const report = () => `${JSON.stringify(last)}\n${this.log}`;
        await waitFor(what, async () => condition((last = await this.status())), { limit, interval: 200, report });
        return last!;
    }

    /** Waits until the store has a base and every write so far. */
    async caughtUp(limit?: number): Promise<ArchiveStatus> {
        const revision = await this.site.members.revision();
        const since = Date.now();
        const isStored = (status: ArchiveStatus) => Date.now() - status.lagSeconds * 1000 > since + 100;
        return this.until(
            "the upload",
            (status) => status.hasBase && status.revision! >= revision && isStored(status),
            limit,
        );
    }

    /** Waits until a replay of every write so far has matched the members. */
    async verified(limit?: number): Promise<ArchiveStatus> {
        const revision = await this.site.members.revision();
        return this.until("the verification", ({ verified }) => verified && verified.revision >= revision, limit);
    }

    /** Runs a command of the program, as `etcd-cluster` does. */
    run(args: string[], input?: string, env = this.env): Promise<Outcome> {
        return collect([`${this.site.members.bin}/sh`, `${this.env.SCRIPTS_DIR}/backup/archiver.sh`, ...args], {
            env,
            input,
        });
    }

    /** Runs one step of a restore. */
    step<T>(input: StepInput): Promise<StepOutcome<T>> {
        const env = { ...this.env, PROGRAM_DIR: installSteps(this.work) };
        return runRestoreStep(this.work, input, async () => (this.log += (await this.run(["step"], "", env)).stderr));
    }

    async query(args: string[], input?: string) {
        const { status, stdout, stderr } = await this.run(args, input);
        assert.equal(status, 0, stderr);
        return stdout
            .split("\n")
            .slice(0, -2)
            .map((line) => JSON.parse(line));
    }

    /** As the kubelet ends a pod. */
    async terminate(): Promise<void> {
        const both = [this.program, this.courier!];
        const exits = both.map((child) => once(child, "exit"));
        both.forEach((child) => child.kill("SIGTERM"));
        await Promise.all(exits);
    }

    /** Leaves the pod only the CPU time that nothing else wants, as when the members' CPU requests cover their load. */
    lowerPriority(): void {
        // Each container is a session of its own, which Linux schedules as one group.
        this.groups.forEach((pid) => fs.writeFileSync(`/proc/${pid}/autogroup`, "19"));
    }

    kill(): void {
        this.groups.splice(0).forEach((pid) => signal(-pid, "SIGKILL"));
        this.courier = undefined;
    }

    private startCourier(): ChildProcess {
        const { store, storeSecrets } = this.site;
        const command = fs.existsSync(`${this.env.SCRIPTS_DIR}/backup/courier.sh`)
            ? ["courier.sh"]
            : ["archiver.sh", "courier"];
        // A pod that only has a source store reads this site's.
        const STORE = this.env.STORES === "source" ? "source" : "own";
        return this.spawn(command, { ...this.env, ...store.env, STORE, SECRETS_DIR: storeSecrets });
    }

    private spawn([script, ...args]: string[], env: NodeJS.ProcessEnv): ChildProcess {
        const child = spawn("sh", [`${env.SCRIPTS_DIR}/backup/${script}`, ...args], {
            env,
            detached: true,
            stdio: ["ignore", "ignore", "pipe"],
        });
        child.stderr.on("data", (text) => (this.log += text));
        this.groups.push(child.pid!);
        return child;
    }
}

export interface Replayed {
    /** Absent after a failure. */
    snapshot?: string;
    /** The description of the point, or the failure. */
    text: string;
    source?: Source;
    log: string;
}

/** A cluster and a store. */
export class Site {
    readonly storeSecrets: string;
    private readonly pods: Pod[] = [];

    private constructor(
        readonly members: Members,
        readonly store: Store,
        private readonly version?: string,
    ) {
        this.storeSecrets = path.join(members.directory, "store-secrets");
        Object.entries(store.secrets).forEach(([name, text]) => this.setSecret(name, text));
        fs.writeFileSync(path.join(members.directory, "main.js"), bundle()["archiver/main.js"]!);
    }

    static async with(options: Options, work: (site: Site) => Promise<void>): Promise<void> {
        const members = await Members.start(options);
        const site = new Site(members, await Store.start(path.join(members.directory, "store")), options.version);
        try {
            await work(site);
        } catch (error) {
            (error as Error).stack += `\n${site.pods.map(({ log }) => log).join("---\n")}`;
            throw error;
        } finally {
            site.pods.forEach((pod) => pod.kill());
            await site.store.stop();
            await members.remove();
        }
    }

    setSecret(name: string, text: string): void {
        fs.mkdirSync(path.dirname(path.join(this.storeSecrets, name)), { recursive: true });
        fs.writeFileSync(path.join(this.storeSecrets, name), text);
    }

    /** Encrypts with a new key from now on. The previous one stays in the Secret. */
    rotateKey(): void {
        this.store.backup = { ...this.store.backup, encryptionKeySecret: "keys" };
        const key = randomBytes(32).toString("base64");
        this.setSecret("backup-key/key", key);
        this.setSecret(`backup-key/${randomBytes(4).toString("hex")}`, key);
    }

    archiver(env: NodeJS.ProcessEnv = {}, command?: string): Pod {
        const pod = new Pod(this, env);
        this.pods.push(pod);
        return pod.start(command);
    }

    /** The variables that make a pod run the scripts and the program of an earlier format. */
    async released(format: 4 | 5 | 6 | 7 | 8 = 4): Promise<NodeJS.ProcessEnv> {
        const directory = await programOf(FORMATS[format], this.members.directory);
        const component = `${directory}/components/etcd-cluster`;
        const entryPoints = [
            format === 4 ? `${component}/backup/archive/program/main.ts` : `${directory}/archiver/main.ts`,
        ];
        buildSync({ entryPoints, bundle: true, platform: "node", outdir: directory, tsconfigRaw: "{}" });
        return { SCRIPTS_DIR: `${component}/scripts`, PROGRAM_DIR: directory };
    }

    /** The paths of the objects below the cluster's name that match. */
    files(pattern = /\/\d+-\d+-\d+-[0-9a-f]{64}\.gz/): string[] {
        const below = `some/where/${this.members.name}/`;
        const own = this.store.objects().filter((name) => name.startsWith(below));
        return own.map((name) => name.slice(below.length)).filter((name) => pattern.test(name));
    }

    /** The place of an object on the store's disk. */
    fileOf = (name: string) => this.store.file(this.members.name, name);

    /** Runs a restore pod up to its snapshot file. */
    async replay(
        selector: string | number,
        situation?: Partial<Situation>,
        env?: NodeJS.ProcessEnv,
    ): Promise<Replayed> {
        const argument = /^(backup|archive):/.test(String(selector)) ? String(selector) : `archive:${selector}`;
        const pod = this.archiver({ SECRETS_DIR: "/nowhere", ...env }, "");
        const { result: source, failure } = await pod.step<Source>({ step: "fetch", argument, situation });
        pod.kill();
        const snapshot = source && `${pod.work}/snapshot.db`;
        return { text: failure ?? source!.description, source, snapshot, log: pod.log };
    }

    /** Replays, starts a plain etcd from the result, and inspects that. */
    async restored<T>(selector: string | number, inspect: (etcd: Members, text: string) => Promise<T>): Promise<T> {
        const { snapshot, text } = await this.replay(selector);
        assert.ok(snapshot, text);
        const etcd = await Members.start({ version: this.version }, { snapshot, password: this.members.password });
        return inspect(etcd, text).finally(() => (fs.rmSync(snapshot), etcd.remove()));
    }

    /** Asserts that the latest point has exactly the members' keys. */
    async assertRestores(): Promise<void> {
        assert.deepEqual(await this.restored("latest", (etcd) => etcd.dump()), await this.members.dump());
    }

    /** Asserts a refusal, and returns the points that it offers. */
    async assertRefused(selector: string | number, reason: RegExp): Promise<string[]> {
        const { snapshot, text } = await this.replay(selector);
        assert.equal(snapshot, undefined, text);
        assert.match(text, reason);
        return [
            ...text.replace(/^.* cannot be restored: /, "").matchAll(/(?:archive|backup):(\d{8}T[\w-]+)(?: \(|, rev)/g),
        ].map(([, name]) => name!);
    }
}

/** The most memory that a process has had, in MiB. */
export const peakMemoryOf = ({ pid }: ChildProcess): number =>
    Number(/VmHWM:\s*(\d+)/.exec(fs.readFileSync(`/proc/${pid}/status`, "utf8"))![1]) / 1024;
