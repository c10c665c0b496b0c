/**
 * The Job that brings the members to a new revision, one at a time, and waits until the wanted members are all there. A
 * StatefulSet's own rolling update looks at the pod that it has just replaced and at no other; with OnDelete it replaces nothing,
 * and scripts/rollout/rollout.sh decides. A Job goes on when `pulumi up` is killed, and its failure is that of `pulumi up`.
 */
import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { createHash } from "crypto";

import { madeFor } from "./running-version";
import { namesOf, rolloutLabelsOf } from "../names";
import type { EtcdOptions } from "../config/options";
import { completed } from "../config/resources";
import type { Client } from "../config/settings/client-options";
import { MOST_REPLICAS } from "../config/settings/members";
import { AWAITED, ONE_TRY } from "../shared/awaited-job";
import { certificateObjects } from "../tls/cert-manager";
import { jobPod, scriptContainer } from "../shared/job-pod";
import { labelled, metadata } from "../shared/metadata";
import { jobEnvironment, POD_UID, scriptEnvironment, SMALL } from "../shared/pod";
import type { Scripts } from "../shared/scripts";
import { jobMounts, podVolumes, scriptMounts } from "../shared/volumes";

const RESOURCES = { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "256Mi" } };

/** A net below the patience of rollout/rollout.sh, ten minutes in which nothing gets better: nine members that each take all of it, and more. */
const DEADLINE_SECONDS = 4 * 3600;

/**
 * What a new Job is made for: the StatefulSet has another spec than before, whoever changed it and whoever took that back, there is a
 * request to recover or to take volumes as they are, another size of the volumes, other clients, or a new password.
 */
export interface Occasion {
    /** Of the object itself: Kubernetes counts every change of its spec. */
    generation: pulumi.Input<number>;
    /** Version of the ConfigMap with the request. It changes when a request is unset, also one whose restore failed before any rollout ran. */
    request?: pulumi.Input<string>;
    recovery?: pulumi.Output<string>;
    acceptVolumes?: string;
    storageSize?: pulumi.Output<string | undefined>;
    clients?: Client[];
    rotation?: pulumi.Output<string>;
}

export function rollout(
    options: EtcdOptions,
    scripts: Scripts,
    initialClusterToken: pulumi.Input<string>,
    occasion: Occasion,
): k8s.batch.v1.JobArgs {
    const names = namesOf(options.name);
    const env = [
        ...scriptEnvironment(options, initialClusterToken),
        ...jobEnvironment(),
        { name: "MOST_REPLICAS", value: String(MOST_REPLICAS) },
        ...certificates(options),
    ];
    return {
        metadata: {
            ...metadata(options, names.rollout),
            labels: labelled(options, rolloutLabelsOf(options.name), "rollout"),
            annotations: { ...AWAITED, ...madeFor(options) },
        },
        spec: {
            ...ONE_TRY,
            activeDeadlineSeconds: DEADLINE_SECONDS,
            template: jobPod(options, "rollout", rolloutLabelsOf(options.name), {
                serviceAccountName: names.rollout,
                containers: [
                    scriptContainer(options, "rollout/rollout.sh", {
                        name: "rollout",
                        image: options.image,
                        env: [...env, { name: "OCCASION", value: pulumi.output(occasion).apply(hash) }],
                        resources: completed(RESOURCES, options.helperResources),
                        volumeMounts: jobMounts(options),
                    }),
                    // In the image that the toolbox comes from: when that of etcd cannot be pulled, nobody else would end the Job.
                    scriptContainer(options, "rollout/watch.sh", {
                        name: "watch",
                        image: options.toolboxImage,
                        env: [...env, POD_UID],
                        resources: completed(SMALL, options.helperResources),
                        volumeMounts: scriptMounts,
                        // The verdict is that of the other one.
                        terminationMessagePolicy: undefined,
                    }),
                ],
                volumes: podVolumes(options, scripts, jobMounts(options), options.tls === "cert-manager"),
            }),
        },
    };
}

/** The Certificates that cert-manager issues, the members' one last: the rollout waits for them, for it can read why there is none. */
function certificates(options: EtcdOptions): k8s.types.input.core.v1.EnvVar[] {
    if (options.tls !== "cert-manager") {
        return [];
    }
    return [{ name: "CERTIFICATES", value: certificateObjects(options).join(" ") }];
}

const hash = (occasion: unknown) => createHash("sha256").update(JSON.stringify(occasion)).digest("hex").slice(0, 16);
