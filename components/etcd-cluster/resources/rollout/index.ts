/** Registers the rollout Job. `pulumi up` finishes when exactly the desired members run the new template and are Ready. */
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import { STAMP } from "../../names";
import { unknownOutput } from "../../util/sdk-internals";
import type { Clients } from "../clients";
import type { GeneratedValues, Prerequisites } from "../members";
import { allOf, type After, type Context, type Stage } from "../shared/context";
import { registerAccess } from "../shared/rbac";
import { rolloutJob } from "./job";
import { rolloutAccess } from "./rbac";
import { registerAccessRecord } from "./access-record";
import { runningVersion } from "./running-version";

/** What the other features have registered. */
type Registered = GeneratedValues &
    Prerequisites & { statefulSet: pulumi.Output<k8s.apps.v1.StatefulSet>; clients: Clients };

/** `version` is the etcd version that all members run once the Job has succeeded. `losses` is the access that it takes away. */
export function registerRollout(
    context: Context,
    { credentials, recovery, request, volumes, statefulSet, clients }: Registered,
    after: After<"applied" | "restorable" | "restored">,
): { rolledOut: Stage; version: pulumi.Output<string>; losses: Promise<string[]> } {
    const { name, options, parent } = context;
    const generation = statefulSet.apply(({ metadata }) =>
        pulumi
            .all([metadata.generation, metadata.annotations[STAMP]])
            .apply(([current, stamped]) => generationToRollOut(current, stamped)),
    );
    const trigger = {
        generation,
        request: context.applied(request).metadata.resourceVersion,
        recovery,
        storageSize: volumes.resizedTo,
        rotation: credentials.rotation,
    };
    const own = registerAccess(`${name}-rollout`, rolloutAccess(options), parent);
    const manifest = rolloutJob(options, credentials.initialClusterToken, trigger, clients.logins);
    const job = new k8s.batch.v1.Job(`${name}-rollout`, manifest, {
        parent,
        dependsOn: [...allOf(after), ...clients.userList, ...own],
    });
    const losses = registerAccessRecord(
        context,
        { users: clients.logins?.users ?? [], rotation: credentials.rotation },
        job,
    );
    return { rolledOut: [job], version: runningVersion(context, job), losses };
}

function generationToRollOut(current: number | undefined, stamped: string | undefined): pulumi.Output<number> {
    // The provider skips the dry run of a StatefulSet with an unknown input.
    if (current === undefined && pulumi.runtime.isDryRun()) {
        return unknownOutput();
    }
    // Pulumi sees the generation that the stamp causes only after a refresh, which must not rerun the rollout.
    return pulumi.output(stamped === String(current) ? current! - 1 : current!);
}
