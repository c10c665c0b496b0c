/** Connects to the live members as root. The password and certificates are read each time, because they are rotated in place. */
import * as fs from "fs";

import { Connection } from "../../etcd-client/connection";
import { errorMessage, Failure, variable } from "../support";

export function connectTo(url: string): Promise<Connection> {
    const file = (name: string) => fs.readFileSync(variable(`ETCDCTL_${name}`));
    const tls = url.startsWith("https:") ? { ca: file("CACERT"), cert: file("CERT"), key: file("KEY") } : {};
    return Connection.open(url, logIn, tls);
}

/** As in the scripts, trailing line breaks are not part of the password. */
export const readRootPassword = (): string => fs.readFileSync(variable("PASSWORD_FILE"), "utf8").replace(/\n+$/, "");

/** It does not rely on the setting `auth`, because a backup before a change runs with the new settings and the old members. */
async function logIn(connection: Connection): Promise<string> {
    const password = readRootPassword();
    try {
        return (await connection.call("Auth/Authenticate", { name: "root", password })).token;
    } catch (error) {
        if (errorMessage(error).includes("authentication failed")) {
            const secret = `Secret ${variable("SET_NAME")}-root-password, or the one that rootPasswordSecret names`;
            throw new Failure("login", `etcd rejects the root password in ${secret} (${errorMessage(error)})`);
        }
        if (errorMessage(error).includes("authentication is not enabled")) {
            return "";
        }
        throw error;
    }
}

let next = 0;

/** Connects to a member that has a quorum. Each call starts with the member after the last one used. */
export async function connect(): Promise<Connection> {
    const urls = possibleUrls();
    let failure = "no member's name resolves";
    for (let tries = 0; tries < urls.length; tries++) {
        const url = urls[next++ % urls.length]!;
        let connection: Connection | undefined;
        try {
            connection = await connectTo(url);
            await connection.position();
            return connection;
        } catch (error) {
            connection?.close();
            if (error instanceof Failure) {
                throw error;
            }
            if (!/ENOTFOUND/.test(errorMessage(error))) {
                failure = `${url}: ${errorMessage(error)}`;
            }
        }
    }
    throw new Error(`no member serves: ${failure}`);
}

/** The URL of every possible ordinal, because the pod template does not hold the number of members. */
function possibleUrls(): string[] {
    const domain = `${variable("SERVICE_NAME")}.${variable("POD_NAMESPACE")}.svc.${variable("CLUSTER_DOMAIN")}`;
    return [...Array(Number(variable("MAX_REPLICAS"))).keys()].map(
        (ordinal) => `${variable("SCHEME")}://${variable("SET_NAME")}-${ordinal}.${domain}:${variable("CLIENT_PORT")}`,
    );
}

export async function withMember<T>(work: (etcd: Connection) => Promise<T>, url?: string): Promise<T> {
    const etcd = await (url === undefined ? connect() : connectTo(url));
    return work(etcd).finally(() => etcd.close());
}

/** The first client URL of each voter that has started, in the order of their names. */
export async function fetchVoterUrls(etcd: Connection): Promise<string[]> {
    const { members } = await etcd.call("Cluster/MemberList");
    const voters = members.filter(({ isLearner }) => !isLearner).sort((a, b) => a.name.localeCompare(b.name));
    return voters.flatMap(({ clientUrls }) => clientUrls[0] ?? []);
}
