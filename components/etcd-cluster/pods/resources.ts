/** Merges a user's requests and limits with the defaults. */
import type { EtcdResources } from "../args";
import type { Plain } from "../util/unresolved";
import { parseQuantity } from "../config/quantity";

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
