/** A gRPC connection to a member as root, through `kubectl port-forward`. It needs no other pod, and no space in the member's. */
import { Connection } from "../../etcd-client/connection";
import { Refusal } from "../terminal/errors";
import type { Cluster } from "./cluster";
import { membersToUse } from "./evidence";
import { Forward } from "./forward";
import { succeeding } from "./kubectl";
import { leaderLast, type View } from "./view";

export interface Access {
    cluster: Cluster;
    pod: string;
    port: number;
    password?: string;
    /** During a rotation, the Secret changes before etcd does. */
    previousPassword?: string;
    tls?: { cert?: string; key?: string };
}

/** Runs `work` with a connection to a member that has a quorum. That is a follower if one serves, to spare the leader. */
export const withMember = async <T>(view: View, work: (etcd: Connection) => Promise<T>): Promise<T> =>
    withEtcd(await readOwnAccess(view), work);

export async function readOwnAccess(view: View): Promise<Access> {
    const { cluster } = view;
    const pod = leaderLast({ members: membersToUse(view) })[0]?.name;
    if (pod === undefined) {
        throw new Refusal(`no member of ${cluster.name} confirms a quorum.`, cluster.command("doctor"));
    }
    const login = await succeeding(cluster.call(pod, ["credentials", "local-login"]), `read the login in ${pod}`);
    const [port, password] = login.split("\n");
    return { cluster, pod, port: Number(port), password };
}

/** Skips the certificate check: the API server has identified the pod, and its certificate need not name localhost. */
export const tlsOptions = ({ tls }: Access): (Access["tls"] & { rejectUnauthorized: false }) | undefined =>
    tls && { ...tls, rejectUnauthorized: false };

export async function withEtcd<T>(access: Access, work: (etcd: Connection) => Promise<T>): Promise<T> {
    const { cluster, pod, port, tls } = access;
    const forward = new Forward(cluster, async () => pod, port);
    let etcd: Connection | undefined;
    try {
        const url = `${tls ? "https" : "http"}://127.0.0.1:${await forward.start(pod)}`;
        const open = () => Connection.open(url, (connection) => logIn(connection, access), tlsOptions(access));
        // The first handshake through a tunnel can be slow.
        etcd = await open().catch(open);
        return await work(etcd);
    } finally {
        forward.stop();
        etcd?.close();
    }
}

async function logIn(etcd: Connection, { password, previousPassword }: Partial<Access>): Promise<string> {
    try {
        return password ? (await etcd.call("Auth/Authenticate", { name: "root", password })).token : "";
    } catch (error) {
        if ((error as Error).message.includes("authentication is not enabled")) {
            return "";
        }
        if (previousPassword && (error as Error).message.includes("authentication failed")) {
            return logIn(etcd, { password: previousPassword });
        }
        throw error;
    }
}
