/** The users that the setting `clients` declares. They come from the list that the rollout has applied, so no stack is needed. */
import type { V1Secret } from "@kubernetes/client-node";

import {
    CLIENT_NAMESPACES,
    USER_LIST_HASH_LENGTH,
    userListSecretName,
    type Grant,
} from "../../../components/etcd-cluster/for-cli";
import { clientOf } from "../../../etcd-client/users";
import { findObject, type View } from "../../cluster/view";
import { readSecrets, valueOf } from "./secrets";

export interface DeclaredUser {
    name: string;
    client: string;
    /** False for the old user during a rotation, which is no longer in the Secret. */
    isCurrent: boolean;
    /** Undefined if the list could not be read. */
    config?: UserConfig;
}

export interface UserConfig {
    /** Undefined for a user that logs in with a certificate. */
    password?: string;
    isAdmin: boolean;
    /** Each character of a key stands for one byte. */
    grants: Grant[];
    /** The namespace of the client's Secret. */
    namespace: string;
}

export interface Declared {
    users: DeclaredUser[];
    /** Why the users have no `config`. */
    problem?: string;
}

/** Whether a rollout has other users to apply, or is taking access away. etcd may then match neither the old list nor the new one. */
export function isChangingUsers(view: View): boolean {
    const job = findObject(view, "Job", view.cluster.names.rollout);
    const variables = job?.spec?.template.spec?.containers.flatMap(({ env }) => env ?? []);
    const desired = variables?.find(({ name }) => name === "LOGINS")?.value ?? "";
    return view.state?.revoked === "pending" || (job !== undefined && desired !== (view.state?.logins ?? ""));
}

export async function readDeclared({ cluster, state }: View): Promise<Declared> {
    const [hash, ...names] = (state?.logins ?? "").split(" ");
    const users = names.map((name, index) => {
        const client = clientOf(name);
        return { name, client, isCurrent: index === 0 || clientOf(names[index - 1]!) !== client };
    });
    if (users.length === 0) {
        return { users };
    }
    // The name has one more character of the hash if `clients` is an Output.
    const candidates = [USER_LIST_HASH_LENGTH, USER_LIST_HASH_LENGTH + 1].map((length) => ({
        name: userListSecretName(cluster.name, hash!.slice(0, length)),
        namespace: cluster.namespace,
    }));
    const { found, problem } = await readSecrets(cluster, candidates);
    const configs = found.map(parseList).find((list) => names.every((name) => list.has(name)));
    if (!configs) {
        return { users, problem: problem ?? `the Secret ${candidates[0]!.name} with the list of users does not exist` };
    }
    return { users: users.map((user) => ({ ...user, config: configs.get(user.name) })) };
}

/** resources/clients/secrets.ts writes the list. */
function parseList(secret: V1Secret): Map<string, UserConfig> {
    const annotation = secret.metadata?.annotations?.[CLIENT_NAMESPACES];
    const namespaces = new Map(Object.entries(JSON.parse(annotation ?? "{}") as Record<string, string>));
    const configs = new Map<string, UserConfig>();
    for (const line of (valueOf(secret, "list") ?? "").split("\n")) {
        const [kind, name = "", ...fields] = line.split(" ").map((word) => (word === "-" ? undefined : word));
        if (kind === "user") {
            const namespace = namespaces.get(clientOf(name)) ?? secret.metadata!.namespace!;
            configs.set(name, { password: fields[0], isAdmin: false, grants: [], namespace });
        } else if (kind === "admin") {
            configs.get(name)!.isAdmin = true;
        } else if (kind === "grant") {
            const [rights, key, end] = fields;
            configs
                .get(name)!
                .grants.push({ rights: rights as Grant["rights"], key: atob(key!), end: end && atob(end) });
        }
    }
    return configs;
}
