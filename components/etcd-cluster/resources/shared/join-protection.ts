/** Members that have joined another cluster hold its votes. Until the old members have left, they must neither stop nor be cut off. */
import type * as pulumi from "@pulumi/pulumi";

import { resolved, type Options } from "../../settings/options";
import { known } from "../../util/awaiting";
import { isUnresolved } from "../../util/unresolved";

export const isJoining = (options: Options) =>
    resolved(options, ["joinExisting"], ({ joinExisting }) => joinExisting.length > 0 || undefined);

/** Registers a resource with `protect` while `joinExisting` is set. That option cannot be an Output. */
export function protectedDuringJoin<T>(
    options: Options,
    register: (opts: pulumi.ResourceOptions) => T,
): T | Promise<T> {
    const joining = isJoining(options);
    const registerWith = (protect: unknown) => register(protect === true ? { protect } : {});
    return isUnresolved(joining) ? known(joining).then(registerWith) : registerWith(joining);
}
