/** Compares sets of permissions by the keys that they allow. */
import type { Grant } from "./clients";

/** Sorts after every key, because each character stands for one byte. */
const AFTER_ALL_KEYS = "\uffff";

function endOf({ key, end }: Grant): string {
    return end === "\0" ? AFTER_ALL_KEYS : (end ?? `${key}\0`);
}

/** Whether the grants leave no gap from `from` up to `to`. As in etcd, adjacent ranges add up. */
function spans(grants: Grant[], from: string, to: string): boolean {
    if (from >= to) {
        return true;
    }
    const first = grants.find((grant) => grant.key <= from && from < endOf(grant));
    return first !== undefined && spans(grants, endOf(first), to);
}

/** Whether `after` allows everything that `before` allows. */
export function covers(after: Grant[], before: Grant[]): boolean {
    return ["read", "write"].every((right) => {
        const allows = ({ rights }: Grant): boolean => rights.includes(right);
        return before.filter(allows).every((grant) => spans(after.filter(allows), grant.key, endOf(grant)));
    });
}
