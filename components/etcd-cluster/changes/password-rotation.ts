/** A rotation of the root password must have reached etcd before the previous password leaves the Secret: it may be the only valid one. */
import { namesOf } from "../names";

type Inputs = Record<string, unknown>;

/** One sentence if `after` drops previousRootPassword too early. `settled`: whether the last `pulumi up` succeeded. */
export function rotationRefusals(before: Inputs, after: Inputs, settled: boolean): string[] {
    if (settled || before.previousRootPassword === undefined || after.previousRootPassword !== undefined) {
        return [];
    }
    const secret = namesOf(String(before.name)).rootPasswordSecret;
    return [
        `  previousRootPassword cannot be removed yet: the last pulumi up failed, so it may still be the only password that etcd accepts. Set it again from the Secret, and remove it after a pulumi up that succeeds:\n    kubectl -n ${String(before.namespace)} get secret ${secret} -o 'go-template={{.data.previous | base64decode}}' | pulumi config set --secret previousRootPassword`,
    ];
}
