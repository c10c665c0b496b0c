/**
 * Turns the source's snapshot into the member's data directory, so that its volume never holds a snapshot file too. A temporary etcd
 * runs on that directory, which tests it, disarms its alarms and settles its logins before it ever serves.
 *
 * Nothing logs in to that etcd: the member may apply the WAL again, and with simple tokens it would derive a token from the login
 * that anyone can guess.
 */
import * as fs from "fs";

import { Connection } from "../../etcd-client/connection";
import { withSnapshot } from "../../etcd-client/snapshot-file";
import { ROOT } from "../../etcd-client/users";
import type { PreparedRestore } from "../contract";
import { disarmAlarms } from "../etcd/alarms";
import { isCompactedError } from "../etcd/hashes";
import { readRootPassword } from "../etcd/members";
import { ANY_AUTH_REVISION, createSigner } from "../etcd/root-token";
import { readEtcdVersion, runSnapshotTool, TemporaryEtcd } from "../etcd/temporary";
import { errorMessage, Failure, MINUTE, variable, workPath } from "../support";
import { countKeys, fetchAccounts, fetchServingCluster, isAuthDesired, type ServingCluster } from "./live";
import { report } from "./progress";
import { fitsQuota, oversizeFailure } from "./quota";
import { memberUrl, type Request } from "./request";
import { computeRevisionBump } from "./revision";
import type { Situation } from "./situation";
import { isNewerMinor, snapshotPath, type Source } from "./source";
import {
    applyAccounts,
    combineAccounts,
    findDiffering,
    findUnmanaged,
    noAccounts,
    readAccounts,
    readClients,
    usersBeyond,
    type Accounts,
} from "./users";

const BCRYPT_MAX_BYTES = 72;
const REWRITE_TIMEOUT = 20 * MINUTE;
const MEBIBYTE = 2 ** 20;

export const dataPath = (file = ""): string => workPath("prepared", "data", file);

export interface PreparedData extends Pick<PreparedRestore, "keys" | "bytes" | "users"> {
    /** Present if the cluster serves. */
    cluster?: ServingCluster;
}

/** A `catch` handler that blames the source. */
const refusing =
    (problem: string) =>
    (error: unknown): never => {
        throw error instanceof Failure
            ? error
            : new Failure("restore", `${problem}: ${errorMessage(error)}. Choose another source`);
    };

/** Leaves the finished directory at `dataPath`. */
export async function prepareData(request: Request, situation: Situation, source: Source): Promise<PreparedData> {
    report("restoring the snapshot");
    const restoring = createDirectory(request, situation, source);
    // A wrong hash explains any other problem, so it is reported first.
    restoring.catch(() => {});
    await source.checkHash();
    await restoring;
    fs.rmSync(snapshotPath());

    const stored = await readAccounts(dataPath("member/snap/db")).catch(refusing("cannot read the source's users"));
    const cluster = situation.servingUrl ? await fetchServingCluster(situation.servingUrl) : undefined;
    const { desired, users } = await chooseUsers(stored, situation, cluster);

    report("testing the data in a temporary etcd");
    const { refusal, ...amount } = await withRoot(request, async (etcd, countKeysAsRoot) => {
        await disarmAlarms(etcd);
        await replaceRoot(etcd, stored);
        const bytes = await fitIntoQuota(etcd);
        const keys = await countKeysAsRoot();
        report("setting the users and roles");
        return { keys, bytes, refusal: await applyAccounts(etcd, stored, desired).catch(errorMessage) };
    }).catch(refusing("the data does not work in a temporary etcd"));
    await checkStoredUsers(desired, users.from, refusal);
    if (!isAuthDesired()) {
        await turnAuthOff(request, cluster);
    }
    trimWal();
    return { ...amount, users, cluster };
}

/**
 * The request is part of the cluster token, so the member and cluster IDs are new, and the previous members cannot connect. Earlier
 * revisions are marked as compacted, so that watchers read all keys again.
 */
async function createDirectory({ id, pod, ordinal }: Request, situation: Situation, source: Source): Promise<void> {
    await refuseNewerVersion();
    const revision = source.revision ?? (await fetchRevision().catch(refusing("the snapshot cannot be read")));
    const peerUrl = memberUrl(ordinal, "PEER");
    await runSnapshotTool(
        "restore",
        snapshotPath(),
        `--data-dir=${dataPath()}`,
        `--name=${pod}`,
        `--initial-cluster=${pod}=${peerUrl}`,
        `--initial-advertise-peer-urls=${peerUrl}`,
        `--initial-cluster-token=${variable("INITIAL_CLUSTER_TOKEN")} ${id}`,
        `--bump-revision=${computeRevisionBump(revision, situation.hadHighRevisions || source.hasHighRevisions)}`,
        "--mark-compacted",
        "--skip-hash-check",
    ).catch(refusing("cannot restore the snapshot"));
}

/** This also checks the structure of a file that nothing has verified. */
async function fetchRevision(): Promise<number> {
    const status = await runSnapshotTool("status", snapshotPath(), "--write-out=json");
    return (JSON.parse(status) as { revision: number }).revision;
}

/** The members' etcd would crash on a source of a newer minor version. etcdutl reports a file that cannot be read. */
async function refuseNewerVersion(): Promise<void> {
    const version = await withSnapshot(snapshotPath(), (snapshot) => snapshot.clusterVersion).catch(() => undefined);
    if (version && isNewerMinor(version)) {
        const minor = version.split(".", 2).join(".");
        const tested = (process.env.TESTED_VERSIONS ?? "").split(" ").find((each) => each.startsWith(`${minor}.`));
        throw new Failure(
            "version",
            `the source comes from etcd ${minor}, and etcd ${readEtcdVersion()} cannot open it. Set version to ${tested ?? `a release of ${minor}`} and run pulumi up, or choose another source`,
        );
    }
}

/** A serving cluster keeps its users. Without keys and without users of its own, it counts as new. */
async function chooseUsers(
    stored: Accounts,
    { servingUrl }: Situation,
    cluster?: ServingCluster,
): Promise<{ desired: Accounts; users: PreparedData["users"] }> {
    const clients = readClients();
    const names = cluster?.accounts ?? noAccounts();
    const unmanaged = findUnmanaged(names, clients);
    const isInUse = cluster !== undefined && cluster.size.keys + unmanaged.users.size > 0;
    const from = isInUse && process.env.SOURCE_USERS !== "yes" ? "cluster" : "source";
    let others = stored;
    if (from === "cluster") {
        // Root and the clients need no snapshot.
        others = unmanaged.users.size + unmanaged.roles.size > 0 ? await fetchAccounts(servingUrl!) : names;
    }
    const desired = combineAccounts(clients, others, from);
    const users = {
        from,
        coming: usersBeyond(clients, desired),
        leftOut: usersBeyond(desired, stored, names),
    } as const;
    return { desired, users };
}

/**
 * Runs `work` on the temporary etcd, and then stops that. etcd needs a token of its own to revoke an expired lease. Those are issued
 * already expired, so while auth is on, no lease ends here and takes its keys along.
 */
async function withRoot<T>(
    { pod, ordinal }: Request,
    work: (etcd: Connection, countKeysAsRoot: () => Promise<number>) => Promise<T>,
): Promise<T> {
    const directory = workPath("prepared");
    const signer = createSigner(directory);
    const flags = { name: pod, "advertise-client-urls": memberUrl(ordinal), "auth-token": `${signer.flag},ttl=-1h` };
    await using temporary = await TemporaryEtcd.start(directory, flags);
    const { url } = temporary;
    const connect = (revision: number) => Connection.open(url, () => Promise.resolve(signer.sign(revision)));
    await temporary.awaitAnswer(async () => {
        using probe = await connect(ANY_AUTH_REVISION);
        await probe.call("Maintenance/Alarm");
    });
    using etcd = await connect(ANY_AUTH_REVISION);
    return await work(etcd, async () => {
        // A read needs exactly the current auth revision, which etcd 3.4 reports only as a metric.
        const metrics = await (await fetch(`${url}/metrics`)).text();
        using reader = await connect(Number(/^etcd_debugging_auth_revision (\S+)/m.exec(metrics)?.[1]));
        return await countKeys(reader);
    });
}

/** Creates root with this stack's password, and turns auth on. The source's root may be one that can have no password. */
async function replaceRoot(etcd: Connection, stored: Accounts): Promise<void> {
    const password = fs.existsSync(variable("PASSWORD_FILE")) ? readRootPassword() : "";
    // etcd stores an empty password without an error, and then accepts no login.
    if (password === "" || Buffer.byteLength(password) > BCRYPT_MAX_BYTES || /\p{Cc}/u.test(password)) {
        throw new Failure(
            "login",
            `the Secret with the root password has none under the key of rootPasswordSecretKey, or one with a control character or more than ${BCRYPT_MAX_BYTES} bytes. Correct that setting or the Secret`,
        );
    }
    await etcd.call("Auth/AuthDisable");
    if (stored.users.has(ROOT)) {
        await etcd.call("Auth/UserDelete", { name: ROOT });
    }
    if (!stored.roles.has(ROOT)) {
        await etcd.call("Auth/RoleAdd", { name: ROOT });
    }
    await etcd.call("Auth/UserAdd", { name: ROOT, password }, MINUTE);
    await etcd.call("Auth/UserGrantRole", { user: ROOT, role: ROOT });
    await etcd.call("Auth/AuthEnable");
}

/** Returns the size of the database. One over the quota first loses its history and its free pages. */
async function fitIntoQuota(etcd: Connection): Promise<number> {
    const { header, dbSize } = await etcd.call("Maintenance/Status");
    if (Number(dbSize) <= Number(variable("QUOTA_BYTES"))) {
        return Number(dbSize);
    }
    report("compacting and defragmenting the data, which is larger than the quota");
    try {
        await etcd.call("KV/Compact", { revision: header.revision, physical: true }, REWRITE_TIMEOUT);
    } catch (error) {
        // etcdutl has scheduled this compaction already. etcd waits for that one, and then reports the revision as compacted.
        if (!isCompactedError(error)) {
            throw error;
        }
    }
    await etcd.call("Maintenance/Defragment", {}, REWRITE_TIMEOUT);
    const bytes = Number((await etcd.call("Maintenance/Status")).dbSize);
    if (!fitsQuota(bytes)) {
        throw oversizeFailure(bytes, "without its history");
    }
    return bytes;
}

/** `refusal` is etcd's error for one of the changes. The name of a user that it has not stored says more. */
async function checkStoredUsers(desired: Accounts, from: "source" | "cluster", refusal: string | void): Promise<void> {
    const differing = findDiffering(await readAccounts(dataPath("member/snap/db")), desired);
    const names = `${differing.join(", ").slice(0, 400)}${refusal ? ` (${refusal})` : ""}`;
    if (differing.length === 0 && !refusal) {
        return;
    }
    throw new Failure(
        "login",
        from === "source"
            ? `etcd did not accept the changes to the users and roles: ${names}. Choose another source`
            : `cannot keep ${names} as in the cluster: etcd accepts a password hash only from 3.5 on, and only names in UTF-8. Delete them with etcd-cluster etcdctl and add them again after the restore, or take the source's users with etcd-cluster restore --users`,
    );
}

/** Starts etcd again for this, so that no lease has expired by the time that etcd can revoke it. */
async function turnAuthOff(request: Request, cluster?: ServingCluster): Promise<void> {
    await withRoot(request, async (etcd) => {
        await etcd.call("Auth/AuthDisable");
        // When auth is turned on later, the members would take a root that they have not created for an intruder's.
        if (!cluster?.accounts.users.has(ROOT)) {
            await etcd.call("Auth/UserDelete", { name: ROOT });
        }
    }).catch(refusing("cannot turn auth off"));
    fs.writeFileSync(dataPath("unprotected"), "yes\n");
}

/** Drops the 64 MB that etcd preallocates for each WAL file. A member with a full volume has no space for them. */
function trimWal(): void {
    fs.globSync(dataPath("member/wal/*.tmp")).forEach((file) => fs.rmSync(file));
    for (const file of fs.globSync(dataPath("member/wal/*.wal"))) {
        const rest = fs.readFileSync(file).subarray(MEBIBYTE);
        if (rest.length > 0 && rest.equals(Buffer.alloc(rest.length))) {
            fs.truncateSync(file, MEBIBYTE);
        }
    }
}
