// Prepares a restore with real etcd, and plays the member that gets the data.
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "child_process";
import { once } from "events";
import * as fs from "fs";
import * as path from "path";

import type { PreparedData } from "../../../backup-restore/restore/prepare";
import { POD_CONSTANTS } from "../../../components/etcd-cluster/contract/shared-constants";
import { TESTED_VERSIONS } from "../../../components/etcd-cluster/settings/formats/versions";
import { withSnapshot } from "../../../etcd-client/snapshot-file";
import { collect, must } from "../../../tools/support/run";
import { SCRIPTS } from "../../../tools/support/scripts";
import { signalGroup } from "../../../tools/support/signal";
import { base64, call, login, Refusal } from "../shell/client";
import { waitFor } from "../shell/wait";
import { type Members, newAddress } from "./members";
import { installSteps, runRestoreStep, type StepInput } from "./step-files";

export interface Request {
    snapshot: string;
    /** The stack's cluster, which supplies the etcd version and the root password. */
    stack: Members;
    isServing?: boolean;
    /** The lines of the list of clients. */
    clients?: string[];
    env?: Record<string, string>;
}

export const etcdctl = (members: Members, ...args: string[]) =>
    must([`${members.bin}/etcdctl`, `--endpoints=${members.url()}`, `--user=root:${members.password}`, ...args]);

export async function saveSnapshot(members: Members): Promise<string> {
    const file = path.join(fs.mkdtempSync(path.join(members.directory, "saved-")), "snapshot.db");
    await etcdctl(members, "snapshot", "save", file);
    return file;
}

/** Creates a user that may read and write the key with its own name. Without a password, it logs in with a certificate. */
export async function addUser(members: Members, name: string, password?: string, role = `role of ${name}`) {
    await members.call("auth/role/add", { name: role });
    await members.call("auth/role/grant", { name: role, perm: { permType: "READWRITE", key: base64(name) } });
    await members.call("auth/user/add", { name, password, options: { no_password: password === undefined } });
    await members.call("auth/user/grant", { user: name, role });
}

/** `addUser` as a rollout does it. Returns the client's lines in the list. */
export async function addClient(members: Members, name: string, password?: string): Promise<string[]> {
    await addUser(members, name, password, `client:${name}`);
    return clientLines(name, password);
}

export const clientLines = (name: string, password = "-"): string[] => [
    `user ${name} ${password}`,
    `grant ${name} readwrite ${base64(name)} -`,
];

export class Preparation {
    readonly directory: string;
    readonly url: string;
    readonly secureUrl = "https://127.0.0.1:2378";
    private readonly address = newAddress();
    private readonly children: ChildProcess[] = [];
    log = "";
    data!: PreparedData;

    constructor(private readonly request: Request) {
        this.directory = fs.mkdtempSync(path.join(request.stack.directory, "prepare-"));
        this.url = `http://${this.address}:2379`;
    }

    get users(): PreparedData["users"] {
        return this.data.users;
    }

    get dataDirectory(): string {
        return path.join(this.directory, "work/prepared/data");
    }

    /** The variables of a pod of the stack, whose Secrets have the root password and the list of clients. */
    get environment(): Record<string, string> {
        return {
            ...{ PATH: this.request.stack.bin, SCRIPTS_DIR: SCRIPTS, LOCAL_ADDRESS: this.address },
            ...{ POD_NAME: "restore", POD_NAMESPACE: "test", SET_NAME: "set", SERVICE_NAME: "set" },
            ...{ CLUSTER_DOMAIN: "cluster.test", CLUSTER_STATE_NAME: "state", REQUEST_NAME: "request" },
            ...{ INITIAL_CLUSTER_TOKEN: "token", QUOTA_BYTES: String(2 ** 28) },
            ...POD_CONSTANTS,
            TESTED_VERSIONS: Object.values(TESTED_VERSIONS).join(" "),
            ETCD_BCRYPT_COST: "4",
            WORK_DIR: path.join(this.directory, "work"),
            STATE_DIR: path.join(this.directory, "state"),
            SECRETS_DIR: path.join(this.directory, "secrets"),
            PROGRAM_DIR: installSteps(this.directory),
            ...this.request.env,
        };
    }

    /** Returns the failure, if any. */
    async prepare(): Promise<string | undefined> {
        const { snapshot, stack, isServing, clients } = this.request;
        this.write("secrets/root-password/password", stack.password);
        if (clients) {
            this.write("secrets/clients/list", `${clients.join("\n")}\n`);
        }
        this.write("work/snapshot.db", fs.readFileSync(snapshot));
        const situation = { servingUrl: isServing ? stack.url() : undefined };
        const { result, failure } = await this.run<PreparedData>({ step: "prepare", situation });
        this.data = result!;
        return failure;
    }

    /** Starts the prepared data as a member does, with simple tokens. With TLS_DIR, `secureUrl` requires a client certificate. */
    async serve(): Promise<void> {
        const tls = this.request.env?.TLS_DIR;
        const listened = tls ? `${this.url},${this.secureUrl}` : this.url;
        const urls = [`--listen-client-urls=${listened}`, `--advertise-client-urls=${this.url}`];
        if (tls) {
            urls.push(`--cert-file=${tls}/tls.crt`, `--key-file=${tls}/tls.key`);
            urls.push("--client-cert-auth", `--trusted-ca-file=${tls}/ca.crt`);
        }
        const flags = [`--data-dir=${this.dataDirectory}`, `--listen-peer-urls=http://${this.address}:2380`];
        this.spawn("etcd", ["--name=set-0", "--log-level=error", ...urls, ...flags], {});
        await waitFor("the restored etcd", async () => (await fetch(`${this.url}/health`)).ok, { limit: 60 });
    }

    /** Checks the logins at `url`. Returns the failure, if any. */
    async check(url = this.url): Promise<string | undefined> {
        return (await this.run({ step: "checkLogins", argument: url })).failure;
    }

    /** The number of leases in the prepared data. A running etcd would let them expire. */
    countLeases(): Promise<number> {
        return withSnapshot(`${this.dataDirectory}/member/snap/db`, ({ leases }) => leases.size);
    }

    /** All three steps, which must succeed. */
    async restore(): Promise<this> {
        assert.equal(await this.prepare(), undefined, this.log);
        await this.serve();
        assert.equal(await this.check(), undefined, this.log);
        return this;
    }

    /** What happens when the user reads a key of the restored etcd: "allowed", or etcd's error. Without a name, it does not log in. */
    async access(name?: string, password = "", key = name ?? "key"): Promise<string> {
        try {
            const token = name === undefined ? undefined : await login(this.url, password, undefined, name);
            await call(this.url, "kv/range", { key: base64(key) }, token);
            return "allowed";
        } catch (error) {
            assert.ok(error instanceof Refusal, error as Error);
            return error.reason.replace(/^etcdserver: |,.*/g, "");
        }
    }

    /** Calls the restored etcd as root, or anonymously if the stack has auth off. */
    async call(method: string, body: object = {}): Promise<Record<string, unknown>> {
        const token = this.request.env?.AUTH === "off" ? undefined : await login(this.url, this.request.stack.password);
        return call(this.url, method, body, token);
    }

    async stop(): Promise<void> {
        for (const child of this.children) {
            const exit = child.exitCode === null && !child.signalCode ? once(child, "exit") : undefined;
            signalGroup(child.pid!, "SIGKILL");
            await exit;
        }
    }

    private run<T>(input: StepInput) {
        const command = [`${this.request.stack.bin}/sh`, path.join(SCRIPTS, "backup/archiver.sh"), "step"];
        return runRestoreStep<T>(path.join(this.directory, "work"), input, async () => {
            return (this.log += (await collect(command, { env: this.environment })).stderr);
        });
    }

    private spawn(program: string, args: string[], env: Record<string, string>): void {
        const file = path.join(this.request.stack.bin, program);
        const child = spawn(file, args, { env, detached: true, stdio: ["ignore", "ignore", "pipe"] });
        child.stderr.on("data", (text: Buffer) => (this.log += text.toString()));
        this.children.push(child);
    }

    private write(name: string, content: string | Buffer): void {
        fs.mkdirSync(path.dirname(path.join(this.directory, name)), { recursive: true });
        fs.appendFileSync(path.join(this.directory, name), content);
    }
}
