// Runs backup/prepare.sh with real etcd, and plays the other containers of the restore pod and the member that gets the data.
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "child_process";
import { once } from "events";
import * as fs from "fs";
import * as path from "path";

import { POD_CONSTANTS } from "../../../components/etcd-cluster/contract/shared-constants";
import { TESTED_VERSIONS } from "../../../components/etcd-cluster/settings/formats/versions";
import { must } from "../../../tools/support/run";
import { SCRIPTS } from "../../../tools/support/scripts";
import { signalGroup } from "../../../tools/support/signal";
import { base64, call, login, Refusal } from "../shell/client";
import { waitFor } from "../shell/wait";
import { type Members, newAddress } from "./members";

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
    private log = "";

    constructor(private readonly request: Request) {
        this.directory = fs.mkdtempSync(path.join(request.stack.directory, "prepare-"));
        this.url = `http://${this.address}:2379`;
    }

    fact(key: string): string | undefined {
        const facts = fs.readFileSync(path.join(this.directory, "work/facts"), "utf8").split("\n");
        return facts
            .filter((line) => line.startsWith(`${key} `))
            .at(-1)
            ?.slice(key.length + 1);
    }

    setFact(key: string, value: string): void {
        this.write("work/facts", `${key} ${value}\n`);
    }

    get users(): { from?: string; coming: string[]; leftOut: string[] } {
        const names = (key: string) => JSON.parse(this.fact(key)!) as string[];
        return { from: this.fact("users-from"), coming: names("users-coming"), leftOut: names("users-left-out") };
    }

    /** The variables of a pod of the stack, whose Secrets have the root password and the list of clients. */
    get environment(): Record<string, string> {
        return {
            ...{ PATH: this.request.stack.bin, SCRIPTS_DIR: SCRIPTS, LOCAL_ADDRESS: this.address },
            ...{ POD_NAME: "restore", POD_NAMESPACE: "test", SET_NAME: "set", SERVICE_NAME: "set" },
            ...{ CLUSTER_DOMAIN: "cluster.test", CLUSTER_STATE_NAME: "state", REQUEST_NAME: "request" },
            ...{ INITIAL_CLUSTER_TOKEN: "token", QUOTA_BYTES: String(2 ** 28), DESIRED_VERSION: "3.99.0" },
            ...POD_CONSTANTS,
            TESTED_VERSIONS: Object.values(TESTED_VERSIONS).join(" "),
            ETCD_BCRYPT_COST: "4",
            WORK_DIR: path.join(this.directory, "work"),
            STATE_DIR: path.join(this.directory, "state"),
            SECRETS_DIR: path.join(this.directory, "secrets"),
            TERMINATION_LOG: path.join(this.directory, "verdict"),
            ...this.request.env,
        };
    }

    /** Runs the script until the data is prepared. Returns its failure, if any. */
    async prepare(): Promise<string | undefined> {
        const { snapshot, stack, isServing, clients } = this.request;
        this.write("secrets/root-password/password", stack.password);
        if (clients) {
            this.write("secrets/clients/list", `${clients.join("\n")}\n`);
        }
        this.write("work/snapshot.db", fs.readFileSync(snapshot));
        this.write("work/facts", "request 0 nonce backup-nonce.db\ndownloaded yes\nfetched yes\n");
        if (isServing) {
            this.setFact("serving", stack.url());
        }
        this.spawn("sh", [path.join(SCRIPTS, "backup/prepare.sh")], this.environment);
        return this.outcome("prepared");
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
        const flags = [`--data-dir=${this.directory}/work/proof`, `--listen-peer-urls=http://${this.address}:2380`];
        this.spawn("etcd", ["--name=set-0", "--log-level=error", ...urls, ...flags], {});
        await waitFor("the restored etcd", async () => (await fetch(`${this.url}/health`)).ok, { limit: 60 });
    }

    /** Lets the script check the logins at `url`. Returns its failure, if any. */
    check(url = this.url): Promise<string | undefined> {
        this.setFact("restored", url);
        return this.outcome("checked");
    }

    /** The number of leases in the prepared data. A running etcd would let them expire. */
    async countLeases(): Promise<number> {
        const code = `
            for each in lib/env lib/text lib/clock backup/lib/bolt; do . "$SCRIPTS_DIR/$each.sh"; done
            bolt_values "$WORK_DIR/proof/member/snap/db" lease | wc -l`;
        return Number(await must([`${this.request.stack.bin}/sh`, "-c", code], { env: this.environment }));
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

    private async outcome(goal: string): Promise<string | undefined> {
        const hasEnded = () => Boolean(this.fact(goal) ?? this.fact("failed")) || this.children[0]!.exitCode !== null;
        await waitFor(`the fact ${goal}`, hasEnded, { limit: 240 });
        return this.fact(goal) ? undefined : (this.fact("failed") ?? `the script exited: ${this.log}`);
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
