/** The objects that test the new storage, and the Job that waits for the test and makes way for the new StatefulSet. */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { namesOf, testVolumeName } from "../../names";
import { withDefaultResources } from "../../settings/formats/resources";
import { resolved, type Options } from "../../settings/options";
import { parseQuantity } from "../../settings/values/quantity";
import { JOB_KEYS, jobPod, scriptContainer } from "../pods/job-pod";
import { awaitedJob, backgroundJob } from "../pods/jobs";
import { jobEnvironment, scriptEnvironment, WITH_KUBECTL } from "../pods/pod";
import { JOB_POD_KEYS } from "../pods/templates";
import { variables, type Variables } from "../pods/variables";
import { scriptMounts } from "../pods/volumes";
import { annotationsOf, metadata } from "../shared/metadata";
import { migratedTemplate } from "./template";

const TEST_MOUNT = { name: "test-volume", mountPath: "/test-volume" };

/** Records on the Job which migration it has checked. */
export const CHECKED = "etcd-cluster/made-for";

export const testVolumeOf = ({ name, confirmStorageMigration }: Options): string =>
    testVolumeName(name, confirmStorageMigration!);

/** The variables that scripts/job/capacity.sh and its callers need. Empty without a migration. */
export function migrationVariables(options: Options): Variables {
    return options.confirmStorageMigration === undefined
        ? []
        : variables({
              STORAGE_MIGRATION: options.confirmStorageMigration,
              TEST_VOLUME: testVolumeOf(options),
              NEW_QUOTA_BYTES: resolved(options, ["quotaBackendBytes"], (plain) => String(plain.quotaBackendBytes)),
              NEW_VOLUME_BYTES: resolved(options, ["storageSize"], (plain) => String(parseQuantity(plain.storageSize))),
          });
}

/** Pulumi does not wait for the test PVC, because only the check can report why it is not bound. */
export function testPvc(options: Options): k8s.core.v1.PersistentVolumeClaimArgs {
    return {
        metadata: {
            ...metadata(options, testVolumeOf(options)),
            annotations: annotationsOf(options, { "pulumi.com/skipAwait": "true" }),
        },
        spec: migratedTemplate(options).spec,
    };
}

/** The test Job retries until it succeeds, so that the next `pulumi up` profits from a fix. */
export function testVolumeJob(options: Options): k8s.batch.v1.JobArgs {
    const name = testVolumeOf(options);
    const pod = resolved(options, JOB_POD_KEYS, (plain) =>
        jobPod(plain, "migration", {
            serviceAccountName: namesOf(options.name).storageCheck,
            automountServiceAccountToken: false,
            restartPolicy: "OnFailure",
            containers: [
                scriptContainer(plain, "migration/test-volume.sh", {
                    name: "test-volume",
                    volumeMounts: [...scriptMounts, TEST_MOUNT],
                }),
            ],
            volumes: [{ name: TEST_MOUNT.name, persistentVolumeClaim: { claimName: name } }],
        }),
    );
    return backgroundJob(options, "migration", name, pod);
}

/**
 * `request` is the resource version of the request ConfigMap, which holds the confirmation. So the Job runs again if the
 * confirmation was removed and set again, even if Pulumi never got to delete the Job in between.
 */
export function storageCheckJob(
    options: Options,
    token: pulumi.Input<string>,
    request: pulumi.Input<string>,
): k8s.batch.v1.JobArgs {
    const { storageCheck: name } = namesOf(options.name);
    const pod = resolved(options, JOB_KEYS, (plain) => {
        const container = scriptContainer(plain, "migration/check-storage.sh", {
            name: "check-storage",
            env: [
                ...scriptEnvironment(plain, token),
                ...jobEnvironment(),
                ...migrationVariables(plain),
                { name: "DESIRED_REPLICAS", value: String(plain.replicas) },
                { name: "TRIGGER", value: request },
            ],
            resources: withDefaultResources(WITH_KUBECTL, plain.helperResources),
        });
        return jobPod(plain, "migration", { serviceAccountName: name, containers: [container] });
    });
    return awaitedJob(options, "migration", name, pod, {
        annotations: { [CHECKED]: options.confirmStorageMigration! },
    });
}
