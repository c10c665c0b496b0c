/** A temporary etcd on loopback, which starts from a base. */
import { execFile, execFileSync, spawn, type ChildProcess } from "child_process";
import { createHmac, randomBytes } from "crypto";
import { once } from "events";
import * as fs from "fs";
import * as net from "net";
import * as path from "path";
import { setTimeout as sleep } from "timers/promises";
import { promisify } from "util";

import { Connection } from "../../etcd-client/connection";
import { withSnapshot } from "../../etcd-client/snapshot-file";
import type { Backup } from "../catalogue/names";
import { withBase } from "../contents/base";
import { fetchAuthRevision } from "../etcd/logins";
import { errorMessage, MINUTE, Timer } from "../support";
import { Leases } from "./leases";
import { renewAllLeases } from "./renewal";

/**
 * etcd raises every TTL to one and a half election timeouts. `exact` keeps the TTLs. `patient` raises short ones, so that no lease
 * expires while etcd is busy with a large revision, but takes up to ten seconds to start.
 */
export type Mode = "exact" | "patient";
const ELECTION_TIMEOUTS: Record<Mode, number> = { exact: 1000, patient: 10_000 };
export const PATIENT_TTL = 15;

const PEER = "http://127.0.0.1:1";
const DISARM = 2;

const running = new Set<ChildProcess>();
process.on("exit", () => running.forEach((child) => child.kill("SIGKILL")));

/** Turns a base into a data directory, and returns its leases. */
export const restoreBase = (base: Backup, target: string): Promise<Leases> =>
    withBase(base, async (file) => {
        fs.rmSync(`${target}/data`, { recursive: true, force: true });
        const flags = [
            `--data-dir=${target}/data`,
            `--initial-cluster=default=${PEER}`,
            `--initial-advertise-peer-urls=${PEER}`,
        ];
        await promisify(execFile)("etcdutl", ["snapshot", "restore", file, ...flags]).catch((error: unknown) => {
            throw new Error(`cannot restore base ${base.name}: ${errorMessage(error).trim().split("\n").at(-1)!}`);
        });
        return withSnapshot(file, ({ leases }) => new Leases(leases));
    });

/** Runs `work` as root on a temporary etcd, and then stops etcd cleanly, so that it can restart from `directory`. */
export async function withScratch<T>(
    directory: string,
    mode: Mode,
    leases: Leases,
    work: (etcd: Connection) => Promise<T>,
): Promise<T> {
    const key = randomBytes(32).toString("hex");
    const [url, peerUrl] = await Promise.all([findFreeUrl(), findFreeUrl()]);
    const child = launch(directory, url, peerUrl, key, mode);
    const exited = once(child, "exit").finally(() => running.delete(child));
    let etcd: Connection | undefined;
    try {
        etcd = await connectWhenReady(child, url, key, directory);
        void renewAllLeases(etcd, peerUrl, () => Math.max(leases.shortestTtl, mode === "patient" ? PATIENT_TTL : 0));
        // A base may have been taken under alarm NOSPACE.
        for (const alarm of (await etcd.call("Maintenance/Alarm")).alarms) {
            await etcd.call("Maintenance/Alarm", { action: DISARM, ...alarm });
        }
        return await work(etcd);
    } finally {
        etcd?.close();
        child.kill("SIGTERM");
        const timer = setTimeout(() => child.kill("SIGKILL"), MINUTE);
        await exited.finally(() => clearTimeout(timer));
    }
}

const detectEtcd35 = (): boolean => execFileSync("etcd", ["--version"]).includes("Version: 3.5.");

function launch(directory: string, url: string, peerUrl: string, key: string, mode: Mode): ChildProcess {
    fs.writeFileSync(path.join(directory, "key"), key, { mode: 0o600 });
    const experimental = detectEtcd35() ? "experimental-" : "";
    const flags = {
        "data-dir": path.join(directory, "data"),
        "listen-client-urls": url,
        "advertise-client-urls": url,
        "listen-peer-urls": peerUrl,
        "auth-token": `jwt,sign-method=HS256,priv-key=${path.join(directory, "key")}`,
        "election-timeout": ELECTION_TIMEOUTS[mode],
        // One revision is one transaction, however large.
        "max-txn-ops": 100_000_000,
        "max-request-bytes": 1_500_000_000,
        "quota-backend-bytes": -1,
        "unsafe-no-fsync": true,
        // etcd keeps as many Raft entries in memory as these two flags add up to, and an entry may have 1.5 MB.
        "snapshot-count": 100,
        [`${experimental}snapshot-catchup-entries`]: 1,
        // etcd pauses after each compaction batch to serve clients, and the temporary etcd has no others.
        [`${experimental}compaction-batch-limit`]: 10_000,
        "max-snapshots": 1,
        "max-wals": 1,
        // etcd's warnings would put the user's keys into the log.
        "log-level": "error",
    };
    const output = fs.openSync(path.join(directory, "log"), "w");
    const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
    // With more threads, half of a pipeline's requests would overtake another. etcd applies them on one thread anyway.
    const env = { ...process.env, GOMAXPROCS: "1" };
    const child = spawn("etcd", args, { env, stdio: ["ignore", output, output] });
    fs.closeSync(output);
    running.add(child);
    return child;
}

async function connectWhenReady(child: ChildProcess, url: string, key: string, directory: string): Promise<Connection> {
    const timeout = new Timer(10 * MINUTE);
    for (; child.exitCode === null && !child.signalCode && !timeout.isDue; await sleep(50)) {
        const revision = await probeAuthRevision(url, key).catch(() => undefined);
        if (revision !== undefined) {
            return Connection.open(url, () => Promise.resolve(rootToken(key, revision)));
        }
    }
    const lastLine = fs.readFileSync(path.join(directory, "log"), "utf8").trim().split("\n").at(-1)!;
    throw new Error(`the temporary etcd did not start: ${lastLine.slice(0, 300)}`);
}

/** Reads need a token with exactly the current auth revision. AuthStatus, which returns it, accepts a higher one. */
async function probeAuthRevision(url: string, key: string): Promise<number> {
    const etcd = await Connection.open(url, () => Promise.resolve(rootToken(key, 1e15)));
    return fetchAuthRevision(etcd).finally(() => etcd.close());
}

/** Signs a JWT for root with the temporary etcd's own key, so that the replay needs no password. */
function rootToken(key: string, revision: number): string {
    const encoded = (value: object) => Buffer.from(JSON.stringify(value)).toString("base64url");
    const claims = `${encoded({ alg: "HS256", typ: "JWT" })}.${encoded({ username: "root", revision })}`;
    return `${claims}.${createHmac("sha256", key).update(claims).digest("base64url")}`;
}

async function findFreeUrl(): Promise<string> {
    const server = net.createServer().listen(0, "127.0.0.1");
    await once(server, "listening");
    const { port } = server.address() as net.AddressInfo;
    await once(server.close(), "close");
    return `http://127.0.0.1:${port}`;
}
