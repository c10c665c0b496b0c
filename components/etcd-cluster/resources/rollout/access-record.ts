/** Finds in a preview the access that is taken away, for which the rollout will restart the members; see scripts/rollout/revocation.sh. */
import * as pulumi from "@pulumi/pulumi";

import { resolved } from "../../settings/options";
import { known } from "../../util/awaiting";
import { resourceHook } from "../../util/hooks";
import { findNarrowed, type Permissions } from "../clients/narrowing";
import type { Context } from "../shared/context";

/** The access that a rollout has applied. It is stored in state, so its field names must not change. */
export interface Access {
    auth: boolean;
    users: string[];
    clients: Permissions[];
    /** The fingerprint of the root password during a rotation. */
    rotation?: string;
}

type DesiredAccess = { [Key in keyof Omit<Access, "users">]: pulumi.Input<Access[Key]> } & {
    users: pulumi.Output<string>[];
};

/**
 * Returns the losses. The record follows the Job, so the preview after a failed update still compares with the access that was last
 * applied in full.
 */
export function registerAccessRecord(
    { name, options, parent }: Context,
    { users, rotation }: Pick<DesiredAccess, "users" | "rotation">,
    job: pulumi.Resource,
): Promise<string[]> {
    const clients = resolved(options, ["clients"], (plain) =>
        plain.clients.map((client) => ({ name: client.name, admin: client.admin, grants: client.grants })),
    );
    const auth = resolved(options, ["auth"], (plain) => plain.auth);
    const desired: DesiredAccess = { auth, users, clients, rotation };
    let losses: string[] = [];
    const compare = resourceHook(`${name}-revocation`, async ({ oldInputs }) => {
        const applied = await known<Access>(oldInputs?.input);
        losses = applied ? await listLosses(applied, desired) : [];
    });
    const record = new pulumi.Stash(
        `${name}-access`,
        { input: desired },
        { parent, dependsOn: [job], hooks: { beforeUpdate: [compare] } },
    );
    return known(record.urn).then(() => losses);
}

/** A user name or a fingerprint is unknown only if it is new. */
export async function listLosses(applied: Access, desired: DesiredAccess): Promise<string[]> {
    if ((await known(desired.auth)) === false) {
        return [];
    }
    const users = await Promise.all(desired.users.map((user) => known<string>(user)));
    const clients = await known<Permissions[]>(desired.clients);
    const rotation = await known<string>(desired.rotation);
    const isRotated = desired.rotation !== undefined && (rotation === undefined || rotation !== applied.rotation);
    return [
        ...(applied.auth ? [] : ["auth is turned on"]),
        ...applied.users.filter((user) => !users.includes(user)).map((user) => `the user ${user} is deleted`),
        ...findNarrowed(applied.clients, clients ?? []).map((client) => `the client ${client} loses permissions`),
        ...(clients === undefined && applied.users.length > 0
            ? ["a value of clients is not known yet, and may narrow access"]
            : []),
        ...(isRotated ? ["the root password changes"] : []),
    ];
}
