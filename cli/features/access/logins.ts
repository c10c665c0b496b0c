/** Tries the clients' logins. Each costs a member about 0.1 s of CPU, so many are spread over the members. */
import type { Connection } from "../../../etcd-client/connection";
import { withEtcd, type Access } from "../../cluster/connection";
import { membersToUse } from "../../cluster/evidence";
import type { View } from "../../cluster/view";

export interface Login {
    name: string;
    password: string;
}

/** `passwordless`: the user was created without a password, and etcd can never give it one. */
export type LoginResult = "accepted" | "rejected" | "passwordless";

/** Fewer logins take less time than a port-forward to another member. */
const LOGINS_PER_MEMBER = 20;
/** Leaves most of a member's CPUs to its applications. */
const LOGINS_AT_ONCE = 3;

/** Throws for any other answer, such as a timeout, because that says nothing about the password. */
export async function tryLogin(etcd: Connection, login: Login): Promise<LoginResult> {
    try {
        await etcd.call("Auth/Authenticate", login);
        return "accepted";
    } catch (error) {
        const { message } = error as Error;
        if (!message.includes("authentication failed")) {
            throw error;
        }
        return message.includes("no password user") ? "passwordless" : "rejected";
    }
}

/** Returns the logins that etcd accepts. `etcd` is an open connection with that `access`. */
export async function findAccepted(view: View, access: Access, etcd: Connection, logins: Login[]): Promise<Set<Login>> {
    const waiting = [...logins];
    const accepted = new Set<Login>();
    const tryInTurn = async (member: Connection): Promise<void> => {
        for (let login = waiting.pop(); login; login = waiting.pop()) {
            if ((await tryLogin(member, login)) === "accepted") {
                accepted.add(login);
            }
        }
    };
    const tryOn = (member: Connection) => Promise.all(Array.from({ length: LOGINS_AT_ONCE }, () => tryInTurn(member)));
    const others = membersToUse(view)
        .filter(({ name }) => name !== access.pod)
        .slice(0, Math.floor(logins.length / LOGINS_PER_MEMBER));
    await Promise.all([tryOn(etcd), ...others.map(({ name }) => withEtcd({ ...access, pod: name }, tryOn))]);
    return accepted;
}
