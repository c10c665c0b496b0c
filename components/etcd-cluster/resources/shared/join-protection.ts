/** Members that have joined another cluster hold its votes. Until the old members have left, they must neither stop nor be cut off. */
import type * as pulumi from "@pulumi/pulumi";

import type { Guard } from "../../update/guards/guard";
import { resolved, type Options } from "../../settings/options";
import { isUnresolved, known } from "../../util/unresolved";

const isJoining = (options: Options) =>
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

/** Only the cluster knows whether the setting may be removed, so preflight/old-members.ts compares this input. */
export const JOIN_GUARD: Guard = {
    record: (options) => ({ isJoining: isJoining(options) }),
    refusals: () => [],
};
