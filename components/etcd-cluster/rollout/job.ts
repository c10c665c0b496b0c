/**
 * The Job that moves the members to a new revision, one at a time, and waits until all desired members are Ready. A
 * StatefulSet's own rolling update checks only the pod that it has just replaced, so the StatefulSet uses OnDelete and
 * scripts/rollout/rollout.sh decides. The Job continues if `pulumi up` is killed. If the Job fails, `pulumi up` fails.
 */
import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { createHash } from "crypto";

import type { Logins } from "../clients";
import { targetAnnotation } from "./running-version";
import { namesOf, rolloutLabelsOf } from "../names";
import type { EtcdOptions } from "../config/options";
import { withDefaultResources } from "../pods/resources";
import type { Client } from "../clients/fields";
import { MAX_REPLICAS } from "../members/settings";
import { confirmationOf } from "../storage/target";
import { AWAITED, ONE_TRY } from "../pods/jobs";
import { migrationVariables } from "../storage/jobs";
import { certificateObjects } from "../tls/cert-manager";
import { jobPod, scriptContainer } from "../pods/job-pod";
import { labelled, metadata } from "../shared/metadata";
import { jobEnvironment, POD_UID, scriptEnvironment, SMALL, WITH_KUBECTL } from "../pods/pod";
import type { Scripts } from "../shared/scripts";
import { podVolumes, rootLoginMounts, scriptMounts, SECRET_MODE } from "../pods/volumes";

/**
 * A backstop for rollout.sh, which gives up after ten minutes without progress. It allows more than that for each of
 * nine members.
 */
const DEADLINE_SECONDS = 4 * 3600;

/** A change to any of these values replaces the Job, and so runs a new rollout. */
export interface Trigger {
    /**
     * The StatefulSet's generation. Kubernetes increments it for every change to the spec, including new member
     * scripts, a change made with kubectl, and a revert.
     */
    generation: pulumi.Input<number>;
    /**
     * The resource version of the request ConfigMap. It changes when a request is unset, even if its restore failed
     * before a rollout ran.
     */
    request?: pulumi.Input<string>;
    recovery?: pulumi.Output<string>;
    acceptVolumes?: string;
    storageSize?: pulumi.Output<string | undefined>;
    clients?: Client[];
    rotation?: pulumi.Output<string>;
    pvcMetadata?: string;
}

export function rolloutJob(
    options: EtcdOptions,
    scripts: Scripts,
    initialClusterToken: pulumi.Input<string>,
    trigger: Trigger,
    logins?: Logins,
): k8s.batch.v1.JobArgs {
    const names = namesOf(options.name);
    const userList = userListVolume(logins);
    const env = [
        ...scriptEnvironment(options, initialClusterToken),
        ...jobEnvironment(),
        { name: "MOST_REPLICAS", value: String(MAX_REPLICAS) },
        ...certificateVariables(options),
        ...loginVariables(options, logins),
        ...migrationVariables(options),
        { name: "STORAGE_TARGET", value: confirmationOf(options) },
        ...(trigger.pvcMetadata === undefined ? [] : [{ name: "PVC_METADATA", value: trigger.pvcMetadata }]),
    ];
    const occasions = [
        { name: "OCCASION", value: pulumi.output(trigger).apply(hash) },
        // If an earlier rollout has finished with this value, only `clients` has changed, and a quorum is enough.
        { name: "MEMBERS_OCCASION", value: pulumi.output({ ...trigger, clients: undefined }).apply(hash) },
    ];
    return {
        metadata: {
            ...metadata(options, names.rollout),
            labels: labelled(options, rolloutLabelsOf(options.name), "rollout"),
            annotations: { ...AWAITED, ...targetAnnotation(options) },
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
                        env: [...env, ...occasions],
                        resources: withDefaultResources(WITH_KUBECTL, options.helperResources),
                        volumeMounts: [...rootLoginMounts(options), ...userList.mounts],
                    }),
                    // Runs in the toolbox image, so that it can fail the Job when the etcd image cannot be pulled.
                    scriptContainer(options, "rollout/watch.sh", {
                        name: "watch",
                        image: options.toolboxImage,
                        env: [...env, POD_UID],
                        resources: withDefaultResources(SMALL, options.helperResources),
                        volumeMounts: scriptMounts,
                        // Only the rollout container reports the result.
                        terminationMessagePolicy: undefined,
                    }),
                ],
                volumes: [
                    ...podVolumes(options, scripts, rootLoginMounts(options), awaitsCertificate(options)),
                    ...userList.volumes,
                ],
            }),
        },
    };
}

/**
 * The cert-manager Certificates that the rollout waits for, with the members' last. Unlike the provider, the rollout
 * can report why one was not issued.
 */
function certificateVariables(options: EtcdOptions): k8s.types.input.core.v1.EnvVar[] {
    if (!awaitsCertificate(options)) {
        return [];
    }
    return [{ name: "CERTIFICATES", value: certificateObjects(options).join(" ") }];
}

/** In a migration, Pulumi waits for the certificate instead, before the StatefulSet changes. */
const awaitsCertificate = ({ tls, tlsMigration }: EtcdOptions): boolean =>
    tls === "cert-manager" && tlsMigration === undefined;

/** The PVCs' labels and annotations as scripts/rollout/metadata.sh expects them. Undefined if there are none. */
export function pvcMetadata({ pvcLabels, pvcAnnotations }: EtcdOptions): string | undefined {
    const fields = `"labels":${JSON.stringify(pvcLabels)},"annotations":${JSON.stringify(pvcAnnotations)},`;
    return Object.keys({ ...pvcLabels, ...pvcAnnotations }).length === 0
        ? undefined
        : Buffer.from(fields).toString("base64");
}

/** Identifies the desired users and permissions without their passwords; see scripts/rollout/logins.sh. */
function loginVariables({ clients }: EtcdOptions, logins?: Logins): k8s.types.input.core.v1.EnvVar[] {
    const value = logins && pulumi.all(logins.users).apply((names) => [hash(clients), ...names].join(" "));
    return value === undefined ? [] : [{ name: "LOGINS", value }];
}

/** The list of application users that the rollout creates. Empty without `clients`. */
function userListVolume(logins?: Logins) {
    if (logins === undefined) {
        return { mounts: [], volumes: [] };
    }
    return {
        mounts: [{ name: "clients", mountPath: "/secrets/clients", readOnly: true }],
        volumes: [{ name: "clients", secret: { secretName: logins.secretName, defaultMode: SECRET_MODE } }],
    };
}

const hash = (trigger: unknown) => createHash("sha256").update(JSON.stringify(trigger)).digest("hex").slice(0, 16);
