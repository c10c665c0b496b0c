/** Validation and defaults for the fields of `clients`. */
import { isUnresolved } from "../../util/unresolved";
import type { EtcdClusterArgs } from "../types";
import { EtcdClientLogin, EtcdRights, type EtcdClient, type EtcdClientAccess } from "../types/clients";
import { areDistinct, isDnsLabel, isInteger, isListOf, isRecord, isText } from "../values/checks";
import { fieldProblems, type Fields } from "../values/fields";
import type { Problem } from "../values/problem";
import { fieldsOf, mapOf } from "../values/respell";
import { exactText } from "../values/scalar-spelling";
import { ANNOTATIONS, BOOLEAN, choiceOf, LABELS, objectSetting, type PlainArgs } from "../values/setting";

/**
 * A permission on one key, or on the range from `key` up to but excluding `end`. As in etcd, a zero byte in both means all keys.
 */
export interface Grant {
    rights: EtcdRights;
    key: string;
    end?: string;
}

/**
 * An entry of `clients` with its defaults applied. Its JSON is hashed into a Secret name, so property names and order must not
 * change.
 */
export interface Client {
    name: string;
    login: EtcdClientLogin;
    namespace?: string;
    generations: number[];
    /** Full access, including user management. */
    admin: boolean;
    grants: Grant[];
}

const ALL_KEYS = "\0";
const SHAPE = "an object per client name, with access, admin, login, namespace, labels, annotations or generations";
/** Each client has up to seven resources, and the memory of a preview grows faster than their number. */
export const MAX_CLIENTS = 250;
export const MAX_GRANTS = 500;

export function withClientDefaults(clients: PlainArgs["clients"] = {}): Client[] {
    return Object.entries(clients).map(([name, { login, namespace, generations = [1], admin, access = [] }]) => ({
        name,
        login: login ?? EtcdClientLogin.Password,
        ...(namespace !== undefined && { namespace }),
        generations,
        admin: admin === true,
        grants: mergeGrants(
            access.map(({ rights = EtcdRights.ReadWrite, prefix, key = "", rangeEnd }) => ({
                rights,
                ...(prefix === undefined
                    ? { key, ...(rangeEnd !== undefined && { end: rangeEnd }) }
                    : { key: prefix || ALL_KEYS, end: prefixEnd(prefix) }),
            })),
        ),
    }));
}

/** A client without its permissions, which may be Outputs. Its Secret's metadata is only here, so that a change runs no rollout. */
export type ClientLayout = Pick<Client, "name" | "login" | "generations"> &
    Pick<EtcdClient, "namespace" | "labels" | "annotations">;

export const clientsLayout = ({ clients = {} }: EtcdClusterArgs): ClientLayout[] =>
    Object.entries(clients).map(([name, { login, namespace, labels, annotations, generations }]) => ({
        name,
        login: login ?? EtcdClientLogin.Password,
        namespace,
        labels,
        annotations,
        generations: generations ?? [1],
    }));

/** etcd stores one permission per range, so a read grant and a write grant on the same range become one readwrite grant. */
function mergeGrants(grants: Grant[]): Grant[] {
    const ranges = new Map<string, Grant>();
    for (const grant of grants) {
        const range = JSON.stringify([grant.key, grant.end]);
        const { rights = grant.rights } = ranges.get(range) ?? {};
        ranges.set(range, rights === grant.rights ? grant : { ...grant, rights: EtcdRights.ReadWrite });
    }
    return [...ranges.values()];
}

/** The first key that sorts after every key with this prefix. */
function prefixEnd(prefix: string): string {
    return prefix === ""
        ? ALL_KEYS
        : prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
}

const isGenerations = isListOf(isInteger(1, 999_999), 2, (items) => items.length > 0 && areDistinct(items));

const KEY = "1 to 512 printable ASCII characters without spaces";
const isKey = isText(/^[!-~]+$/, 512);

const GRANT: Fields<EtcdClientAccess> = {
    prefix: { check: isText(/^[!-~]*$/, 512), onlySpelling: exactText, allowed: `${KEY}, or empty for all keys` },
    key: { check: isKey, onlySpelling: exactText, allowed: KEY },
    rangeEnd: { check: isKey, onlySpelling: exactText, allowed: KEY },
    rights: choiceOf(EtcdRights),
};

export const SECRET_METADATA = { labels: LABELS, annotations: ANNOTATIONS };

const FIELDS: Fields<EtcdClient> = {
    access: {
        check: isListOf(isRecord, MAX_GRANTS),
        spelling: fieldsOf(GRANT),
        allowed: `a list of up to ${MAX_GRANTS} prefixes or keys`,
    },
    admin: BOOLEAN,
    login: choiceOf(EtcdClientLogin),
    namespace: { check: isDnsLabel, allowed: "the name of a namespace" },
    ...SECRET_METADATA,
    generations: { check: isGenerations, allowed: "a list of one or two different integers from 1 to 999999" },
};

export const CLIENTS_SETTING = objectSetting(
    "clients",
    SHAPE,
    mapOf(() => ({ check: isRecord, spelling: fieldsOf(FIELDS) })),
    clientProblems,
);

function clientProblems(value: Record<string, unknown>): Problem[] {
    const names = Object.keys(value);
    const fix = `That is ${names.length} clients, and the limit is ${MAX_CLIENTS}. Let applications share a client, or create the other users with etcdctl.`;
    const tooMany = names.length > MAX_CLIENTS ? [{ key: "clients", value: names, fix }] : [];
    const invalid = Object.entries(value).flatMap(([name, client]): Problem[] => {
        const key = `clients.${name}`;
        if (name === "root" || !isText(/^[a-z]([-a-z0-9]*[a-z0-9])?$/, 40)(name)) {
            return [
                {
                    key,
                    value: name,
                    allowed: "a name other than root, of up to 40 characters of a-z 0-9 -, starting with a letter",
                },
            ];
        }
        return isRecord(client) ? problemsOf(key, client) : [{ key, value: client, allowed: SHAPE }];
    });
    return [...tooMany, ...invalid];
}

function problemsOf(key: string, client: Record<string, unknown>): Problem[] {
    const found = fieldProblems(key, client, FIELDS);
    const access = isListOf(isRecord, MAX_GRANTS)(client.access) ? (client.access as Record<string, unknown>[]) : [];
    const grants = access.flatMap((grant, n) => {
        const where = `${key}.access[${n}]`;
        if (isUnresolved(grant)) {
            return [];
        }
        const byPrefix = grant.prefix !== undefined;
        const byKey = grant.key !== undefined;
        return [
            ...fieldProblems(where, grant, GRANT),
            ...(byPrefix === byKey ? [{ key: where, value: grant, fix: "Set exactly one of prefix and key." }] : []),
            ...(grant.rangeEnd !== undefined && !(String(grant.rangeEnd) > String(grant.key ?? "\x7f"))
                ? [
                      {
                          key: `${where}.rangeEnd`,
                          value: grant.rangeEnd,
                          fix: "Set key too, and make rangeEnd sort after it.",
                      },
                  ]
                : []),
        ];
    });
    const isAdmin = client.admin === true;
    const noPermissions =
        client.access === undefined && !isAdmin
            ? [{ key, value: client, fix: "The client has no permissions. Set access or admin." }]
            : [];
    return [...found, ...grants, ...noPermissions];
}
