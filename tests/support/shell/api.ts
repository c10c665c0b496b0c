// A real kube-apiserver, backed by its own etcd or an external one. There is no kubelet and there are no controllers,
// so tests write fields such as a StatefulSet's status themselves.
import { ChildProcess, spawn } from "child_process";
import { generateKeyPairSync, randomBytes } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { type Access, kubectl, type ResidentKubectl } from "./kubectl";
import { waitFor } from "./wait";

const HOST = "127.0.0.1";
const STORE_CLIENT = `http://${HOST}:12379`;
const STORE_PEER = `http://${HOST}:12380`;

/** An external etcd: comma-separated URLs, and the paths of the TLS files. */
export interface Store {
    urls: string;
    ca: string;
    certificate: string;
    key: string;
    /** More flags for kube-apiserver. */
    flags?: string[];
}

export class ApiServer {
    readonly address: { host: string; port: number };
    private readonly token = randomBytes(16).toString("hex");
    private readonly children: ChildProcess[] = [];

    constructor(
        private readonly folder: string,
        port = 6443,
        /** Runs kubectl commands. Without it, each call starts a process. */
        private readonly resident?: ResidentKubectl,
        private readonly store?: Store,
    ) {
        this.address = { host: HOST, port };
    }

    /** The CA bundle with which pods verify the server. */
    get certificateAuthority(): string {
        return path.join(this.folder, "certs", "apiserver.crt");
    }

    async start(): Promise<void> {
        fs.mkdirSync(this.folder, { recursive: true });
        this.writeCredentials();
        this.spawnLogged("kube-apiserver", [
            ...(this.store ? [...flagsOf(this.store), ...(this.store.flags ?? [])] : this.ownStore()),
            `--bind-address=${HOST}`,
            `--advertise-address=${HOST}`,
            `--secure-port=${this.address.port}`,
            `--cert-dir=${path.join(this.folder, "certs")}`,
            `--token-auth-file=${path.join(this.folder, "tokens.csv")}`,
            `--service-account-key-file=${path.join(this.folder, "service-account.pem")}`,
            `--service-account-signing-key-file=${path.join(this.folder, "service-account.pem")}`,
            "--service-account-issuer=https://kubernetes.default.svc",
            "--service-cluster-ip-range=10.96.0.0/24",
            "--authorization-mode=RBAC",
        ]);
        await this.resident?.start(path.join(this.folder, "kubectl.log"));
        await waitFor("the API server", () => this.kubectl(["get", "--raw", "/readyz"]), {
            limit: 120,
            report: () => this.logs(),
        });
    }

    /** Starts an etcd, and returns the flag that points to it. */
    private ownStore(): string[] {
        this.spawnLogged("etcd", [
            `--data-dir=${path.join(this.folder, "store")}`,
            `--listen-client-urls=${STORE_CLIENT}`,
            `--advertise-client-urls=${STORE_CLIENT}`,
            `--listen-peer-urls=${STORE_PEER}`,
            `--initial-advertise-peer-urls=${STORE_PEER}`,
            `--initial-cluster=default=${STORE_PEER}`,
            "--unsafe-no-fsync",
        ]);
        return [`--etcd-servers=${STORE_CLIENT}`];
    }

    stop(): void {
        this.resident?.stop();
        this.children.forEach((child) => child.kill("SIGKILL"));
    }

    /** kubectl as administrator. */
    kubectl(args: string[], input?: string): Promise<string> {
        return this.resident ? this.resident.run(this.access, args, input) : kubectl(this.access, args, input);
    }

    /**
     * Creates or updates objects. With the resident kubectl this applies server-side, because a client-side apply reads
     * the schema of all objects.
     */
    apply(objects: object, ...options: string[]): Promise<string> {
        const how = this.resident ? ["--server-side", "--force-conflicts"] : [];
        return this.kubectl([...options, "apply", ...how, "-f", "-"], JSON.stringify(objects));
    }

    private get access(): Access {
        const server = `https://${HOST}:${this.address.port}`;
        return { server, ca: this.certificateAuthority, token: this.token, kubeconfig: this.kubeconfig };
    }

    get kubeconfig(): string {
        return path.join(this.folder, "kubeconfig");
    }

    private writeCredentials(): void {
        const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
        const pem = privateKey.export({ type: "pkcs1", format: "pem" });
        fs.writeFileSync(path.join(this.folder, "service-account.pem"), pem);
        fs.writeFileSync(path.join(this.folder, "tokens.csv"), `${this.token},admin,admin,system:masters\n`);
        const cluster = {
            server: this.access.server,
            "certificate-authority": this.certificateAuthority,
        };
        const kubeconfig = {
            apiVersion: "v1",
            kind: "Config",
            clusters: [{ name: "test", cluster }],
            users: [{ name: "admin", user: { token: this.token } }],
            contexts: [{ name: "test", context: { cluster: "test", user: "admin" } }],
            "current-context": "test",
        };
        fs.writeFileSync(this.kubeconfig, JSON.stringify(kubeconfig), { mode: 0o600 });
    }

    private spawnLogged(command: string, args: string[]): void {
        const log = fs.openSync(path.join(this.folder, `${command}.log`), "a");
        const child = spawn(command, args, { stdio: ["ignore", log, log] });
        fs.closeSync(log);
        this.children.push(child);
    }

    private logs(): string {
        const tail = (name: string) => fs.readFileSync(path.join(this.folder, name), "utf8").split("\n").slice(-15);
        return [...(this.store ? [] : ["etcd.log"]), "kube-apiserver.log"].flatMap(tail).join("\n");
    }
}

const flagsOf = ({ urls, ca, certificate, key }: Store) => [
    `--etcd-servers=${urls}`,
    `--etcd-cafile=${ca}`,
    `--etcd-certfile=${certificate}`,
    `--etcd-keyfile=${key}`,
];
