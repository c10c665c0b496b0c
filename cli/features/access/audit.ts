/** Observes etcd's users and the clients' Secrets, and finds where they differ from the config. It changes nothing. */
import { clientSecretName } from "../../../components/etcd-cluster/for-cli";
import { fetchUsers, type User, type Users } from "../../../etcd-client/users";
import type { Cluster } from "../../cluster/cluster";
import { readOwnAccess, withEtcd } from "../../cluster/connection";
import { rolloutState, type View } from "../../cluster/view";
import { isChangingUsers, readDeclared, type Declared, type DeclaredUser } from "./declared";
import { compareUser, type Difference, type LoginCheck } from "./differences";
import { findAccepted, type Login } from "./logins";
import { readSecrets, valueOf, type Secrets } from "./secrets";

export interface Audit extends Users {
    /** Undefined while an update is changing the users. */
    declared?: DeclaredUser[];
    differences: Difference[];
    /** The users whose Secret has just logged in. */
    verified: string[];
    /** What could not be observed, as sentences. */
    unchecked: string[];
}

/** Chooses the clients' users to compare. */
export type Selector = (declared: DeclaredUser, actual?: User) => boolean;

/** `login` is the one to try. It stays in this file, so that no password can reach the output. */
type PendingCheck = LoginCheck & { login?: Login };

export async function auditAccess(view: View, isSelected: Selector = () => true): Promise<Audit> {
    const isChanging = isChangingUsers(view);
    const [access, declared] = await Promise.all([readOwnAccess(view), isChanging ? undefined : readDeclared(view)]);
    return withEtcd(access, async (etcd) => {
        const state = await fetchUsers(etcd);
        if (!declared) {
            const unchecked = ["Nothing was compared with the config, because an update of the users is unfinished."];
            return { ...state, differences: [], verified: [], unchecked };
        }
        const actual = new Map(state.users.map((user) => [user.name, user]));
        const selected = declared.users.filter((user) => isSelected(user, actual.get(user.name)));
        const { checks, unchecked } = await prepareChecks(view.cluster, selected);
        // Without auth, etcd checks no password.
        const tried = state.isAuthEnabled ? [...checks.values()].filter(({ login }) => login) : [];
        const logins = tried.map(({ login }) => login!);
        const accepted = await findAccepted(view, access, etcd, logins);
        for (const check of tried) {
            check.isAccepted = accepted.has(check.login!);
        }
        const differences = selected.flatMap((user) => compareUser(user, actual.get(user.name), checks.get(user.name)));
        return {
            ...state,
            declared: declared.users,
            // An update writes the Secrets only after its rollout.
            differences: differences.filter(({ secret }) => !secret || rolloutState(view) !== "running"),
            verified: tried
                .filter(({ isAccepted, secretState }) => isAccepted && ["same", "changed"].includes(secretState))
                .map(({ login }) => login!.name),
            unchecked: [...describeUnread(declared), ...unchecked],
        };
    });
}

const describeUnread = ({ problem }: Declared): string[] =>
    problem ? [`The clients' passwords and permissions were not checked: ${problem}`] : [];

/** Reads the Secrets of the users that should be in one. The checks are by user name. */
async function prepareChecks(
    cluster: Cluster,
    users: DeclaredUser[],
): Promise<{ checks: Map<string, PendingCheck>; unchecked: string[] }> {
    const current = users.filter(({ isCurrent, config }) => isCurrent && config);
    const secretOf = ({ client, config }: DeclaredUser) => ({
        name: clientSecretName(cluster.name, client),
        namespace: config!.namespace,
    });
    const secrets = await readSecrets(cluster, current.map(secretOf));
    const checks = new Map(current.map((user) => [user.name, prepareCheck(user, secretOf(user), secrets)]));
    const unread = current.filter(({ name }) => checks.get(name)!.secretState === "unknown");
    const clients = unread.map(({ client }) => client).join(", ");
    const text = `The Secrets of ${clients} were not read, so only the config's logins were tried: ${secrets.problem}`;
    return { checks, unchecked: unread.length > 0 ? [text] : [] };
}

function prepareCheck({ name, config }: DeclaredUser, secret: LoginCheck["secret"], secrets: Secrets): PendingCheck {
    const { password } = config!;
    const login = password === undefined ? undefined : { name, password };
    const found = secrets.found.find(({ metadata }) => metadata?.name === secret.name);
    if (!found) {
        return { secret, secretState: secrets.missing.includes(secret.name) ? "missing" : "unknown", login };
    }
    const held = { name: valueOf(found, "username") ?? "", password: valueOf(found, "password") };
    if (held.name === name && held.password === password) {
        return { secret, secretState: "same", login };
    }
    return { secret, secretState: "changed", login: login && { name: held.name, password: held.password ?? "" } };
}
