// Backup fixtures: the backup pod's four steps, run as the kubelet would run them, and a real S3 server.
import assert from "node:assert/strict";
import { execFile, spawn, type ChildProcess } from "child_process";
import { createHash, createHmac, randomBytes } from "crypto";
import * as fs from "fs";
import * as http from "http";
import * as https from "https";
import type { AddressInfo } from "net";
import * as path from "path";
import { promisify } from "util";

import { BACKUP_STEPS, type ListedBackup } from "../../../backup-restore/contract";
import type { Source } from "../../../backup-restore/restore/source";
import type { SavedSnapshot } from "../../../backup-restore/steps/records";
import type { EtcdBackupS3 } from "../../../components";
import { bundle } from "../../../components/etcd-cluster/resources/backup/archiver-bundle";
import { storeEnvironment } from "../../../components/etcd-cluster/resources/backup/store";
import { KEEP } from "../../../components/etcd-cluster/settings/formats/backup";
import type { Plain } from "../../../components/etcd-cluster/util/unresolved";
import { runRestoreStep, type StepInput } from "../archive/step-files";
import type { Cluster } from "./cluster";
import { environment, imageWithProgram } from "./environment";
import { TestCa } from "./tls";
import type { FakePod } from "./pod";
import { waitFor } from "./wait";

export const STEPS = BACKUP_STEPS.map(({ name }) => name);
/** `check` has a pod of its own. */
export type Step = (typeof STEPS)[number] | "check";

/** The variables that the pod template sets for `backup.keep`. */
export const keepVariables = (keep = KEEP): Record<string, string> =>
    Object.fromEntries(Object.entries(keep).map(([period, count]) => [`KEEP_${period.toUpperCase()}`, String(count)]));

export const BUCKET = "backups";

/** Keeps the AWS SDK from looking for the metadata service of a cloud machine. */
const NO_METADATA = { AWS_EC2_METADATA_DISABLED: "true" };

/** Inspects or changes a request before the server receives it. Returning true keeps it from the server. */
type Intercept = (
    request: http.IncomingMessage,
    response: http.ServerResponse,
) => boolean | void | Promise<boolean | void>;

/** The domain of a store with virtual-host addressing. */
const DOMAIN = "s3.example";

type Settings = Parameters<typeof storeEnvironment>[0];

/** The environment that the program gives to containers that use the store, without retries. */
export function backupEnvironment(settings: Settings): Record<string, string> {
    const variables = storeEnvironment(settings) as { name: string; value: string }[];
    return {
        ...Object.fromEntries(variables.map(({ name, value }) => [name, value])),
        ...NO_METADATA,
        STORE_RETRIES: "1",
    };
}

/** versitygw, behind a proxy that lets tests intercept requests. */
export class Store {
    readonly keys = { id: randomBytes(8).toString("hex"), secret: randomBytes(16).toString("hex") };
    intercept: Intercept = () => {};
    /** Additional S3 settings for the backup. */
    settings: Partial<Plain<EtcdBackupS3>> = {};
    /** Additional backup settings. */
    backup: Settings = {};
    /** Changes the headers of the server's response. */
    rewrite: (request: http.IncomingMessage, headers: http.IncomingHttpHeaders) => void = () => {};
    private server: ChildProcess | undefined;
    private port = 0;
    /** The proxy's port, which is kept after the proxy stops. */
    private entrance = 0;

    /** Starts a store with an empty bucket, in a temporary directory of its own. */
    static async start(folder: string): Promise<Store> {
        return new Store(folder, http.createServer()).started();
    }

    /** Starts a store that serves TLS under its own DNS names. */
    static async startWithTls(folder: string, ca: TestCa): Promise<Store> {
        const hosts = [DOMAIN, `${BUCKET}.${DOMAIN}`];
        hosts.forEach((host) => environment().dns.publish(host, "127.0.0.1"));
        const files = await ca.sign({ commonName: DOMAIN, dnsNames: hosts, ipAddresses: [] });
        const proxy = https.createServer({ cert: files["tls.crt"], key: files["tls.key"] });
        return new Store(folder, proxy, DOMAIN).started();
    }

    private constructor(
        private readonly folder: string,
        private readonly proxy: http.Server,
        private readonly domain?: string,
    ) {
        proxy.on("request", (request, response) => void this.pass(request, response));
    }

    private async started(): Promise<this> {
        await this.serve();
        await new Promise<void>((resolve) => this.proxy.listen(0, "127.0.0.1", resolve));
        this.entrance = (this.proxy.address() as AddressInfo).port;
        environment().leaks.forbid(this.keys.secret);
        return this;
    }

    get endpoint(): string {
        return `${this.domain ? `https://${this.domain}` : "http://127.0.0.1"}:${this.entrance}`;
    }

    /** The environment that the program gives to containers that use this store. */
    get env(): Record<string, string> {
        const where = { bucket: BUCKET, secret: "keys", endpoint: this.endpoint, prefix: "some/where" };
        return backupEnvironment({ s3: { ...where, ...this.settings }, ...this.backup });
    }

    /** The content of its Secret. */
    get secrets(): Record<string, string> {
        return { "store/access-key-id": this.keys.id, "store/secret-access-key": this.keys.secret };
    }

    /** The path of an object on the store's disk. */
    file(...parts: string[]): string {
        return path.join(this.folder, "data", BUCKET, "some/where", ...parts);
    }

    /** The full names of all objects. */
    objects(): string[] {
        const root = path.join(this.folder, "data", BUCKET);
        const all = fs.readdirSync(root, { recursive: true, encoding: "utf8" });
        return all.filter((name) => fs.statSync(path.join(root, name)).isFile()).sort();
    }

    /** Writes an object as another client of the same account would. */
    async put(name: string, content: string | Buffer): Promise<void> {
        await this.putAll({ [name]: content });
    }

    /** Writes several objects, keyed by name. */
    async putAll(contents: Record<string, string | Buffer>): Promise<void> {
        const env = {
            PATH: process.env.PATH,
            ...NO_METADATA,
            RCLONE_CONFIG_STORE_TYPE: "s3",
            RCLONE_CONFIG_STORE_PROVIDER: "Other",
            RCLONE_CONFIG_STORE_ENDPOINT: `http://127.0.0.1:${this.port}`,
            RCLONE_CONFIG_STORE_ACCESS_KEY_ID: this.keys.id,
            RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY: this.keys.secret,
        };
        const folder = path.join(this.folder, "contents");
        for (const [name, content] of Object.entries(contents)) {
            fs.mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
            fs.writeFileSync(path.join(folder, name), content);
        }
        const where = `store:${BUCKET}/some/where`;
        const argv = ["--config", "", "copy", "--ignore-times", "--s3-no-check-bucket", folder, where];
        await promisify(execFile)("rclone", argv, { env, timeout: 60_000 });
        fs.rmSync(folder, { recursive: true });
    }

    /** Sends a request to the S3 API as the account's owner, and returns the response's body. */
    async request(method: string, target: string, body = "", headers: Record<string, string> = {}): Promise<string> {
        const url = new URL(target, `http://127.0.0.1:${this.port}`);
        const response = await fetch(url, {
            method,
            headers: signed(this.keys, method, url, body, headers),
            ...(body && { body }),
        });
        const answer = await response.text();
        assert.ok(response.ok, `${method} ${target}: ${answer}`);
        return answer;
    }

    /** Creates a user who may only perform these actions, on the bucket or below the prefix. */
    async userWith(actions: string[]): Promise<Access> {
        const [id, secret] = [randomBytes(8).toString("hex"), randomBytes(16).toString("hex")];
        environment().leaks.forbid(secret);
        const account = `<Account><Access>${id}</Access><Secret>${secret}</Secret><Role>user</Role></Account>`;
        await this.request("PATCH", "/create-user", account);
        const Statement = actions.map((Action) => ({
            Effect: "Allow",
            Principal: { AWS: id },
            Action,
            Resource: `arn:aws:s3:::${BUCKET}${Action === "s3:ListBucket" ? "" : "/some/where/*"}`,
        }));
        await this.request("PUT", `/${BUCKET}?policy=`, JSON.stringify({ Version: "2012-10-17", Statement }));
        return { env: this.env, secrets: { "store/access-key-id": id, "store/secret-access-key": secret } };
    }

    /** Answers the matching requests with this S3 error. */
    refuse(status: number, code: string, matches: (request: http.IncomingMessage) => boolean): void {
        this.intercept = (request, response) => {
            if (!matches(request)) {
                return false;
            }
            const body = `<Error><Code>${code}</Code><Message>${code}</Message></Error>`;
            request.resume().once("end", () => response.writeHead(status).end(body));
            return true;
        };
    }

    /** Refuses overwrites from now on, and loses the response to the matching uploads. */
    loseResponses(matches: (url: string) => boolean): void {
        const exists = (url: string) => fs.existsSync(path.join(this.folder, "data", url));
        this.refuse(403, "AccessDenied", ({ method, url }) => method === "PUT" && exists(url!));
        this.rewrite = ({ method, url, socket }) => void (method === "PUT" && matches(url!) && socket.destroy());
    }

    /** Stops the server, so that connections are refused. */
    async stop(): Promise<void> {
        this.server?.kill("SIGKILL");
        this.server = undefined;
        this.proxy.closeAllConnections();
        await new Promise((resolve) => this.proxy.close(resolve));
    }

    private async serve(): Promise<void> {
        const data = path.join(this.folder, "data");
        const sidecar = path.join(this.folder, "sidecar");
        const versions = path.join(this.folder, "versions");
        const users = path.join(this.folder, "users");
        for (const folder of [path.join(data, BUCKET), sidecar, versions, users]) {
            fs.mkdirSync(folder, { recursive: true });
        }
        this.port = await freePort();
        const log = fs.openSync(path.join(this.folder, "log"), "a");
        const env = { PATH: process.env.PATH, ROOT_ACCESS_KEY: this.keys.id, ROOT_SECRET_KEY: this.keys.secret };
        const hosted = this.domain ? ["--virtual-domain", this.domain] : [];
        const backend = ["posix", "--sidecar", sidecar, "--versioning-dir", versions, data];
        const argv = ["--port", `127.0.0.1:${this.port}`, "--quiet", "--iam-dir", users, ...hosted, ...backend];
        this.server = spawn("versitygw", argv, { env, stdio: ["ignore", log, log] });
        fs.closeSync(log);
        await waitFor("the S3 server", () => fetch(`http://127.0.0.1:${this.port}/`), {
            report: () => fs.readFileSync(path.join(this.folder, "log"), "utf8"),
        });
    }

    private async pass(request: http.IncomingMessage, response: http.ServerResponse): Promise<void> {
        if (await this.intercept(request, response)) {
            return;
        }
        const { method, url: target, headers } = request;
        const options = { host: "127.0.0.1", port: this.port, method, path: target, headers };
        const onward = http.request(options, (answer) => {
            this.rewrite(request, answer.headers);
            response.writeHead(answer.statusCode!, answer.headers);
            answer.pipe(response);
        });
        onward.on("error", () => response.destroy());
        request.on("error", () => onward.destroy());
        request.pipe(onward);
    }
}

/** The headers of a request with AWS Signature Version 4. The URL's parameters must be in alphabetical order. */
function signed(keys: Store["keys"], method: string, url: URL, body: string, more: Record<string, string>) {
    const sha256 = (content: string) => createHash("sha256").update(content).digest("hex");
    const time = new Date().toISOString().replaceAll(/[-:]|\.\d+/g, "");
    const headers = {
        ...more,
        "content-md5": createHash("md5").update(body).digest("base64"),
        "x-amz-content-sha256": sha256(body),
        "x-amz-date": time,
    };
    const all = Object.entries({ ...headers, host: url.host }).sort();
    const names = all.map(([name]) => name).join(";");
    const lines = all.map(([name, value]) => `${name}:${value}`);
    const request = [method, url.pathname, url.search.slice(1), ...lines, "", names, sha256(body)].join("\n");
    const scope = [time.slice(0, 8), "us-east-1", "s3", "aws4_request"];
    const signature = [...scope, ["AWS4-HMAC-SHA256", time, scope.join("/"), sha256(request)].join("\n")]
        .reduce((key, part) => createHmac("sha256", key).update(part).digest(), Buffer.from(`AWS4${keys.secret}`))
        .toString("hex");
    const authorization = `AWS4-HMAC-SHA256 Credential=${keys.id}/${scope.join("/")}, SignedHeaders=${names}, Signature=${signature}`;
    return { ...headers, authorization };
}

async function freePort(): Promise<number> {
    const server = http.createServer();
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const { port } = server.address() as AddressInfo;
    await new Promise((resolve) => server.close(resolve));
    return port;
}

/** The result of fetching a backup from a store. */
export interface Fetched {
    file: string | undefined;
    verdict: string;
    source?: Source;
    /** The restore's pod, in which the data can be prepared next. */
    restore: Backup;
}

/** What a pod needs to use a store. */
export interface Access {
    env: Record<string, string>;
    secrets: Record<string, string>;
}

/** One backup, run as the Job would run it. */
export class Backup {
    private constructor(
        private readonly cluster: Cluster,
        readonly pod: FakePod,
    ) {}

    /** Prepares a backup to the store or, without one, to a volume in the cluster's directory. */
    static async make(cluster: Cluster, store?: Access, env: Record<string, string> = {}): Promise<Backup> {
        if (!store) {
            fs.mkdirSync(path.join(cluster.folder, "backup"), { recursive: true });
        }
        const where = store?.env ?? { DESTINATION: "/backup", STORE_RETRIES: "1" };
        const pod = await cluster.addBackup({ ...keepVariables(), ...where, ...env }, store?.secrets ?? {});
        pod.spec.image = imageWithProgram(bundle()["archiver/main.js"]!);
        return new Backup(cluster, pod);
    }

    /** Runs one container to completion and returns its exit code. */
    async run(step: Step): Promise<number | null> {
        await this.begin(step);
        await this.ended(step);
        return this.pod.exit!.code;
    }

    /** Starts one container. */
    async begin(step: Step): Promise<void> {
        this.pod.spec.script = `backup/${step}.sh`;
        fs.rmSync(this.pod.path("work/verdict"), { force: true });
        await this.pod.create();
    }

    ended(step: Step): Promise<boolean> {
        return waitFor(`backup-${step}`, () => !this.pod.running, { limit: 150, report: () => this.cluster.report() });
    }

    /** Runs the containers in order. Returns the first step that fails, or undefined. */
    async all(steps: readonly Step[] = STEPS): Promise<Step | undefined> {
        for (const step of steps) {
            if ((await this.run(step)) !== 0) {
                return step;
            }
        }
        return undefined;
    }

    /** Runs all steps, and fails with the termination message if one of them fails. */
    static async take(cluster: Cluster, store: Access, env: Record<string, string> = {}): Promise<Backup> {
        const backup = await Backup.make(cluster, store, env);
        assert.equal(await backup.all(), undefined, `${backup.verdict}\n${backup.pod.said}`);
        return backup;
    }

    /** Runs the check of the store, with its own retries. Returns its termination message, which is empty on success. */
    static async check(cluster: Cluster, store: Access, env: Record<string, string> = {}): Promise<string> {
        const check = await Backup.make(cluster, store, { RESULTS_NAME: "", ...env });
        const code = await check.run("check");
        assert.equal(code, check.verdict ? 1 : 0, check.pod.said);
        return check.verdict;
    }

    /** Its termination message. */
    get verdict(): string {
        return this.pod.file("work/verdict");
    }

    /** Fetches a source as the restore Job does. The result's `file` is undefined if that failed. */
    static async fetch(
        cluster: Cluster,
        store: Access | undefined,
        wanted: string,
        clusterId = "none",
        env: Record<string, string> = {},
    ): Promise<Fetched> {
        const restore = await Backup.make(cluster, store, env);
        const input = { step: "fetch", argument: `backup:${wanted}`, situation: { clusterId } } as const;
        const { result: source, failure } = await restore.runRestoreStep<Source>(input);
        return { file: source && restore.pod.path("work/snapshot.db"), verdict: failure ?? "", source, restore };
    }

    private runRestoreStep<T>(input: StepInput) {
        const run = () => this.runProgram("restore-step.sh").then(() => this.pod.said);
        return runRestoreStep<T>(this.pod.path("work"), input, run);
    }

    /** Runs the query behind `backup list`. */
    static async list(cluster: Cluster, store?: Access): Promise<ListedBackup[]> {
        const listing = await Backup.make(cluster, store, { PROGRAM_ARGS: "backups all none" });
        assert.equal(await listing.runProgram(), 0, listing.pod.said);
        return (listing.pod.log.match(/^\{.*/gm) ?? []).map((line) => JSON.parse(line) as ListedBackup);
    }

    private async runProgram(script = "program.sh"): Promise<number | null> {
        this.pod.spec.script = script;
        await this.pod.create();
        await waitFor("the archiver's program", () => !this.pod.running, { limit: 150, report: () => this.pod.said });
        return this.pod.exit!.code;
    }

    /** Prepares the fetched backup, and sends the result to the member as the restore Job does. */
    async prepareAndPlace(request: string, hadHighRevisions = false): Promise<void> {
        this.pod.spec.env.QUOTA_BYTES = String(2 ** 31);
        const { failure } = await this.runRestoreStep({ step: "prepare", request, situation: { hadHighRevisions } });
        assert.equal(failure, undefined);
        const archive = this.pod.path("work/member.tar");
        await promisify(execFile)("tar", ["-cf", archive, "-C", this.pod.path("work/prepared/data"), "."]);
        const [ordinal, , name] = request.split(" ");
        for (const [args, input] of [[["unpack", "0"], archive], [["accept", name!]]] as const) {
            const command = ["/toolbox/sh", "/scripts/member/receive.sh", ...args, "copy"];
            const { code, output } = await this.cluster.pod(Number(ordinal)).exec(command, 60, input);
            assert.equal(code, 0, output);
        }
    }

    /** A value that the scripts of an earlier format have recorded. */
    fact(key: string): string {
        const lines = this.pod.file("work/facts").split("\n");
        return lines
            .reverse()
            .find((line) => line.startsWith(`${key} `))!
            .slice(key.length + 1);
    }

    /** The record of the first step. */
    get saved(): SavedSnapshot {
        return JSON.parse(this.pod.file("work/save.json")) as SavedSnapshot;
    }

    /** The backup's name in the store, without an extension. */
    get name(): string {
        return this.saved.name;
    }

    /** The backup's directory, relative to the bucket prefix or the volume. */
    get folder(): string {
        return path.join(this.cluster.set, this.saved.clusterId);
    }
}
