/** Compares the permissions of clients. scripts/rollout/grants.sh has the same rule, and decides about the restarts. */
import type { Client, Grant } from "../../settings/formats/clients";

export type Permissions = Pick<Client, "name" | "admin" | "grants">;

/** Sorts after every key, because keys are ASCII. */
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

/** The names of the clients that remain, but lose a permission. */
export function findNarrowed(before: Permissions[], after: Permissions[]): string[] {
    const isNarrowed = ({ name, admin, grants }: Permissions): boolean => {
        const old = before.find((each) => each.name === name);
        return old !== undefined && !admin && (old.admin || !covers(grants, old.grants));
    };
    return after.filter(isNarrowed).map(({ name }) => name);
}
