/** A rotation of the root password must have reached etcd before the previous password leaves the Secret: it may be the only valid one. */
import { namesOf } from "../../names";
import type { Recorded } from "../../resources/shared/context";
import type { Change } from "./guard";

/**
 * One message if `after` drops the previous password too early, by removing it or by starting another rotation. Correcting only
 * that password is allowed, because it is the fix for a wrong one. `succeeded` refers to the last `pulumi up`.
 */
export function rotationRefusals({ before, after, succeeded, kubectl }: Omit<Change, "outputs" | "cleanup">): string[] {
    const previous = before.previousRootPassword;
    const isKept = previous === after.previousRootPassword || previous === after.rootPassword;
    const isCorrected = after.previousRootPassword !== undefined && after.rootPassword === before.rootPassword;
    if (succeeded || previous === undefined || isKept || isCorrected) {
        return [];
    }
    const secret = namesOf(String(before.name)).rootPasswordSecret;
    return [
        `  previousRootPassword cannot be removed or replaced yet: the last pulumi up failed, so it may still be the only password that etcd accepts. Set it again from the Secret, and remove it after a pulumi up that succeeds:\n    ${kubectl} get secret ${secret} -o 'go-template={{.data.previous | base64decode}}' | pulumi config set --secret previousRootPassword`,
    ];
}

/**
 * Whether this is a valid password rotation: `previousRootPassword` is etcd's current password, so the pods can log in and
 * replace it. `known` is the `rootPassword` output of the last `pulumi up`, which is missing if that update failed.
 */
export function isValidRotation(oldInputs: Recorded, newInputs: Recorded, known: unknown): boolean {
    const { previousRootPassword: previous } = newInputs;
    return previous !== undefined && previous === (known ?? oldInputs.rootPassword);
}
