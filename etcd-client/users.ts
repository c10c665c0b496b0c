/** etcd's users with their roles and key ranges, from a member or from a snapshot file. */
import type { Connection } from "./connection";
import { decodePermission, decodeRole, decodeUser, NUL } from "./messages";
import { prefixRangeEnd } from "./ranges";
import type { SnapshotFile } from "./snapshot-file";

/** In the order of etcd's enum. */
export const RIGHTS = ["read", "write", "readwrite"] as const;
/** The role that allows everything. etcd ignores its permissions. */
export const ROOT = "root";

export interface Permission {
    role: string;
    rights: (typeof RIGHTS)[number];
    key: Buffer;
    /** Excluded from the range. Empty for a single key, and the zero byte for no upper bound. */
    rangeEnd: Buffer;
}

export interface User {
    name: string;
    roles: string[];
    /** The entry of `clients` that the user belongs to. Undefined for root, and for a user that someone else added. */
    client?: string;
    /** The permissions of all its roles. The role root has one, for all keys. */
    permissions: Permission[];
}

export interface Users {
    /** Without auth, everyone can read and write every key, whatever the users say. */
    isAuthEnabled: boolean;
    users: User[];
}

export async function fetchUsers(etcd: Connection): Promise<Users> {
    const { enabled } = await etcd.call("Auth/AuthStatus");
    const roles = await fetchEach((await etcd.call("Auth/RoleList")).names, (name) =>
        etcd.call("Auth/RoleGet", { name }),
    );
    const users = await fetchEach((await etcd.call("Auth/UserList")).names, (name) =>
        etcd.call("Auth/UserGet", { name }),
    );
    return combine(enabled, users, roles);
}

/** Few enough that a member's other requests do not queue behind them. */
const CALLS_AT_ONCE = 16;

/** Leaves out a user or role that was deleted after it was listed. */
async function fetchEach<T>(names: string[], fetch: (name: string) => Promise<T>): Promise<(T & { name: string })[]> {
    const fetchOne = async (name: string): Promise<(T & { name: string })[]> => {
        try {
            return [{ ...(await fetch(name)), name }];
        } catch (error) {
            if ((error as Error).message.includes("name not found")) {
                return [];
            }
            throw error;
        }
    };
    const found = [];
    for (let start = 0; start < names.length; start += CALLS_AT_ONCE) {
        found.push(...(await Promise.all(names.slice(start, start + CALLS_AT_ONCE).map(fetchOne))));
    }
    return found.flat();
}

export function readUsers(snapshot: SnapshotFile): Users {
    const enabled = [...snapshot.readBucket("auth")].find(([key]) => key.toString() === "authEnabled");
    return combine(
        enabled?.[1][0] === 1,
        Array.from(snapshot.readBucket("authUsers"), ([, value]) => decodeUser(value)),
        Array.from(snapshot.readBucket("authRoles"), ([, value]) => decodeRole(value)),
    );
}

function combine(
    isAuthEnabled: boolean,
    users: Pick<User, "name" | "roles">[],
    roles: ReturnType<typeof decodeRole>[],
): Users {
    const stored = new Map(roles.map(({ name, permissions }) => [name, permissions.map(decodePermission)]));
    const permissionsOf = (role: string): Permission[] =>
        role === ROOT
            ? [{ role, rights: "readwrite", key: NUL, rangeEnd: NUL }]
            : (stored.get(role) ?? []).map(({ type, key, rangeEnd }) => ({
                  role,
                  rights: RIGHTS[type]!,
                  key,
                  rangeEnd,
              }));
    return {
        isAuthEnabled,
        users: users.map(({ name, roles: held }) => ({
            name,
            roles: held,
            client: stored.has(managedRole(name)) ? clientOf(name) : undefined,
            permissions: held.flatMap(permissionsOf),
        })),
    };
}

/** The role whose existence marks a user as managed by `clients`; see scripts/rollout/clients.sh. */
export const managedRole = (user: string): string => `client:${user}`;

/** A managed user has its client's name and a random suffix. */
export const clientOf = (user: string): string => user.replace(/-[a-z0-9]{8}$/, "");

/** Whether the permission's range has a key from `from` up to `to`, which is the zero byte for no upper bound. */
function overlaps({ key, rangeEnd }: Permission, from: Buffer, to: Buffer): boolean {
    const isBefore = (start: Buffer, end: Buffer): boolean => end.equals(NUL) || start.compare(end) < 0;
    return isBefore(key, to) && isBefore(from, rangeEnd.length > 0 ? rangeEnd : Buffer.concat([key, NUL]));
}

export const coversKey = (permission: Permission, key: Buffer): boolean =>
    overlaps(permission, key, Buffer.concat([key, NUL]));

/** Whether the permission covers at least one key with the prefix. */
export const reachesPrefix = (permission: Permission, prefix: Buffer): boolean =>
    overlaps(permission, prefix, prefixRangeEnd(prefix));

/** The users that may write at least one key with the prefix. Those with the role root, who may write anywhere, are among them. */
export const findWriters = ({ users }: Users, prefix: Buffer): User[] =>
    users.filter(({ permissions }) =>
        permissions.some((each) => each.rights !== "read" && reachesPrefix(each, prefix)),
    );
