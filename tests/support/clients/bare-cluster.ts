// Three etcd processes on loopback, with TLS and auth but without Kubernetes, for comparing login mechanisms quickly.
import { type ChildProcess, spawn } from "child_process";
import { createPrivateKey } from "crypto";
import { once } from "events";
import * as fs from "fs";
import * as net from "net";
import * as path from "path";

import { must } from "../../../tools/support/run";
import { sandboxRoot } from "../../../tools/test-runner/sandbox";
import { TestCa } from "../shell/tls";
import { sleep, waitFor } from "../shell/wait";
import { mount } from "./mount";

export type Mechanism = "jwt" | "simple" | "certificate";

const MEMBERS = [0, 1, 2];
const PASSWORD = "not-a-secret";
const LOCAL = { dnsNames: ["localhost"], ipAddresses: ["127.0.0.1"] };

let clusters = 0;

export class BareCluster {
    private readonly directory = fs.mkdtempSync(path.join(sandboxRoot(), "bare-"));
    private readonly ports = 21000 + 100 * clusters++;
    private readonly processes: ChildProcess[] = [];
    private readonly down = new Set<number>();
    private readonly service = net.createServer((socket) => this.forward(socket));
    private connections = 0;
    private ca!: TestCa;

    private constructor(
        readonly mechanism: Mechanism,
        private readonly tokenSeconds: number,
    ) {}

    static async start(mechanism: Mechanism, tokenSeconds: number): Promise<BareCluster> {
        const cluster = new BareCluster(mechanism, tokenSeconds);
        cluster.ca = await TestCa.make();
        const certificate = await cluster.ca.sign({ commonName: "root", ...LOCAL });
        mount(cluster.directory, { ...certificate, "jwt-key": PASSWORD });
        cluster.service.listen(cluster.ports + 50, "127.0.0.1");
        await Promise.all(MEMBERS.map((member) => cluster.launch(member)));
        await cluster.etcdctl("user", "add", `root:${PASSWORD}`);
        await cluster.etcdctl("role", "add", "orders");
        await cluster.etcdctl("role", "grant-permission", "orders", "--prefix", "readwrite", "/orders/");
        await cluster.etcdctl("auth", "enable");
        return cluster;
    }

    etcdctl(...args: string[]): Promise<string> {
        const endpoints = MEMBERS.filter((member) => !this.down.has(member)).map((member) => this.url(member));
        const tls = [
            `--cacert=${this.file("ca.crt")}`,
            `--cert=${this.file("tls.crt")}`,
            `--key=${this.file("tls.key")}`,
        ];
        // After a token was lost or revoked, a second etcdctl logs in again.
        const run = () =>
            must(["etcdctl", `--endpoints=${endpoints.join()}`, ...tls, `--user=root:${PASSWORD}`, ...args]);
        return run().catch(run);
    }

    async addUser(user: string): Promise<void> {
        await this.etcdctl("user", "add", `${user}:${PASSWORD}`);
        await this.etcdctl("user", "grant-role", user, "orders");
    }

    /** Writes the user's Secret, and returns its directory. A gateway client always has a password. */
    async secretOf(user: string, isGateway: boolean): Promise<string> {
        const files = await this.ca.sign({ commonName: isGateway ? "" : user, dnsNames: [], ipAddresses: [] });
        const directory = this.file(isGateway ? "gateway" : "grpc");
        mount(directory, {
            ...files,
            "tls.key": createPrivateKey(files["tls.key"]).export({ type: "pkcs8", format: "pem" }) as string,
            username: user,
            ...((isGateway || this.mechanism !== "certificate") && { password: PASSWORD }),
            endpoint: this.url(50),
            endpoints: MEMBERS.map((member) => this.url(member)).join(),
        });
        return directory;
    }

    /** etcd transfers its leadership when it gets SIGTERM. */
    async restartEach(): Promise<void> {
        for (const member of MEMBERS) {
            this.down.add(member);
            this.processes[member]!.kill("SIGTERM");
            await once(this.processes[member]!, "exit");
            await this.launch(member);
            await sleep(8000);
        }
    }

    stop(): void {
        this.service.close();
        this.processes.forEach((process) => process.kill("SIGKILL"));
    }

    private async launch(member: number): Promise<void> {
        const peer = (each: number) => `http://127.0.0.1:${this.ports + 10 + each}`;
        const metrics = `http://127.0.0.1:${this.ports + 20 + member}`;
        const jwt = `jwt,sign-method=HS256,priv-key=${this.file("jwt-key")},ttl=${this.tokenSeconds}s`;
        const flags = {
            name: `m${member}`,
            "data-dir": this.file(`m${member}`),
            "listen-client-urls": `https://127.0.0.1:${this.ports + member}`,
            "advertise-client-urls": this.url(member),
            "listen-peer-urls": peer(member),
            "initial-advertise-peer-urls": peer(member),
            "initial-cluster": MEMBERS.map((each) => `m${each}=${peer(each)}`).join(),
            "listen-metrics-urls": metrics,
            "cert-file": this.file("tls.crt"),
            "key-file": this.file("tls.key"),
            "bcrypt-cost": 4,
            "auth-token": this.mechanism === "simple" ? "simple" : jwt,
            "auth-token-ttl": this.tokenSeconds,
            ...(this.mechanism === "certificate" && {
                "client-cert-auth": true,
                "trusted-ca-file": this.file("ca.crt"),
            }),
        };
        const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
        this.processes[member] = spawn("etcd", args, { stdio: "ignore" });
        await waitFor(`member ${member}`, async () => (await fetch(`${metrics}/readyz`)).ok);
        this.down.delete(member);
    }

    /** Balances connections over the members that are up, like the client Service. */
    private forward(socket: net.Socket): void {
        const up = MEMBERS.filter((member) => !this.down.has(member));
        const member = net.connect(this.ports + up[this.connections++ % up.length]!, "127.0.0.1");
        socket.on("error", () => member.destroy()).pipe(member);
        member.on("error", () => socket.destroy()).pipe(socket);
    }

    private url(offset: number): string {
        return `https://localhost:${this.ports + offset}`;
    }

    private file(name: string): string {
        return path.join(this.directory, name);
    }
}
