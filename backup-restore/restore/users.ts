/** Decides which users and roles the restored data gets, and gives them to the temporary etcd. Root is left to prepare.ts. */
import * as fs from "fs";

import type { Connection } from "../../etcd-client/connection";
import { decodePermission, decodeRole, decodeUser } from "../../etcd-client/messages";
import { withSnapshot } from "../../etcd-client/snapshot-file";
import { managedRole, RIGHTS, ROOT } from "../../etcd-client/users";
import { MINUTE, secretPath } from "../support";

export interface Account {
    roles: string[];
    /** A client's, from the list of clients. */
    password?: string;
    /** In base64, from a database. A user with neither logs in with a certificate. */
    hash?: string;
}

/** `key` and `rangeEnd` are in base64, and `type` is an index of `RIGHTS`. */
interface Grant {
    type: number;
    key: string;
    rangeEnd: string;
}

export interface Accounts {
    users: Map<string, Account>;
    roles: Map<string, Grant[]>;
}

export const noAccounts = (): Accounts => ({ users: new Map(), roles: new Map() });

/** etcd's API returns no password hashes, so they come from a snapshot or a database. */
export const readAccounts = (file: string): Promise<Accounts> =>
    withSnapshot(file, (snapshot) => {
        const accounts = noAccounts();
        for (const [, value] of snapshot.readBucket("authUsers")) {
            const { name, roles, hash, options } = decodeUser(value);
            accounts.users.set(name, { roles, hash: options?.noPassword ? undefined : hash.toString("base64") });
        }
        for (const [, value] of snapshot.readBucket("authRoles")) {
            const { name, permissions } = decodeRole(value);
            const grants = permissions.map(decodePermission).map(({ type, key, rangeEnd }) => ({
                type,
                key: key.toString("base64"),
                rangeEnd: rangeEnd.toString("base64"),
            }));
            accounts.roles.set(name, grants);
        }
        return accounts;
    });

/** This stack's clients. scripts/rollout/clients.sh describes the list. */
export function readClients(): Accounts {
    const clients = noAccounts();
    const file = secretPath("clients", "list");
    for (const line of fs.existsSync(file) ? fs.readFileSync(file, "utf8").split("\n") : []) {
        const [kind, name = "", value, key = "", end = ""] = line.split(" ");
        const role = managedRole(name);
        if (kind === "user") {
            clients.users.set(name, { roles: [role], password: value === "-" ? undefined : value });
            clients.roles.set(role, []);
        } else if (kind === "admin") {
            clients.users.get(name)!.roles.push(ROOT);
        } else if (kind === "grant") {
            const type = RIGHTS.findIndex((rights) => rights === value);
            clients.roles.get(role)!.push({ type, key, rangeEnd: end === "-" ? "" : end });
        }
    }
    return clients;
}

const isOfClient = (role: string): boolean => role.startsWith(managedRole(""));

/** The users and roles that belong neither to root nor to the clients of any stack. */
export function findUnmanaged({ users, roles }: Accounts, clients: Accounts): Accounts {
    const unmanaged = noAccounts();
    for (const [name, grants] of roles) {
        if (name !== ROOT && !isOfClient(name)) {
            unmanaged.roles.set(name, grants);
        }
    }
    for (const [name, user] of users) {
        if (name !== ROOT && !clients.users.has(name) && !roles.has(managedRole(name))) {
            const kept = user.roles.filter((role) => !isOfClient(role) || clients.roles.has(role));
            unmanaged.users.set(name, { ...user, roles: kept });
        }
    }
    return unmanaged;
}

/** The clients, and the unmanaged users of `others`. A client keeps a role that someone has added in the cluster, as it does in a rollout. */
export function combineAccounts(clients: Accounts, others: Accounts, from: "source" | "cluster"): Accounts {
    const desired = findUnmanaged(others, clients);
    for (const [name, client] of clients.users) {
        const held = from === "cluster" ? (others.users.get(name)?.roles ?? []) : [];
        const added = held.filter((role) => desired.roles.has(role));
        desired.users.set(name, { ...client, roles: [...client.roles, ...added] });
    }
    return { users: desired.users, roles: new Map([...desired.roles, ...clients.roles]) };
}

const asSet = (items?: unknown[]): string | undefined =>
    items && [...new Set(items.map((item) => JSON.stringify(item)))].sort().join();

/** Only a login could test a client's password. */
const hasSameLogin = (stored: Account, desired: Account): boolean =>
    desired.password === undefined ? stored.hash === desired.hash : stored.hash !== undefined;

/** A name that is not UTF-8 would be created as another name. `findDiffering` reports it instead. */
const isSendable = (name: string): boolean => !name.includes("\uFFFD");

/** Changes no more than it must, because etcd 3.4 cannot be given a password hash. */
export async function applyAccounts(etcd: Connection, current: Accounts, desired: Accounts): Promise<void> {
    const keptRoles = new Set([ROOT]);
    for (const [name, grants] of current.roles) {
        if (name === ROOT || asSet(grants) === asSet(desired.roles.get(name))) {
            keptRoles.add(name);
        } else {
            await etcd.call("Auth/RoleDelete", { name }, MINUTE);
        }
    }
    for (const [name, grants] of desired.roles) {
        if (!keptRoles.has(name) && isSendable(name)) {
            await etcd.call("Auth/RoleAdd", { name }, MINUTE);
            for (const permission of grants) {
                await etcd.call("Auth/RoleGrantPermission", { name, permission }, MINUTE);
            }
        }
    }
    for (const name of new Set([...current.users.keys(), ...desired.users.keys()])) {
        const stored = current.users.get(name);
        // etcd takes a deleted role away from its users.
        const remaining = stored && { ...stored, roles: stored.roles.filter((role) => keptRoles.has(role)) };
        if (name !== ROOT && isSendable(name)) {
            await applyUser(etcd, name, remaining, desired.users.get(name));
        }
    }
}

async function applyUser(etcd: Connection, name: string, stored?: Account, desired?: Account): Promise<void> {
    const kept = stored && desired && hasSameLogin(stored, desired) ? stored : undefined;
    if (stored && !kept) {
        await etcd.call("Auth/UserDelete", { name }, MINUTE);
    }
    if (!desired) {
        return;
    }
    const { password, hash, roles } = desired;
    if (!kept) {
        const options = { noPassword: password === undefined && hash === undefined };
        await etcd.call("Auth/UserAdd", { name, password, options }, MINUTE);
    }
    // etcd hashes the password of a new user even if it is empty, so only a change of the password can set a hash.
    if ((kept ? password : hash) !== undefined) {
        await etcd.call("Auth/UserChangePassword", { name, password, hash }, MINUTE);
    }
    const held = new Set(kept?.roles);
    for (const role of held.difference(new Set(roles))) {
        await etcd.call("Auth/UserRevokeRole", { name, role }, MINUTE);
    }
    for (const role of new Set(roles).difference(held)) {
        await etcd.call("Auth/UserGrantRole", { user: name, role }, MINUTE);
    }
}

/** The users and roles that etcd has stored differently, which it may do without an error. */
export function findDiffering(stored: Accounts, desired: Accounts): string[] {
    const namesOf = (kind: keyof Accounts): string[] =>
        [...new Set([...stored[kind].keys(), ...desired[kind].keys()])].filter((name) => name !== ROOT).sort();
    const isSameUser = (have?: Account, want?: Account): boolean =>
        Boolean(have && want && hasSameLogin(have, want) && asSet(have.roles) === asSet(want.roles));
    const roles = namesOf("roles").filter((name) => asSet(stored.roles.get(name)) !== asSet(desired.roles.get(name)));
    const users = namesOf("users").filter((name) => !isSameUser(stored.users.get(name), desired.users.get(name)));
    return [
        ...roles.map((name) => `role ${JSON.stringify(name)}`),
        ...users.map((name) => `user ${JSON.stringify(name)}`),
    ];
}

/** The users of `all` other than root and those of `excluded`. */
export const usersBeyond = (excluded: Accounts, ...all: Accounts[]): string[] =>
    [...new Set(all.flatMap(({ users }) => [...users.keys()]))]
        .filter((name) => name !== ROOT && !excluded.users.has(name))
        .sort();
