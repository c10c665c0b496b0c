/** What `clients` may be, and what it comes to with its defaults. */
import { EtcdClientLogin, EtcdRights, type EtcdClient } from "../../args";
import { isDnsLabel, isInteger, isListOf, isOneOf, isRecord, isText } from "../validation/checks";
import { brokenParts, type Parts } from "../validation/parts";
import type { Problem } from "../validation/problem";

/** Keys from `key` up to `end`, which is left out, or that one key alone; both are a zero byte for all there are, as etcd has it. */
export interface Grant {
    rights: EtcdRights;
    key: string;
    end?: string;
}

/** As the objects of Kubernetes and the users of etcd are made of it. */
export interface Client {
    name: string;
    login: EtcdClientLogin;
    namespace?: string;
    generations: number[];
    /** Everything there is, other users included. */
    admin: boolean;
    grants: Grant[];
}

const ALL = "\0";
const SHAPE = "a map of names to access, admin, login, namespace, generations";
const MOST_GRANTS = 50;

export function clientsOption({ clients = {} }: { clients?: Record<string, EtcdClient> }): Client[] {
    return Object.entries(clients).map(([name, { login, namespace, generations = [1], admin, access = [] }]) => ({
        name,
        login: login ?? EtcdClientLogin.Password,
        ...(namespace !== undefined && { namespace }),
        // `pulumi config` has texts in an object.
        generations: generations.map(Number),
        admin: String(admin) === "true",
        grants: merged(
            access.map(({ rights = EtcdRights.ReadWrite, prefix, key = "", rangeEnd }) => ({
                rights,
                ...(prefix === undefined
                    ? { key, ...(rangeEnd !== undefined && { end: rangeEnd }) }
                    : { key: prefix || ALL, end: endOf(prefix) }),
            })),
        ),
    }));
}

/** etcd has one right for a range, so one to read and one to write are the right to both. */
function merged(grants: Grant[]): Grant[] {
    const ranges = new Map<string, Grant>();
    for (const grant of grants) {
        const range = JSON.stringify([grant.key, grant.end]);
        const { rights = grant.rights } = ranges.get(range) ?? {};
        ranges.set(range, rights === grant.rights ? grant : { ...grant, rights: EtcdRights.ReadWrite });
    }
    return [...ranges.values()];
}

/** The first key behind all that begin like that. */
function endOf(prefix: string): string {
    return prefix === "" ? ALL : prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
}

const isSwitch = isOneOf(["true", "false"]);
const isNumber = (value: unknown) => isInteger(1, 999_999)(typeof value === "string" ? Number(value || NaN) : value);
const isGenerations = (value: unknown) =>
    isListOf(isNumber, 2)(value) &&
    (value as unknown[]).length > 0 &&
    new Set((value as unknown[]).map(Number)).size === (value as unknown[]).length;

const KEY = "1 to 512 printable ASCII characters without a space";
const isKey = isText(/^[!-~]+$/, 512);

const TOP: Parts = {
    access: { check: isListOf(isRecord, MOST_GRANTS), allowed: `a list of up to ${MOST_GRANTS} prefixes or keys` },
    admin: { check: (value) => isSwitch(String(value)), allowed: "true or false" },
    login: { check: isOneOf(Object.values(EtcdClientLogin)), allowed: "password or certificate" },
    namespace: { check: isDnsLabel, allowed: "the name of a namespace" },
    generations: { check: isGenerations, allowed: "a list of one or two different integers from 1 to 999999" },
};

const GRANT: Parts = {
    prefix: { check: isText(/^[!-~]*$/, 512), allowed: `${KEY}, or empty for all keys` },
    key: { check: isKey, allowed: KEY },
    rangeEnd: { check: isKey, allowed: KEY },
    rights: { check: isOneOf(Object.values(EtcdRights)), allowed: "read, write or readwrite" },
};

/** All that is wrong with it, each under its own key. */
export function clientProblems(value: unknown): Problem[] {
    if (!isRecord(value)) {
        return [{ key: "clients", value, allowed: SHAPE }];
    }
    return Object.entries(value).flatMap(([name, client]) => {
        const key = `clients.${name}`;
        if (name === "root" || !isText(/^[a-z]([-a-z0-9]*[a-z0-9])?$/, 40)(name)) {
            return [
                { key, value: name, allowed: "a name of up to 40 of a-z 0-9 -, beginning with a letter, but root" },
            ];
        }
        return isRecord(client) ? problemsOf(key, client) : [{ key, value: client, allowed: SHAPE }];
    });
}

function problemsOf(key: string, client: Record<string, unknown>): Problem[] {
    const found = brokenParts(key, client, TOP);
    const access = isListOf(isRecord, MOST_GRANTS)(client.access) ? (client.access as Record<string, unknown>[]) : [];
    const grants = access.flatMap((grant, n) => {
        const where = `${key}.access[${n}]`;
        const [byPrefix, byKey] = [grant.prefix !== undefined, grant.key !== undefined];
        return [
            ...brokenParts(where, grant, GRANT),
            ...(byPrefix === byKey ? [{ key: where, value: grant, allowed: "either prefix or key" }] : []),
            ...(grant.rangeEnd !== undefined && !(String(grant.rangeEnd) > String(grant.key ?? "\x7f"))
                ? [{ key: `${where}.rangeEnd`, value: grant.rangeEnd, allowed: "with key, and behind it" }]
                : []),
        ];
    });
    const isAdmin = String(client.admin) === "true";
    const useless =
        client.access === undefined && !isAdmin ? [{ key, value: client, allowed: "access, or admin" }] : [];
    return [...found, ...grants, ...useless];
}
