/** What a restore asks of the real cluster: its size and its users before, and whether the logins work afterwards. */
import * as fs from "fs";
import { setTimeout as sleep } from "timers/promises";

import type { Connection } from "../../etcd-client/connection";
import { NUL } from "../../etcd-client/messages";
import { receiveSnapshot, SNAPSHOT_WRITING } from "../../etcd-client/snapshot-stream";
import type { PreparedRestore } from "../contract";
import { fetchAuthRevision } from "../etcd/logins";
import { withMember } from "../etcd/members";
import { errorMessage, Failure, MINUTE, SECOND, Timer } from "../support";
import { report } from "./progress";
import { snapshotPath } from "./source";
import { readAccounts, readClients, type Accounts } from "./users";

/** A member may be starting, or electing a leader after another has joined. */
const retryLimit = (): number => Number(process.env.LIVE_SECONDS ?? 180) * SECOND;

export const isAuthDesired = (): boolean => process.env.AUTH !== "off";

/** Repeats `work` until it succeeds, unless etcd rejects a password. */
async function retrying<T>(url: string, work: (etcd: Connection) => Promise<T>): Promise<T> {
    for (const timeout = new Timer(retryLimit()); ; await sleep(SECOND / 2)) {
        try {
            return await withMember(work, url);
        } catch (error) {
            if (timeout.isDue || errorMessage(error).includes("authentication failed")) {
                throw error;
            }
        }
    }
}

export interface ServingCluster {
    size: NonNullable<PreparedRestore["current"]>;
    authRevision?: number;
    /** These have only their names. */
    accounts: Accounts;
}

export async function countKeys(etcd: Connection): Promise<number> {
    return Number((await etcd.call("KV/Range", { key: NUL, rangeEnd: NUL, countOnly: true }, MINUTE)).count);
}

/** etcd 3.4 reports none. */
async function findAuthRevision(etcd: Connection): Promise<number | undefined> {
    const { version } = await etcd.call("Maintenance/Status");
    return version.startsWith("3.4.") ? undefined : fetchAuthRevision(etcd);
}

export function fetchServingCluster(url: string): Promise<ServingCluster> {
    report("reading the users of the cluster");
    return retrying(url, async (etcd) => {
        const keys = await countKeys(etcd);
        const { header, dbSize } = await etcd.call("Maintenance/Status");
        // It is read before the names, so that any later change shows as a higher one.
        const authRevision = await findAuthRevision(etcd);
        const accounts: Accounts = {
            users: new Map((await etcd.call("Auth/UserList")).names.map((name) => [name, { roles: [] }])),
            roles: new Map((await etcd.call("Auth/RoleList")).names.map((name) => [name, []])),
        };
        return { size: { keys, bytes: Number(dbSize), revision: Number(header.revision) }, authRevision, accounts };
    }).catch((error: unknown) => {
        const problem = `cannot read the users of the cluster at ${url}: ${errorMessage(error)}`;
        throw new Failure("login", `${problem}. Run etcd-cluster doctor`);
    });
}

/** The snapshot takes the place of the source's, which must be deleted by now. */
export function fetchAccounts(url: string): Promise<Accounts> {
    report("taking a snapshot of the cluster, for its users' passwords");
    return retrying(url, async (etcd) => {
        await receiveSnapshot(etcd, fs.createWriteStream(snapshotPath(), SNAPSHOT_WRITING));
        return readAccounts(snapshotPath()).finally(() => fs.rmSync(snapshotPath()));
    }).catch((error: unknown) => {
        const problem = `cannot keep the users of the cluster at ${url}: ${errorMessage(error)}`;
        throw new Failure(
            "login",
            `${problem}. Try again, or take the source's users with etcd-cluster restore --users`,
        );
    });
}

/** Throws unless auth is as the stack desires, and root and each client with a password can log in. Returns the auth revision. */
export function checkLogins(url: string): Promise<number | undefined> {
    report("checking the logins");
    return retrying(url, async (etcd) => {
        // The connection has logged in as root, and etcd issues a token only while auth is on.
        const isOn = etcd.token !== "";
        if (isOn !== isAuthDesired()) {
            throw new Error(isOn ? "auth is on, and should be off" : "auth is off, and should be on");
        }
        for (const [name, { password }] of isOn ? readClients().users : []) {
            if (password !== undefined) {
                await etcd.call("Auth/Authenticate", { name, password }).catch((error: unknown) => {
                    throw new Error(`user ${name} cannot log in: ${errorMessage(error)}`);
                });
            }
        }
        return findAuthRevision(etcd);
    }).catch((error: unknown) => {
        throw new Failure("login", errorMessage(error));
    });
}
