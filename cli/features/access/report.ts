/** What `access` prints, as JSON and as text. */
import { coversKey, ROOT, type Permission, type User } from "../../../etcd-client/users";
import { shown } from "../../backups/key-text";
import type { Cluster } from "../../cluster/cluster";
import { printable, table } from "../../terminal/output";
import type { Audit } from "./audit";
import { locksOut, type Difference } from "./differences";
import { describeKeys, toGrant } from "./grants";
import { repairCommand } from "./repair";

/** Part of the JSON output, so the field names are public. `key` and `rangeEnd` are in base64, as in etcdctl's JSON. */
export interface Report {
    auth: boolean;
    key?: string;
    users: ReportedUser[];
    differences: (Difference & { next?: string })[];
    unchecked: string[];
}

interface ReportedUser {
    name: string;
    /** Whether the program manages the user, as root or as a client. */
    managed: boolean;
    client?: string;
    roles: string[];
    permissions: { role: string; rights: string; keys: string; key: string; rangeEnd?: string }[];
}

export function buildReport(cluster: Cluster, audit: Audit, key?: Buffer): Report {
    const { isAuthEnabled, declared, differences, unchecked } = audit;
    const reportUser = (user: User): ReportedUser => {
        const { name, roles } = user;
        // A role's name is weaker evidence than the config, because anyone with the role root can create or delete it.
        const client = declared ? declared.find((each) => each.name === name)?.client : user.client;
        const permissions = user.permissions.filter((each) => !key || coversKey(each, key)).map(reportPermission);
        return { name, managed: name === ROOT || client !== undefined, client, roles, permissions };
    };
    return {
        auth: isAuthEnabled,
        key: key?.toString("base64"),
        users: audit.users.map(reportUser).filter(({ permissions }) => !key || permissions.length > 0),
        differences: differences.map((each) => ({
            ...each,
            next: locksOut(each) ? cluster.adapt(repairCommand(cluster, each)) : undefined,
        })),
        unchecked,
    };
}

const reportPermission = (permission: Permission): ReportedUser["permissions"][number] => ({
    role: permission.role,
    rights: permission.rights,
    keys: describeKeys(toGrant(permission)),
    key: permission.key.toString("base64"),
    rangeEnd: permission.rangeEnd.toString("base64") || undefined,
});

export function describeReport({ auth, key, users, differences, unchecked }: Report): string {
    const commands = new Set(differences.flatMap(({ next }) => next ?? []));
    const paragraphs = [
        auth
            ? []
            : [
                  "Auth is off, so everyone who reaches etcd can read and write every key. With auth on, this would apply:",
              ],
        key === undefined ? [] : [`Users who can read or write the key ${shown(key)}:`],
        [table([["USER", "CLIENT", "RIGHTS", "KEYS", "ROLE"], ...users.flatMap(rowsOf)]).trimEnd()],
        differences.length > 0
            ? [
                  "Differences from the config:",
                  ...differences.map(({ client, text }) => `  - ${client}: ${text}`),
                  ...Array.from(commands, (command) => `Next: ${command}`),
              ]
            : [],
        differences.length + unchecked.length === 0 ? ["The clients' users and Secrets match the config."] : unchecked,
    ];
    return paragraphs
        .filter((lines) => lines.length > 0)
        .map((lines) => lines.join("\n"))
        .join("\n\n");
}

function rowsOf({ name, managed, client, permissions }: ReportedUser): string[][] {
    const user = [printable(name), printable(client ?? (managed ? "-" : "(not managed)"))];
    return permissions.length > 0
        ? permissions.map(({ rights, keys, role }) => [...user, rights, keys, printable(role)])
        : [[...user, "none", "-", "-"]];
}
