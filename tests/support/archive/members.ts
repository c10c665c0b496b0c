// Plain etcd processes with auth, under the DNS names and ports of a StatefulSet's pods.
import { type ChildProcess, execFileSync, spawn } from "child_process";
import { randomBytes } from "crypto";
import { once } from "events";
import * as fs from "fs";
import * as path from "path";

import { Connection } from "../../../etcd-client/connection";
import { must } from "../../../tools/support/run";
import { find } from "../../../tools/toolchain/packages";
import { ETCD, OTHER_ETCDS } from "../../../tools/toolchain/pins";
import { call, login } from "../shell/client";
import { sandboxRoot } from "../../../tools/test-runner/sandbox";
import { waitFor } from "../shell/wait";

export interface Options {
    count?: number;
    /** One of `VERSIONS`, or etcd 3.4 for an empty cluster. */
    version?: string;
    flags?: string[];
}

/** One patch of each minor version that the archiver and a migration support, oldest first. */
export const VERSIONS: string[] = [ETCD, ...Object.keys(OTHER_ETCDS)].filter((each) => !each.startsWith("3.4.")).sort();

export interface Origin {
    snapshot: string;
    password: string;
    /** For `etcdutl snapshot restore`. */
    flags?: string[];
}

let addresses = 0;
/** An address on loopback that nothing else uses. */
export const newAddress = () => `127.99.${Math.floor(++addresses / 250)}.${(addresses % 250) + 1}`;

/** Only this sandbox sees the mounted file. */
function publish(host: string, address: string): void {
    const hosts = path.join(sandboxRoot(), "hosts");
    if (!fs.existsSync(hosts)) {
        fs.copyFileSync("/etc/hosts", hosts);
        execFileSync("mount", ["--bind", hosts, "/etc/hosts"]);
    }
    fs.appendFileSync(hosts, `\n${address} ${host}\n`);
}

export class Members {
    readonly name = `etcd${randomBytes(3).toString("hex")}`;
    readonly directory = fs.mkdtempSync(path.join(sandboxRoot(), "members-"));
    readonly bin = path.join(this.directory, "bin");
    readonly passwordFile = path.join(this.directory, "secrets/root-password/password");
    readonly ordinals: number[];
    readonly processes: ChildProcess[] = [];
    private readonly addresses: string[];
    private token?: string;

    private constructor(private readonly options: Options) {
        this.ordinals = [...Array(options.count ?? 1).keys()];
        this.addresses = this.ordinals.map(newAddress);
        this.ordinals.forEach((ordinal) => publish(this.host(ordinal), this.addresses[ordinal]!));
        fs.mkdirSync(this.bin);
        execFileSync("busybox", ["--install", "-s", this.bin]);
        const { version = ETCD } = options;
        for (const tool of ["etcd", "etcdctl", ...(version.startsWith("3.4.") ? [] : ["etcdutl"])]) {
            fs.symlinkSync(find(version === ETCD ? tool : `${tool}-${version}`)!, path.join(this.bin, tool));
        }
        fs.symlinkSync(find("rclone")!, path.join(this.bin, "rclone"));
        fs.symlinkSync(process.execPath, path.join(this.bin, "node"));
        fs.mkdirSync(path.dirname(this.passwordFile), { recursive: true });
        fs.writeFileSync(this.passwordFile, randomBytes(12).toString("hex"));
    }

    /** Starts an empty cluster, or one from a snapshot file. */
    static async start(options: Options = {}, from?: Origin): Promise<Members> {
        const members = new Members(options);
        if (from) {
            fs.writeFileSync(members.passwordFile, from.password);
        }
        await members.bootstrap(from?.snapshot, ...(from?.flags ?? []));
        return members;
    }

    /** Runs `work` on a new cluster, with a connection of the product's own client. */
    static async with<T>(
        options: Options & { from?: Origin },
        work: (members: Members, etcd: Connection) => Promise<T>,
    ): Promise<T> {
        const members = await Members.start(options, options.from);
        let etcd: Connection | undefined;
        try {
            etcd = await members.connect();
            return await work(members, etcd);
        } finally {
            etcd?.close();
            await members.remove();
        }
    }

    /** Connects as root. */
    connect(ordinal?: number): Promise<Connection> {
        const url = this.url(ordinal);
        return Connection.open(url, () => login(url, this.password));
    }

    get password(): string {
        return fs.readFileSync(this.passwordFile, "utf8");
    }

    /** Replaces all data. The cluster gets a new ID. */
    async bootstrap(snapshot?: string, ...flags: string[]): Promise<void> {
        await this.stop();
        const token = `--initial-cluster-token=${randomBytes(4).toString("hex")}`;
        for (const ordinal of this.ordinals) {
            fs.rmSync(this.dataOf(ordinal), { recursive: true, force: true });
            if (snapshot) {
                await must([
                    `${this.bin}/etcdutl`,
                    "snapshot",
                    "restore",
                    snapshot,
                    ...this.identity(ordinal),
                    token,
                    ...flags,
                ]);
            }
        }
        await Promise.all(this.ordinals.map((ordinal) => this.launch(ordinal, token)));
        if (!snapshot) {
            await call(this.url(), "auth/user/add", { name: "root", password: this.password });
            await call(this.url(), "auth/user/grant", { user: "root", role: "root" });
            await call(this.url(), "auth/enable", {});
        }
    }

    dataOf = (ordinal: number) => path.join(this.directory, `data-${ordinal}`);

    async metric(name: string, ordinal = 0): Promise<number> {
        const text = await (await fetch(`http://${this.addresses[ordinal]}:2381/metrics`)).text();
        return Number(new RegExp(`^${name} (\\S+)`, "m").exec(text)![1]);
    }

    url = (ordinal = this.ordinals.find((each) => this.isUp(each))!) => `http://${this.host(ordinal)}:2379`;

    async launch(ordinal: number, ...more: string[]): Promise<void> {
        // After a rollback, etcd waits for ever on a simple token from its future.
        this.token = undefined;
        const listen = (port: number) => `http://${this.addresses[ordinal]}:${port}`;
        const flags = [
            ...[`--listen-client-urls=${listen(2379)}`, `--advertise-client-urls=${this.url(ordinal)}`],
            ...[`--listen-peer-urls=${listen(2380)}`, `--listen-metrics-urls=${listen(2381)}`, "--bcrypt-cost=4"],
        ];
        const args = [...this.identity(ordinal), ...flags, ...(this.options.flags ?? []), ...more];
        this.processes[ordinal] = spawn(`${this.bin}/etcd`, args, { stdio: "ignore" });
        const health = `${listen(2381)}/health?exclude=NOSPACE`;
        await waitFor(`member ${ordinal}`, async () => (await fetch(health)).ok, { limit: 60 });
    }

    async kill(ordinal: number, signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
        if (this.isUp(ordinal)) {
            const exit = once(this.processes[ordinal]!, "exit");
            this.processes[ordinal]!.kill(signal);
            await exit;
        }
    }

    async stop(): Promise<void> {
        await Promise.all(this.ordinals.map((ordinal) => this.kill(ordinal)));
    }

    /** The sandbox's files are in memory. */
    async remove(): Promise<void> {
        await this.stop();
        fs.rmSync(this.directory, { recursive: true, force: true, maxRetries: 5 });
    }

    /** Calls the JSON gateway as root, so that the tests do not depend on the archiver's own client. */
    // eslint-disable-next-line @typescript-eslint/no-explicit-any
    async call(method: string, body: object = {}, url = this.url()): Promise<any> {
        const send = async () => call(url, method, body, (this.token ??= await login(url, this.password)), 120_000);
        return send().catch((error: Error) => {
            if (!/auth token|auth store is old/.test(error.message)) {
                throw error;
            }
            this.token = undefined;
            return send();
        });
    }

    /** Returns the write's revision. */
    async put(key: string, value: string | Buffer, lease?: string): Promise<number> {
        const body = { key: btoa(key), value: Buffer.from(value).toString("base64"), lease };
        return Number((await this.call("kv/put", body)).header.revision);
    }

    /** Writes that many revisions as fast as the members can. */
    async flood(count: number, valueOf = () => Buffer.from("x")): Promise<void> {
        const etcd = await this.connect();
        const writing = [...Array(64)].map(async () => {
            while (count-- > 0) {
                const put = { key: Buffer.from(`flood/${count % 1000}`), value: valueOf() };
                await etcd.call("KV/Txn", { success: [{ put }] }, 60_000);
            }
        });
        await Promise.all(writing).finally(() => etcd.close());
    }

    async revision(): Promise<number> {
        return Number((await this.call("kv/range", { key: "AA==" })).header.revision);
    }

    /** Every key with its value, version, revisions and lease. */
    async dump(revision = 0): Promise<Record<string, string>[]> {
        return (await this.call("kv/range", { key: "AA==", range_end: "AA==", revision })).kvs ?? [];
    }

    async values(): Promise<Record<string, string>> {
        return Object.fromEntries((await this.dump()).map(({ key, value = "" }) => [atob(key!), atob(value)]));
    }

    private isUp = (ordinal: number) =>
        this.processes[ordinal]?.exitCode === null && !this.processes[ordinal].signalCode;

    private host = (ordinal: number) => `${this.name}-${ordinal}.${this.name}.test.svc.cluster.test`;

    private identity(ordinal: number): string[] {
        const peer = (each: number) => `http://${this.addresses[each]}:2380`;
        return [
            ...[
                `--name=m${ordinal}`,
                `--data-dir=${this.dataOf(ordinal)}`,
                `--initial-advertise-peer-urls=${peer(ordinal)}`,
            ],
            `--initial-cluster=${this.ordinals.map((each) => `m${each}=${peer(each)}`).join()}`,
        ];
    }
}
