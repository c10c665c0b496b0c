// Runs a PostgreSQL primary and a replica under Patroni on loopback, with the files in examples/patroni/.
import { type ChildProcess, spawn } from "child_process";
import { randomUUID } from "crypto";
import { once } from "events";
import * as fs from "fs";
import * as net from "net";
import * as os from "os";
import * as path from "path";
import { createInterface } from "readline";

import { CHECKOUT } from "../../../tools/support/paths";
import { must } from "../../../tools/support/run";
import { signalGroup } from "../../../tools/support/signal";
import { patroniEnvironment } from "../../../tools/toolchain/patroni";
import { waitFor } from "../shell/wait";

const START = path.join(CHECKOUT, "examples/patroni/start.sh");
/**
 * PostgreSQL refuses to run as root. In this user namespace the caller appears as `nobody` and still owns its files, so
 * the cache stays readable. initdb needs a user ID that is in /etc/passwd.
 */
const AS_NOBODY = ["unshare", "--map-user=65534", "--map-group=65534"];
const DEMOTION = /demot(ed|ing) (self|myself|primary)/i;
/** Patroni gave up on etcd for one cycle. Requests that succeed on another member or after a login do not match. */
const DCS_FAILURE = /Error communicating with DCS|DCS is not accessible|failed to update leader lock/;

/** Two states are equal if no failover, restart, demotion or DCS failure happened between them. */
export interface PatroniState {
    /** The node that holds the leader key and runs as primary. */
    leader: string | undefined;
    timeline: number | undefined;
    postmasterStartTime: string | undefined;
    /** Log lines of both nodes since they started. */
    demotions: string[];
    dcsFailures: string[];
}

interface Status {
    timeline?: number;
    postmaster_start_time?: string;
}

export class Patroni {
    private readonly directory = fs.mkdtempSync(path.join(os.tmpdir(), "patroni-"));
    private readonly password = randomUUID();
    private readonly nodes: PatroniNode[] = [];
    private readonly killAtExit = (): void => this.nodes.forEach((node) => node.kill());
    private writes = 0;

    /** `secret` is the directory with the files of the client's Secret. */
    constructor(private readonly secret: string) {}

    /** The end of each node's log, for a failure message. */
    get report(): string {
        return this.nodes.map((node) => [`${node.name}:`, ...node.lines.slice(-25)].join("\n  ")).join("\n");
    }

    /** Starts `pg-0` as the primary and then `pg-1` as its replica, and waits until a write replicates. Call it once. */
    async started(): Promise<void> {
        const env = {
            ...process.env,
            ...(await patroniEnvironment()),
            ETCD_SECRET: this.secret,
            PATRONI_SUPERUSER_PASSWORD: this.password,
            PATRONI_REPLICATION_PASSWORD: this.password,
            // The caller's locale may not be installed.
            LC_ALL: "C",
        };
        process.once("exit", this.killAtExit);
        for (const [name, role] of Object.entries({ "pg-0": "primary", "pg-1": "replica" })) {
            const node = new PatroniNode(name, this.directory, await freePorts(), env);
            this.nodes.push(node);
            const hasStarted = async () => node.hasExited || (await node.status(role));
            await waitFor(`${name} to run as ${role}`, hasStarted, { interval: 1000, report: () => this.report });
            if (node.hasExited) {
                throw new Error(`Patroni exited at once. ${this.report}`);
            }
        }
        await this.nodes[0]!.sql("CREATE TABLE writes (number integer)");
        await this.write();
    }

    async state(): Promise<PatroniState> {
        const leader = await this.leader();
        const logged = (pattern: RegExp) =>
            this.nodes.flatMap(({ name, lines }) =>
                lines.filter((line) => pattern.test(line)).map((line) => `${name}: ${line}`),
            );
        return {
            leader: leader?.node.name,
            timeline: leader?.status.timeline,
            postmasterStartTime: leader?.status.postmaster_start_time,
            demotions: logged(DEMOTION),
            dcsFailures: logged(DCS_FAILURE),
        };
    }

    /** Inserts a row on the leader, without a retry, and waits until the replica has it. */
    async write(): Promise<void> {
        const leader = (await this.leader())?.node;
        if (!leader) {
            throw new Error(`Patroni has no leader. ${this.report}`);
        }
        const number = ++this.writes;
        await leader.sql(`INSERT INTO writes VALUES (${number})`);
        const replica = this.nodes.find((node) => node !== leader)!;
        const hasRow = () => replica.sql(`SELECT number FROM writes WHERE number = ${number}`);
        await waitFor(`row ${number} on ${replica.name}`, hasRow, { limit: 60, report: () => this.report });
    }

    /** Ends Patroni and PostgreSQL, and deletes their data. The keys stay in etcd. */
    async stop(): Promise<void> {
        process.removeListener("exit", this.killAtExit);
        await Promise.all(this.nodes.map((node) => node.stop()));
        fs.rmSync(this.directory, { recursive: true, force: true, maxRetries: 5 });
    }

    private async leader(): Promise<{ node: PatroniNode; status: Status } | undefined> {
        for (const node of this.nodes) {
            const status = await node.status("primary");
            if (status) {
                return { node, status };
            }
        }
        return undefined;
    }
}

interface Ports {
    api: number;
    postgresql: number;
}

class PatroniNode {
    readonly lines: string[] = [];
    hasExited = false;
    private readonly child: ChildProcess;
    private readonly pidFile: string;

    constructor(
        readonly name: string,
        directory: string,
        private readonly ports: Ports,
        private readonly env: NodeJS.ProcessEnv,
    ) {
        const data = path.join(directory, name);
        this.pidFile = path.join(data, "postmaster.pid");
        const settings = {
            PATRONI_NAME: name,
            PATRONI_RESTAPI_LISTEN: `127.0.0.1:${ports.api}`,
            PATRONI_RESTAPI_CONNECT_ADDRESS: `127.0.0.1:${ports.api}`,
            PATRONI_POSTGRESQL_LISTEN: `127.0.0.1:${ports.postgresql}`,
            PATRONI_POSTGRESQL_CONNECT_ADDRESS: `127.0.0.1:${ports.postgresql}`,
            PATRONI_POSTGRESQL_DATA_DIR: data,
            PATRONI_POSTGRESQL_PGPASS: `${data}.pgpass`,
        };
        const [program, ...args] = [...AS_NOBODY, "sh", START];
        this.child = spawn(program!, args, {
            cwd: directory,
            env: { ...env, ...settings },
            stdio: ["ignore", "pipe", "pipe"],
            detached: true,
        });
        this.child.once("exit", () => (this.hasExited = true));
        for (const output of [this.child.stdout!, this.child.stderr!]) {
            createInterface(output).on("line", (line) => this.lines.push(line.slice(0, 300)));
        }
    }

    /** Returns undefined unless Patroni's health check for that role passes. */
    async status(role: string): Promise<Status | undefined> {
        const url = `http://127.0.0.1:${this.ports.api}/${role}`;
        const response = await fetch(url, { signal: AbortSignal.timeout(30_000) }).catch(() => undefined);
        const status = (await response?.json()) as Status | undefined;
        return response?.ok ? status : undefined;
    }

    async sql(statement: string): Promise<string> {
        const server = `host=127.0.0.1 port=${this.ports.postgresql} user=postgres`;
        const env = { ...this.env, PGPASSWORD: this.env.PATRONI_SUPERUSER_PASSWORD };
        const argv = ["psql", "--no-psqlrc", "--tuples-only", "--command", statement, server];
        return (await must(argv, { env, timeout: 60_000 })).trim();
    }

    /** Patroni's own shutdown waits for etcd, which may be gone. PostgreSQL runs in a separate process group. */
    kill(): void {
        if (!this.hasExited) {
            signalGroup(this.child.pid, "SIGKILL");
        }
        try {
            const pid = parseInt(fs.readFileSync(this.pidFile, "utf8"));
            // initdb writes a negative number. SIGQUIT makes PostgreSQL end its children and free its shared memory.
            if (pid > 0) {
                process.kill(pid, "SIGQUIT");
            }
        } catch {
            // PostgreSQL is not running.
        }
    }

    async stop(): Promise<void> {
        // Every process of the node inherited this pipe, so it closes when the last one has ended.
        const hasEnded = () => {
            this.kill();
            return this.child.stderr!.closed;
        };
        await waitFor(`${this.name} to stop`, hasEnded, { limit: 60, interval: 500 });
    }
}

async function freePorts(): Promise<Ports> {
    const servers = [0, 1].map(() => net.createServer().listen(0, "127.0.0.1"));
    await Promise.all(servers.map((server) => once(server, "listening")));
    const [api, postgresql] = servers.map((server) => (server.address() as net.AddressInfo).port);
    await Promise.all(servers.map((server) => once(server.close(), "close")));
    return { api: api!, postgresql: postgresql! };
}
