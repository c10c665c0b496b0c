/** Talks to a member through `kubectl port-forward`. etcdctl cannot raise an alarm, and would need space in the pod for a snapshot. */
import * as fs from "fs";
import * as http from "http";
import * as https from "https";
import { text } from "stream/consumers";
import { pipeline } from "stream/promises";

import { Connection } from "../../../../etcd-client/connection";
import { checkSnapshot, type Snapshot } from "../../../backups/snapshot-file";
import type { Cluster } from "../../../cluster/cluster";
import { Forward } from "../../../cluster/forward";
import { succeeding } from "../../../cluster/kubectl";
import type { View } from "../../../cluster/view";
import { newSnapshotName } from "../../../support/local-file";
import { Refusal } from "../../../terminal/errors";

export interface Access {
    cluster: Cluster;
    pod: string;
    port: number;
    password?: string;
    tls?: { cert?: string; key?: string };
}

const STALL_MS = 60_000;

/** Skips the certificate check: the API server has identified the pod, and its certificate need not name localhost. */
const tlsOptions = ({ tls }: Access) => tls && { ...tls, rejectUnauthorized: false };

export async function readOwnAccess({ cluster, members }: View): Promise<Access> {
    const pod = members.find(({ report }) => report?.hasQuorum)?.name;
    if (pod === undefined) {
        throw new Refusal("no new member confirms a quorum.", cluster.command("doctor"));
    }
    const login = await succeeding(cluster.call(pod, ["credentials", "local-login"]), `read the login in ${pod}`);
    const [port, password] = login.split("\n");
    return { cluster, pod, port: Number(port), password };
}

export async function withEtcd<T>(access: Access, work: (etcd: Connection) => Promise<T>): Promise<T> {
    const { cluster, pod, port, password, tls } = access;
    const forward = new Forward(cluster, async () => pod, port);
    let etcd: Connection | undefined;
    try {
        const url = `${tls ? "https" : "http"}://127.0.0.1:${await forward.start(pod)}`;
        const open = () => Connection.open(url, (connection) => logIn(connection, password), tlsOptions(access));
        // The first handshake through a tunnel can be slow.
        etcd = await open().catch(open);
        return await work(etcd);
    } finally {
        forward.stop();
        etcd?.close();
    }
}

async function logIn(etcd: Connection, password?: string): Promise<string> {
    try {
        return password ? (await etcd.call("Auth/Authenticate", { name: "root", password })).token : "";
    } catch (error) {
        if ((error as Error).message.includes("authentication is not enabled")) {
            return "";
        }
        throw error;
    }
}

export function fetchMetrics(access: Access, { url }: Connection): Promise<string> {
    const options = { ...tlsOptions(access), signal: AbortSignal.timeout(STALL_MS) };
    return new Promise((resolve, reject) => {
        (access.tls ? https : http)
            .get(`${url}/metrics`, options, (answer) => resolve(text(answer)))
            .on("error", reject);
    });
}

/** Saves a snapshot. The file gets its name only once its hash has been checked. */
export async function downloadSnapshot(etcd: Connection, file: string): Promise<Snapshot> {
    // After this read, the member has every acknowledged write.
    await etcd.position();
    const stream = etcd.stream("Maintenance/Snapshot");
    const timer = setTimeout(() => stream.abort(new Error("the snapshot has stalled")), STALL_MS);
    const part = `${file}.part`;
    async function* blobs(): AsyncGenerator<Buffer> {
        for await (const { blob } of stream) {
            timer.refresh();
            yield blob;
        }
    }
    try {
        stream.send({});
        stream.end();
        await pipeline(blobs, fs.createWriteStream(part, { mode: 0o600, flush: true }));
        const snapshot = await checkSnapshot(part);
        fs.renameSync(part, file);
        return snapshot;
    } finally {
        clearTimeout(timer);
        fs.rmSync(part, { force: true });
    }
}

/** Saves the new members' data in the working directory, and returns the file's name. */
export async function saveOwnSnapshot(view: View): Promise<string> {
    const file = newSnapshotName(view.cluster.name);
    await withEtcd(await readOwnAccess(view), (etcd) => downloadSnapshot(etcd, file));
    return file;
}
