/** The objects that test the new storage, and the Job that waits for the test and makes way for the new StatefulSet. */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import type { EtcdOptions } from "../config/options";
import { withDefaultResources } from "../pods/resources";
import { parseQuantity } from "../config/quantity";
import { namesOf, rolloutLabelsOf, testVolumeName } from "../names";
import { AWAITED, ONE_TRY } from "../pods/jobs";
import { jobPod, scriptContainer } from "../pods/job-pod";
import { labelled, metadata, NOT_AWAITED } from "../shared/metadata";
import { jobEnvironment, scriptEnvironment, SMALL, WITH_KUBECTL } from "../pods/pod";
import type { Scripts } from "../shared/scripts";
import { podVolumes, scriptMounts } from "../pods/volumes";
import { migratedTemplate } from "./template";

const TEST_MOUNT = { name: "test-volume", mountPath: "/test-volume" };

/** Records on the Job which migration it has checked. */
export const CHECKED = "etcd-cluster/made-for";

/** The name of the test PVC and of the Job that writes to it. */
export const testVolumeOf = ({ name, confirmStorageMigration }: EtcdOptions): string =>
    testVolumeName(name, confirmStorageMigration!);

/** The variables that scripts/job/capacity.sh and its callers need. Empty without a migration. */
export function migrationVariables(options: EtcdOptions): k8s.types.input.core.v1.EnvVar[] {
    return options.confirmStorageMigration === undefined
        ? []
        : [
              { name: "STORAGE_MIGRATION", value: options.confirmStorageMigration },
              { name: "TEST_VOLUME", value: testVolumeOf(options) },
              { name: "NEW_QUOTA_BYTES", value: String(options.quotaBackendBytes) },
              { name: "NEW_VOLUME_BYTES", value: String(parseQuantity(options.storageSize)) },
          ];
}

/** Pulumi does not wait for it, because only the check can report why it is not bound. */
export function testPvc(options: EtcdOptions): k8s.core.v1.PersistentVolumeClaimArgs {
    return {
        metadata: { ...metadata(options, testVolumeOf(options)), annotations: { "pulumi.com/skipAwait": "true" } },
        spec: migratedTemplate(options).spec,
    };
}

/** Retries until it succeeds, so that the next `pulumi up` profits from a fix. */
export function testVolumeJob(options: EtcdOptions, scripts: Scripts): k8s.batch.v1.JobArgs {
    const name = testVolumeOf(options);
    const container = scriptContainer(options, "migration/test-volume.sh", {
        name: "test-volume",
        image: options.toolboxImage,
        resources: withDefaultResources(SMALL, options.helperResources),
        volumeMounts: [...scriptMounts, TEST_MOUNT],
    });
    const labels = rolloutLabelsOf(options.name);
    return {
        metadata: {
            ...metadata(options, name),
            labels: labelled(options, labels, "migration"),
            annotations: NOT_AWAITED,
        },
        spec: {
            backoffLimit: 1000,
            template: jobPod(options, "migration", labels, {
                serviceAccountName: namesOf(options.name).storageCheck,
                automountServiceAccountToken: false,
                restartPolicy: "OnFailure",
                containers: [container],
                volumes: [
                    ...podVolumes(options, scripts, scriptMounts),
                    { name: TEST_MOUNT.name, persistentVolumeClaim: { claimName: name } },
                ],
            }),
        },
    };
}

/**
 * `request` is the resource version of the request ConfigMap, which holds the confirmation. So the Job runs again if that was
 * removed and set again, even if Pulumi never got to delete the Job in between.
 */
export function storageCheckJob(
    options: EtcdOptions,
    scripts: Scripts,
    initialClusterToken: pulumi.Input<string>,
    request: pulumi.Input<string>,
): k8s.batch.v1.JobArgs {
    const { storageCheck: name } = namesOf(options.name);
    const container = scriptContainer(options, "migration/check-storage.sh", {
        name: "check-storage",
        image: options.toolboxImage,
        env: [
            ...scriptEnvironment(options, initialClusterToken),
            ...jobEnvironment(),
            ...migrationVariables(options),
            { name: "WANTED_REPLICAS", value: String(options.replicas) },
            { name: "OCCASION", value: request },
        ],
        resources: withDefaultResources(WITH_KUBECTL, options.helperResources),
        volumeMounts: scriptMounts,
    });
    // With the rollout's labels, the NetworkPolicy lets the pod read the members' metrics.
    const labels = rolloutLabelsOf(options.name);
    return {
        metadata: {
            ...metadata(options, name),
            labels: labelled(options, labels, "migration"),
            annotations: { ...AWAITED, [CHECKED]: options.confirmStorageMigration! },
        },
        spec: {
            ...ONE_TRY,
            template: jobPod(options, "migration", labels, {
                serviceAccountName: name,
                containers: [container],
                volumes: podVolumes(options, scripts, scriptMounts),
            }),
        },
    };
}
