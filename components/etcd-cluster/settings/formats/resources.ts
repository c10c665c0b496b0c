/** Requests and limits: their validation, and how they merge with the defaults. */
import type { Plain } from "../../util/unresolved";
import type { EtcdResources } from "../types/pods";
import { atLeast, isRecord, type Check } from "../values/checks";
import { unknownFields } from "../values/fields";
import type { Problem } from "../values/problem";
import { parseQuantity } from "../values/quantity";
import { fieldsOf, mapOf, type Rule } from "../values/respell";
import { cpus, size } from "../values/scalar-spelling";
import type { Key } from "../values/setting";

export type Resources = Plain<EtcdResources>;
type List = Record<string, string>;

/**
 * Fills in omitted values from `defaults`, adjusted so that no request exceeds its limit. A user can therefore set a single
 * value, and the container still has the requests and limits that a ResourceQuota may require.
 */
export function withDefaultResources(defaults: Resources, given: Resources = {}): { requests: List; limits: List } {
    const requests = bounded(defaults.requests, given.limits, Math.min);
    const limits = bounded(defaults.limits, given.requests, Math.max);
    return { requests: { ...requests, ...given.requests }, limits: { ...limits, ...given.limits } };
}

/**
 * For each resource, `choose` picks between the default and the user's opposite value (the limit for a request, and vice versa).
 */
function bounded(defaults: List = {}, others: List = {}, choose: (a: number, b: number) => number): List {
    const entries = Object.entries(defaults).map(([name, value]) => {
        const other = others[name];
        const chosen = other === undefined || choose(amount(value), amount(other)) === amount(value) ? value : other;
        return [name, chosen];
    });
    return Object.fromEntries(entries) as List;
}

const amount = (quantity: string) => parseQuantity(quantity)!;

const RESOURCE_NAMES = ["cpu", "memory", "ephemeral-storage"];

/** With less memory, etcd and the scripts' kubectl are OOM-killed at startup. */
const MIN_MEMORY = 128 * 2 ** 20;

/** The smallest quantity in Kubernetes is 1n. */
const isResourceQuantity = atLeast(1e-9);

const limitCheck = (name: string): Check => (name === "memory" ? atLeast(MIN_MEMORY) : isResourceQuantity);

const isResources: Check = (value) =>
    isRecord(value) &&
    Object.keys(value).every((key) => key === "requests" || key === "limits") &&
    isResourceList(value.requests, () => isResourceQuantity) &&
    isResourceList(value.limits, limitCheck);

const isResourceList = (list: unknown, checkOf: (name: string) => Check) =>
    list === undefined ||
    (isRecord(list) &&
        Object.entries(list).every(([name, quantity]) => RESOURCE_NAMES.includes(name) && checkOf(name)(quantity)));

const quantities: Rule = {
    check: isRecord,
    spelling: mapOf((name) => ({ check: isResourceQuantity, spelling: name === "cpu" ? cpus : size })),
};

function unknownResources(path: string, value: unknown): Problem[] {
    const lists = ["requests", "limits"];
    return [
        ...unknownFields(path, value, lists),
        ...lists.flatMap((list) => unknownFields(`${path}.${list}`, isRecord(value) && value[list], RESOURCE_NAMES)),
    ];
}

function invalidQuantities(path: string, resources: unknown, list: "requests" | "limits"): Problem[] {
    const given = isRecord(resources) && resources[list];
    return Object.entries(isRecord(given) ? given : {}).flatMap(([name, value]) => {
        const check = list === "limits" ? limitCheck(name) : isResourceQuantity;
        const allowed =
            check === isResourceQuantity ? "a positive Kubernetes quantity" : "a Kubernetes quantity of at least 128Mi";
        const isInvalid = RESOURCE_NAMES.includes(name) && !check(value);
        return isInvalid ? [{ key: `${path}.${list}.${name}`, value, allowed }] : [];
    });
}

/** The part of a setting that takes requests and limits. */
export const resourcesSetting = (key: Key) =>
    ({
        kind: "object",
        type: "EtcdResources",
        examples: [{ limits: { cpu: "2" } }, { requests: { cpu: "3" } }],
        check: isResources,
        spelling: fieldsOf({ requests: quantities, limits: quantities }),
        problems: (value: unknown) => [
            ...unknownResources(key, value),
            ...invalidQuantities(key, value, "requests"),
            ...invalidQuantities(key, value, "limits"),
        ],
        allowed:
            "requests and limits, each a map of cpu, memory or ephemeral-storage to positive quantities, with a memory limit of at least 128Mi",
    }) as const;
