/** Compares the permissions of clients. scripts/rollout/grants.sh has the same rule, and decides about the restarts. */
import type { Client } from "../../settings/formats/clients";
import { covers } from "../../settings/formats/grants";

export type Permissions = Pick<Client, "name" | "admin" | "grants">;

/** The names of the clients that remain, but lose a permission. */
export function findNarrowed(before: Permissions[], after: Permissions[]): string[] {
    const isNarrowed = ({ name, admin, grants }: Permissions): boolean => {
        const old = before.find((each) => each.name === name);
        return old !== undefined && !admin && (old.admin || !covers(grants, old.grants));
    };
    return after.filter(isNarrowed).map(({ name }) => name);
}
