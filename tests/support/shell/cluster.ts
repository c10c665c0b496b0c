// A cluster for the integration tests: its Kubernetes objects, its pods, and a simulated StatefulSet controller.
import { execFile } from "child_process";
import { randomBytes, randomUUID } from "crypto";
import * as fs from "fs";
import * as path from "path";
import { promisify } from "util";

import type { EtcdAuthTokenType } from "../../../components";
import {
    DEFRAGMENTATION_CONSTANTS,
    JOB_CONSTANTS,
    UNJOINABLE_VERSIONS,
} from "../../../components/etcd-cluster/contract/shared-constants";
import { namesOf, RECOVER_FROM } from "../../../components/etcd-cluster/names";
import { NEW_TOKEN_TYPE, tokenVariables } from "../../../components/etcd-cluster/resources/credentials/login-tokens";
import { ACCEPT_VOLUMES, ETCD_MINOR, KEPT_VOLUMES } from "../../../components/etcd-cluster/resources/members/request";
import { scriptEnvironment } from "../../../components/etcd-cluster/resources/pods/pod";
import type { EtcdOptions } from "../../../components/etcd-cluster/settings/options";
import { resolve } from "../../../components/etcd-cluster/settings/options/resolve";
import { Writer } from "./client";
import type { DnsServer } from "./dns";
import { environment } from "./environment";
import { clusterObjects, clusterStateName } from "./objects";
import { FakePod, PodSpec, Result } from "./pod";
import { Proxy } from "./proxy";
import { TestCa } from "./tls";
import { waitFor } from "./wait";

/** Awkward on purpose: quotes of both kinds, spaces, a dollar, a percent sign, a colon, a backslash. */
export const PASSWORD = `p$a:s'"s% w0rd\\x`;

const run = promisify(execFile);
let count = 0;

export interface ClusterOptions {
    replicas: number;
    initialClusterSize?: number;
    set?: string;
    password?: string;
    token?: string;
    /** `SCRIPTS_TLS=yes` enables TLS for every test that does not set this. */
    tls?: boolean;
    tlsClientAuth?: boolean;
    authTokenType?: EtcdAuthTokenType;
    /** Settings of the scripts that only tests override. */
    env?: Record<string, string>;
    /** A DNS server to use instead of the shared one. */
    dns?: DnsServer;
    /** The command that runs member/start.sh and member/pre-stop.sh. Defaults to the toolbox's shell. */
    shell?: string[];
    /** The termination grace period in seconds. Defaults to the program's. */
    grace?: number;
    /** The containers' root file system. Defaults to the shared one. */
    image?: string;
    /** The etcd version in that image, if it is not the default. */
    version?: string;
}

export interface Member {
    id: string;
    started: boolean;
    name: string;
    peerUrl: string;
    learner: boolean;
}

/** By default a login costs a tenth of a second of CPU, which would dominate these tests. */
const CHEAP_LOGINS = { ETCD_BCRYPT_COST: "4" };

/** Passes the test tier's Go runtime settings on to the pods. */
const { GOGC, GOMAXPROCS } = process.env;
const GO = { ...(GOGC && { GOGC }), ...(GOMAXPROCS && { GOMAXPROCS }) };

export class Cluster {
    readonly pods: FakePod[] = [];
    /** Pods of Jobs, ended or not. */
    readonly jobs: FakePod[] = [];
    readonly namespace: string;
    readonly set: string;
    readonly password: string;
    token: string;
    private readonly index = ++count;
    readonly tls: boolean;
    private backups = 0;
    private authority?: TestCa;
    private serviceAccountToken = "";

    private constructor(private readonly options: ClusterOptions) {
        this.tls = options.tls ?? process.env.SCRIPTS_TLS === "yes";
        this.set = options.set ?? "infra-etcd-cluster";
        this.namespace = `test-${this.index}`;
        this.password = options.password ?? PASSWORD;
        this.token = options.token ?? randomBytes(8).toString("hex");
    }

    /** Creates the Kubernetes objects and one pod per replica, but starts no pod. */
    static async create(options: ClusterOptions): Promise<Cluster> {
        const cluster = new Cluster(options);
        environment().leaks.forbid(cluster.password);
        await cluster.applyObjects();
        cluster.serviceAccountToken = await cluster.tokenOf(cluster.set);
        if (cluster.tls) {
            cluster.authority = await TestCa.make();
        }
        for (let i = 0; i < options.replicas; i++) {
            await cluster.addPod();
        }
        await cluster.controllerHasSeen();
        return cluster;
    }

    /** Creates a cluster, starts all pods and waits until they are ready. */
    static async ready(options: ClusterOptions): Promise<Cluster> {
        const cluster = await Cluster.create(options);
        await cluster.createPods();
        await cluster.allReady();
        return cluster;
    }

    /** Runs a test on a new cluster, then destroys the cluster. A failure includes the pods' logs. */
    static async with(options: ClusterOptions, test: (cluster: Cluster) => Promise<void>): Promise<void> {
        const cluster = await Cluster.create(options);
        try {
            await test(cluster);
        } catch (error) {
            if (error instanceof Error && !error.message.includes("==== ")) {
                error.message += `\n${cluster.report()}`;
            }
            throw error;
        } finally {
            await cluster.destroy();
        }
    }

    get names(): { set: string; namespace: string } {
        return { set: this.set, namespace: this.namespace };
    }

    /** The first three octets of the pods' addresses. */
    get network(): string {
        return `127.${this.index >> 8}.${this.index & 255}`;
    }

    get clusterStateName(): string {
        return clusterStateName(this.names);
    }

    pod(ordinal: number): FakePod {
        const pod = this.pods[ordinal];
        if (!pod) {
            throw new Error(`the cluster has no pod ${ordinal}`);
        }
        return pod;
    }

    host(ordinal: number): string {
        return `${this.set}-${ordinal}.${this.service}`;
    }

    peerUrl(ordinal: number): string {
        return `${this.tls ? "https" : "http"}://${this.host(ordinal)}:2380`;
    }

    /** The component options that correspond to this cluster. */
    get componentOptions(): EtcdOptions {
        const { set: name, namespace, tls } = this;
        const tlsClientAuth = this.options.tlsClientAuth ?? false;
        return resolve({
            name,
            namespace,
            ...(tls ? { tls: "secret", tlsSecret: "mine", tlsClientAuth } : { tls: "off" }),
        });
    }

    /** The CA of the members' certificates. */
    get ca(): TestCa {
        return this.authority!;
    }

    /** Creates any of the cluster's objects that are missing. */
    async applyObjects(): Promise<void> {
        const { replicas, initialClusterSize } = this.options;
        const objects = clusterObjects(
            this.names,
            replicas,
            initialClusterSize ?? Math.min(3, replicas),
            this.options.version,
        );
        await this.api.apply(objects);
    }

    /** Recreates the cluster-state ConfigMap, as `pulumi up` does after `pulumi destroy`. */
    async recreateClusterState(): Promise<void> {
        await this.kubectl("delete", "configmap", this.clusterStateName);
        await this.applyObjects();
    }

    /** Deletes every key of the cluster-state ConfigMap except `initialClusterSize`. */
    async emptyClusterState(): Promise<void> {
        const { initialClusterSize } = await this.readClusterState();
        const patch = JSON.stringify([{ op: "replace", path: "/data", value: { initialClusterSize } }]);
        await this.kubectl("patch", "configmap", this.clusterStateName, "--type=json", "-p", patch);
    }

    /** Creates a service account token. No kubelet renews it here, so it must outlast the longest run. */
    private tokenOf(account: string): Promise<string> {
        return this.kubectl("create", "token", account, "--duration=24h");
    }

    /** kubectl as administrator in this cluster's namespace. */
    async kubectl(...args: string[]): Promise<string> {
        return (await this.api.kubectl(["--namespace", this.namespace, ...args])).trim();
    }

    async createPods(...ordinals: number[]): Promise<void> {
        const chosen = ordinals.length > 0 ? ordinals.map((ordinal) => this.pod(ordinal)) : this.pods;
        await Promise.all(chosen.map((pod) => pod.create()));
    }

    async allReady(...ordinals: number[]): Promise<void> {
        const chosen = ordinals.length > 0 ? ordinals.map((ordinal) => this.pod(ordinal)) : this.pods;
        // No probe passes without this file, and checking for it starts no process.
        const isReady = async (pod: FakePod) =>
            fs.existsSync(pod.path("state/auth-verified")) && (await pod.ready()).code === 0;
        await Promise.all(chosen.map((pod) => this.waitFor(`${pod.name} to be ready`, () => isReady(pod), 300)));
    }

    waitFor<T>(what: string, condition: () => T | Promise<T>, limit = 180): Promise<NonNullable<T>> {
        return waitFor(what, condition, { limit, interval: 200, report: () => this.report() });
    }

    /** Waits until the readiness probe fails with output that matches. */
    async saysUnready(pod: FakePod, pattern: RegExp, limit = 180): Promise<Result> {
        return this.waitFor(
            `${pod.name} to report ${pattern}`,
            async () => {
                const probe = await pod.ready();
                if (probe.code === 0 || !pattern.test(probe.output)) {
                    throw new Error(`the probe returned: ${probe.code} ${probe.output}`);
                }
                return probe;
            },
            limit,
        );
    }

    /** Changes spec.replicas without simulating the controller's reaction. */
    async setReplicas(replicas: number): Promise<void> {
        await this.kubectl("scale", "statefulset", this.set, `--replicas=${replicas}`);
    }

    /**
     * `kubectl scale` and the controller's reaction: creates the missing pods, or stops the surplus ones, all at once.
     */
    async scale(replicas: number): Promise<Result[]> {
        await this.setReplicas(replicas);
        const surplus = this.pods.slice(replicas);
        // A container that has just crashed runs no preStop hook, and must not come back.
        await Promise.all(surplus.filter((pod) => pod.restarting).map((pod) => pod.vanish()));
        const hooks = await Promise.all(surplus.filter((pod) => pod.running).map((pod) => pod.delete()));
        while (this.pods.length < replicas) {
            await this.addPod();
        }
        await this.controllerHasSeen();
        await Promise.all(this.pods.slice(0, replicas).map((pod) => (pod.running ? undefined : pod.create())));
        return hooks.reverse();
    }

    /** Writes the status for the newest spec, as the controller would. */
    async controllerHasSeen(): Promise<void> {
        const json = await this.kubectl("get", "statefulset", this.set, "-o", "json");
        const { metadata, spec } = JSON.parse(json) as { metadata: { generation: number }; spec: { replicas: number } };
        const status = { observedGeneration: metadata.generation, replicas: spec.replicas };
        const patch = JSON.stringify({ status });
        await this.kubectl("patch", "statefulset", this.set, "--subresource=status", "--type=merge", "-p", patch);
    }

    async readClusterState(): Promise<Record<string, string>> {
        const json = await this.kubectl("get", "configmap", this.clusterStateName, "-o", "json");
        return (JSON.parse(json) as { data?: Record<string, string> }).data ?? {};
    }

    /**
     * Requests a recovery as `pulumi up` does for `recoverFrom` and `recoverSnapshot`: "ORDINAL NONCE" or "ORDINAL
     * NONCE FILE".
     */
    ask(request: string): Promise<string> {
        return this.annotateRequest(RECOVER_FROM, request);
    }

    /** What `pulumi up` with `acceptVolumes` does. */
    acceptVolumes(word: string): Promise<string> {
        return this.annotateRequest(ACCEPT_VOLUMES, word);
    }

    confirmKeptVolumes(list: string): Promise<string> {
        return this.annotateRequest(KEPT_VOLUMES, list);
    }

    /** Announces the desired minor version, as `pulumi up` does when `version` changes. */
    wantMinor(minor: string): Promise<string> {
        return this.annotateRequest(ETCD_MINOR, minor);
    }

    private annotateRequest(key: string, value: string): Promise<string> {
        const { recoveryRequest } = namesOf(this.set);
        return this.kubectl("annotate", "--overwrite", "configmap", recoveryRequest, `${key}=${value}`);
    }

    /** Waits until the leader has vetoed the request. */
    async waitForVeto(request: string): Promise<void> {
        await this.waitFor("the leader's veto", async () => {
            return (await this.readClusterState())["recovery-refused"] === request;
        });
    }

    /** Runs etcdctl against one pod as root, or anonymously if the password is empty. */
    async etcdctl(pod: FakePod, args: string[], password: string | undefined = this.password): Promise<string> {
        const login = password === "" ? {} : { ETCDCTL_USER: "root", ETCDCTL_PASSWORD: password };
        const env = { PATH: process.env.PATH, ...login };
        const { stdout } = await run("etcdctl", [`--endpoints=${pod.clientUrl}`, ...args], { env });
        return stdout.trim();
    }

    /** The member list as a voter sees it. */
    async memberList(pod?: FakePod): Promise<Member[]> {
        const asked = pod ?? (await this.voter());
        const output = await this.etcdctl(asked, ["member", "list"]);
        return output.split("\n").map(parseMember);
    }

    /** Waits until the member list holds exactly the first `replicas` ordinals, all as started voters. */
    async settledAt(replicas: number, limit = 300): Promise<Member[]> {
        const wanted = this.pods.slice(0, replicas).map((pod) => pod.name);
        return this.waitFor(
            `a settled list of ${replicas}`,
            async () => {
                const members = await this.memberList();
                const names = members.map((member) => member.name).sort();
                const settled = members.every((member) => member.started && !member.learner);
                if (!settled || names.join() !== wanted.join()) {
                    throw new Error(`the list is ${JSON.stringify(members)}`);
                }
                return members;
            },
            limit,
        );
    }

    /** Waits until all running members have the same data hash at one revision. Writes may continue meanwhile. */
    async sameData(): Promise<void> {
        await this.waitFor("equal hashkv", async () => {
            const status = await this.etcdctl(await this.voter(), ["endpoint", "status", "-w", "json"]);
            const [{ Status }] = JSON.parse(status) as [{ Status: { header: { revision: number } } }];
            const hashes = await Promise.all(this.live().map((pod) => this.hash(pod, Status.header.revision)));
            return new Set(hashes).size === 1;
        });
    }

    async clusterId(pod: FakePod): Promise<string> {
        // etcdctl may time out on a busy machine, so retry.
        const json = await this.waitFor(`the status of ${pod.name}`, () =>
            this.etcdctl(pod, ["endpoint", "status", "-w", "json"]),
        );
        // The ID is too large for a JavaScript number.
        return BigInt(/"cluster_id":(\d+)/.exec(json)![1]!).toString(16);
    }

    /** The leader's pod. */
    async leader(): Promise<FakePod> {
        return this.waitFor("a leader", async () => {
            for (const pod of this.live()) {
                const metrics = await (await fetch(`${pod.metricsUrl}/metrics`)).text().catch(() => "");
                if (/^etcd_server_is_leader 1$/m.test(metrics)) {
                    return pod;
                }
            }
            return undefined;
        });
    }

    writer(): Writer {
        return new Writer(() => this.live().map((pod) => pod.clientUrl), this.password);
    }

    live(): FakePod[] {
        return this.pods.filter((pod) => pod.running);
    }

    /** The status and the last log lines of every pod. */
    report(): string {
        const tail = (pod: FakePod) => pod.said.split("\n").slice(-30).join("\n");
        const all = [...this.pods, ...this.jobs].map(
            (pod) => `==== ${pod.name} (${pod.file("state/status")})\n${tail(pod)}`,
        );
        return all.join("\n");
    }

    /** Kills all pods, and checks that no log contains a password. */
    async destroy(): Promise<void> {
        const all = [...this.pods, ...this.jobs];
        await Promise.all(all.map((pod) => pod.vanish()));
        await Promise.all(all.map((pod) => pod.api.stop()));
        const logs = all.map((pod) => pod.log).join("\n");
        fs.rmSync(this.folder, { recursive: true, force: true });
        environment().leaks.checkText(`the logs of ${this.namespace}`, logs);
    }

    async addPod(): Promise<FakePod> {
        const ordinal = this.pods.length;
        const name = `${this.set}-${ordinal}`;
        const address = `${this.network}.${10 + ordinal}`;
        const pod = await this.makePod({
            ...this.commonSpec(name, this.serviceAccountToken),
            kind: "member",
            script: "member/start.sh",
            ordinal,
            address,
            hosts: [this.host(ordinal), this.service],
            env: {
                ...this.tokenEnvironment(),
                ...this.environmentOf(name),
                LISTEN_ADDRESS: address,
                LOCAL_ADDRESS: address,
            },
            secrets: {
                ...this.rootPassword,
                "jwt-key/jwt-key": "a shared key of thirty-two bytes.",
                ...(await this.certificateFiles()),
            },
        });
        this.pods.push(pod);
        return pod;
    }

    /** Adds a rollout Job's pod. Call `create` to start it. */
    addRollout(env: Record<string, string>): Promise<FakePod> {
        return this.addJob(namesOf(this.set).rollout, "rollout/rollout.sh", env);
    }

    /** Adds a defragmentation Job's pod. Call `create` to start it. */
    addDefragmentation(env: Record<string, string>): Promise<FakePod> {
        return this.addJob(namesOf(this.set).defragmentation, "defrag/defragment.sh", env);
    }

    private async addJob(account: string, script: string, env: Record<string, string>): Promise<FakePod> {
        const name = `${account}-b${this.jobs.length}`;
        const pod = await this.makePod({
            ...this.commonSpec(name, await this.tokenOf(account)),
            kind: "job",
            script,
            ordinal: -1,
            address: "",
            hosts: [],
            env: {
                ...this.environmentOf(name),
                MAX_REPLICAS: "9",
                ...jobOf(account, name),
                ...env,
            },
            secrets: { ...this.rootPassword, ...(await this.certificateFiles()) },
        });
        this.jobs.push(pod);
        return pod;
    }

    /** Adds a backup Job's pod. Each call of `create` starts one of its containers. */
    async addBackup(env: Record<string, string>, secrets: Record<string, string>): Promise<FakePod> {
        const index = this.backups++;
        const account = namesOf(this.set).backup;
        const name = `${account}-${index}`;
        const pod = await this.makePod({
            ...this.commonSpec(name, await this.tokenOf(account)),
            kind: "job",
            script: "backup/save.sh",
            ordinal: -1,
            address: "",
            hosts: [],
            env: {
                ...this.environmentOf(name),
                TERMINATION_LOG: "/work/verdict",
                POD_UID: randomUUID(),
                RESULTS_NAME: account,
                ...jobOf(name, name),
                // All pods share one loopback interface, so each restored etcd needs its own address.
                LOCAL_ADDRESS: `${this.network}.${100 + index}`,
                ...env,
            },
            secrets: { ...this.rootPassword, ...(await this.certificateFiles()), ...secrets },
        });
        fs.mkdirSync(pod.path("work"), { recursive: true });
        this.jobs.push(pod);
        return pod;
    }

    private get api() {
        return environment().api;
    }

    private get dns(): DnsServer {
        return this.options.dns ?? environment().dns;
    }

    private get service(): string {
        return `${this.set}.${this.namespace}.svc.cluster.local`;
    }

    /** The directory that holds all of this cluster's files. */
    get folder(): string {
        return path.join(environment().root, this.namespace);
    }

    /** The variables that the program sets in every pod, except those that Kubernetes fills in. */
    private componentEnvironment(): Record<string, string> {
        const variables = scriptEnvironment(this.componentOptions, this.token) as { name: string; value?: string }[];
        return Object.fromEntries(variables.flatMap(({ name, value }) => (value === undefined ? [] : [[name, value]])));
    }

    private tokenEnvironment(): Record<string, string> {
        const variables = tokenVariables(this.componentOptions, this.options.authTokenType ?? NEW_TOKEN_TYPE);
        return Object.fromEntries(variables.map(({ name, value }) => [name, value])) as Record<string, string>;
    }

    /** All members share one certificate, as they do in the program. */
    private async certificateFiles(): Promise<Record<string, string>> {
        if (!this.tls) {
            return {};
        }
        const first = this.pods[0]?.spec.secrets;
        const files = first ? undefined : await this.ca.issue(this.componentOptions);
        const names = ["ca.crt", "tls.crt", "tls.key"] as const;
        return Object.fromEntries(names.map((name) => [`tls/${name}`, files?.[name] ?? first![`tls/${name}`]!]));
    }

    private environmentOf(name: string): Record<string, string> {
        return {
            ...this.componentEnvironment(),
            POD_NAME: name,
            POD_NAMESPACE: this.namespace,
            ...{ ...JOB_CONSTANTS, ...DEFRAGMENTATION_CONSTANTS, UNJOINABLE_VERSIONS },
            ...CHEAP_LOGINS,
            // Pods keep their addresses here, so no peer dials an old one.
            CONFIRM_SECONDS: "0",
            // /dev is shared with the host.
            TERMINATION_LOG: "/state/verdict",
            // The names that the scripts of earlier commits read; see SCRIPTS_UNDER_TEST.
            ...{ MARKER_NAME: namesOf(this.set).clusterState, VERDICT: "/state/verdict" },
            ...GO,
            ...this.options.env,
        };
    }

    private get rootPassword(): Record<string, string> {
        return { "root-password/password": this.password };
    }

    private commonSpec(name: string, token: string) {
        return {
            shell: this.options.shell ?? ["/toolbox/sh"],
            name,
            folder: path.join(this.folder, name),
            image: this.options.image ?? environment().image,
            grace: this.options.grace,
            serviceAccount: {
                token,
                "ca.crt": fs.readFileSync(this.api.certificateAuthority, "utf8"),
                namespace: this.namespace,
            },
            resolvConf: `search ${this.namespace}.svc.cluster.local svc.cluster.local cluster.local\nnameserver ${this.dns.address}\noptions ndots:5\n`,
        };
    }

    private async makePod(spec: PodSpec): Promise<FakePod> {
        const proxy = new Proxy(this.api.address);
        await proxy.start();
        return new FakePod(spec, proxy, this.dns, this.tls ? 2378 : 2379);
    }

    private async voter(): Promise<FakePod> {
        for (const pod of this.live()) {
            const answer = await fetch(`${pod.metricsUrl}/readyz`).catch(() => undefined);
            if (answer?.ok) {
                return pod;
            }
        }
        throw new Error("no voter is ready");
    }

    private async hash(pod: FakePod, revision: number): Promise<number> {
        const output = await this.etcdctl(pod, ["endpoint", "hashkv", `--rev=${revision}`, "-w", "json"]);
        const [status] = JSON.parse(output) as { HashKV: { hash: number } }[];
        return status!.HashKV.hash;
    }
}

function parseMember(line: string): Member {
    const [id, state, name, peerUrl, , learner] = line.split(", ");
    return { id: id!, started: state === "started", name: name!, peerUrl: peerUrl!, learner: learner === "true" };
}

/** The Job name and UID that a pod reads from its labels. Each pod belongs to a separate Job. */
const jobOf = (name: string, pod: string) => ({ JOB_NAME: name, JOB_UID: `uid-of-${pod}` });
