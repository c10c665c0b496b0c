/**
 * Registers a storage migration, while `confirmStorageMigration` is set. A Job checks the new storage and orphans the pods, Pulumi
 * replaces the StatefulSet, and the rollout replaces the volumes.
 */
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import { testVolumeName } from "../../names";
import { allOf, type After, type Context, type Stage } from "../shared/context";
import { registerAccess } from "../shared/rbac";
import { CHECKED, storageCheckJob, testPvc, testVolumeJob } from "./jobs";
import { storageCheckAccess, volumeAccess } from "./rbac";
import { recordMigration } from "./template";

export function registerStorageMigration(
    context: Context,
    initialClusterToken: pulumi.Output<string>,
    request: k8s.core.v1.ConfigMap,
    after: After<"prepared" | "backedUp" | "secretChecked">,
): Stage {
    const { name, options, parent } = context;
    const { confirmStorageMigration: target } = options;
    if (target === undefined) {
        return [];
    }
    const { role, binding } = volumeAccess(options);
    const access = [
        ...registerAccess(`${name}-storage`, storageCheckAccess(options), parent),
        new k8s.rbac.v1.ClusterRole(`${name}-volumes`, role, { parent }),
        new k8s.rbac.v1.ClusterRoleBinding(`${name}-volumes`, binding, { parent }),
    ];
    // A new name for each target, because a PVC cannot be deleted before the pod that used it.
    const test = testVolumeName(name, target);
    const pvc = new k8s.core.v1.PersistentVolumeClaim(test, testPvc(options), { parent });
    const written = new k8s.batch.v1.Job(test, testVolumeJob(options), {
        parent,
        dependsOn: [pvc, ...access, ...allOf(after)],
    });
    const manifest = storageCheckJob(options, initialClusterToken, context.applied(request).metadata.resourceVersion);
    const check = new k8s.batch.v1.Job(`${name}-storage`, manifest, { parent, dependsOn: [written, ...allOf(after)] });
    const succeeded = whenSucceeded(check, target);
    return [
        succeeded,
        recordMigration(
            context,
            succeeded.apply((job) => [job]),
        ),
    ];
}

/**
 * With `--target`, the engine may skip the Job and report an earlier result. Replacing the StatefulSet then would delete its pods.
 * This is a dependency and not an input, because the engine replaces a resource with a Job that its inputs come from.
 */
const whenSucceeded = (job: k8s.batch.v1.Job, target: string): pulumi.Output<pulumi.Resource> =>
    pulumi.runtime.isDryRun()
        ? pulumi.output<pulumi.Resource>(job)
        : pulumi.all([job.metadata, job.status]).apply(([metadata, status]): pulumi.Resource => {
              if (metadata?.annotations?.[CHECKED] !== target || !status?.succeeded) {
                  throw new pulumi.RunError(
                      "the new storage has not been checked, so the StatefulSet was not replaced. Run pulumi up without --target.",
                  );
              }
              return job;
          });
