/** Users and roles. A watch does not report them, and the API does not reveal passwords, so only a base can restore them. */
import type { Connection } from "../../etcd-client/connection";
import { SECOND } from "../support";

export const LOGINS_INTERVAL = 5 * SECOND;

export interface Logins {
    authRevision: number;
    /** Maps "user NAME" to its roles, and "role NAME" to its permissions. Absent if the logins file cannot be read. */
    entries?: Record<string, string>;
    /** When the previous users and roles were last seen. */
    notBefore?: number;
}

export const fetchAuthRevision = async (etcd: Connection): Promise<number> =>
    Number((await etcd.call("Auth/AuthStatus")).authRevision);

export async function readLogins(etcd: Connection): Promise<Logins> {
    const authRevision = await fetchAuthRevision(etcd);
    const entries: Record<string, string> = {};
    for (const name of (await etcd.call("Auth/UserList")).names) {
        entries[`user ${name}`] = JSON.stringify((await etcd.call("Auth/UserGet", { name })).roles);
    }
    for (const name of (await etcd.call("Auth/RoleList")).names) {
        const { permissions } = await etcd.call("Auth/RoleGet", { name });
        entries[`role ${name}`] = permissions.map((each) => each.toString("base64")).join();
    }
    return { authRevision, entries };
}

/** The changes that led from `old` to `current`. */
export function loginChanges(old: Logins, current: Logins): string[] {
    if (!old.entries || !current.entries) {
        return ["unknown ones, because a file with the users and roles cannot be read"];
    }
    const changes = Object.keys({ ...old.entries, ...current.entries }).flatMap((name) => {
        const before = old.entries![name];
        const after = current.entries![name];
        const change = before === undefined ? "added" : after === undefined ? "deleted" : "changed";
        return before === after ? [] : [`${name} was ${change}`];
    });
    // Each change raises the auth revision by at least one, so a larger rise means changes that the API does not show.
    const hasOthers = current.authRevision - old.authRevision > changes.length;
    return [...changes, ...(hasOthers ? ["a password may have been changed"] : [])];
}
