/** Registers the rollout Job. `pulumi up` finishes when exactly the desired members run the new template and are Ready. */
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import type { Clients } from "../clients";
import type { EtcdOptions } from "../config/options";
import type { GeneratedValues, Prerequisites } from "../members";
import { namesOf, STAMP } from "../names";
import type { Context } from "../shared/context";
import { registerAccess } from "../shared/rbac";
import { registerScripts, scriptsFor } from "../shared/scripts";
import { workload } from "../shared/workload";
import { pvcMetadata, rolloutJob, type Trigger } from "./job";
import { rolloutAccess } from "./rbac";
import { runningVersion } from "./running-version";

export interface Rollout {
    job: k8s.batch.v1.Job;
    /** The etcd version that all members run once the Job has succeeded. */
    version: pulumi.Output<string>;
}

/** `dependsOn` lists the resources of other features that the rollout must wait for. */
export function registerRollout(
    context: Context,
    { credentials, recovery }: GeneratedValues,
    { request, volumes }: Prerequisites,
    statefulSet: pulumi.Output<k8s.apps.v1.StatefulSet>,
    { userList, logins }: Clients,
    dependsOn: pulumi.Resource[],
): Rollout {
    const { name, options, parent } = context;
    // Pulumi sees the generation that the stamp causes only after a refresh, which must not rerun the rollout.
    const generation = statefulSet.apply(({ metadata }) =>
        pulumi
            .all([metadata.generation, metadata.annotations[STAMP]])
            .apply(([current, stamped]) => (stamped === String(current) ? current - 1 : current)),
    );
    // The keys and their order are hashed. Changing either reruns the rollout of every existing stack.
    const trigger = (plain: EtcdOptions): Trigger => ({
        generation,
        request: request.metadata.resourceVersion,
        recovery,
        acceptVolumes: plain.acceptVolumes,
        storageSize: volumes.resizedTo,
        rotation: credentials.rotation,
        clients: plain.clients,
        pvcMetadata: pvcMetadata(plain),
    });
    const scripts = registerScripts(context, "rollout");
    const access = registerAccess(`${name}-rollout`, rolloutAccess(options), parent);
    const job = new k8s.batch.v1.Job(
        `${name}-rollout`,
        workload(options, namesOf(options.name).rollout, (plain) =>
            rolloutJob(plain, scriptsFor("rollout"), credentials.initialClusterToken, trigger(plain), logins),
        ),
        { parent, dependsOn: [statefulSet, ...dependsOn, ...userList, scripts, ...access] },
    );
    return { job, version: runningVersion(context, job) };
}
