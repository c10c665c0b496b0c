/**
 * The Job that moves the members to a new revision, one at a time, and waits until all desired members are Ready. A
 * StatefulSet's own rolling update checks only the pod that it has just replaced, so the StatefulSet uses OnDelete and
 * scripts/rollout/rollout.sh decides. The Job continues if `pulumi up` is killed. If the Job fails, `pulumi up` fails.
 */
import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { createHash } from "crypto";

import { MAX_REPLICAS, namesOf } from "../../names";
import { withDefaultResources } from "../../settings/formats/resources";
import { confirmationOf, TARGET_KEYS } from "../../settings/formats/storage-target";
import { resolved, type Options, type OptionsIn } from "../../settings/options";
import { loginsVariable, userListVolume, type Logins } from "../clients/logins";
import { JOB_KEYS, jobPod, scriptContainer, volumesOf } from "../pods/job-pod";
import { awaitedJob } from "../pods/jobs";
import { jobEnvironment, POD_UID, scriptEnvironment, WITH_KUBECTL } from "../pods/pod";
import { variables } from "../pods/variables";
import { rootLoginMounts } from "../pods/volumes";
import { migrationVariables } from "../storage/jobs";
import { certificateObjects, certificateSettings } from "../tls/cert-manager";
import { settingsAnnotation } from "./published-settings";
import { targetAnnotation } from "./running-version";

/**
 * A backstop for rollout.sh, which gives up after ten minutes without progress. It allows more than that for each of
 * nine members.
 */
const DEADLINE_SECONDS = 4 * 3600;

/** A change to any of these values, or to ROLLOUT_KEYS, replaces the Job, and so runs a new rollout. */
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
    storageSize?: pulumi.Output<string | undefined>;
    rotation?: pulumi.Output<string>;
}

const ROLLOUT_KEYS = [...JOB_KEYS, ...TARGET_KEYS, "clients", "acceptVolumes", "pvcLabels", "pvcAnnotations"] as const;
type RolloutOptions = OptionsIn<typeof ROLLOUT_KEYS>;

export function rolloutJob(
    options: Options,
    token: pulumi.Input<string>,
    trigger: Trigger,
    logins?: Logins,
): k8s.batch.v1.JobArgs {
    const pod = resolved(options, ROLLOUT_KEYS, (plain) => rolloutPod(plain, token, trigger, logins));
    const waiting = {
        deadlineSeconds: DEADLINE_SECONDS,
        annotations: { ...targetAnnotation(options), ...settingsAnnotation(options) },
    };
    return awaitedJob(options, "rollout", namesOf(options.name).rollout, pod, waiting);
}

function rolloutPod(
    options: RolloutOptions,
    token: pulumi.Input<string>,
    trigger: Trigger,
    logins?: Logins,
): k8s.types.input.core.v1.PodTemplateSpec {
    const { generation, request, recovery, storageSize, rotation } = trigger;
    const { acceptVolumes, clients } = options;
    const pvcMetadata = pvcMetadataOf(options);
    // The keys and their order are hashed. Changing either reruns the rollout of every existing stack.
    const hashed = { generation, request, recovery, acceptVolumes, storageSize, rotation, clients, pvcMetadata };
    const env = [
        ...scriptEnvironment(options, token),
        ...jobEnvironment(),
        ...variables({
            MAX_REPLICAS: String(MAX_REPLICAS),
            // Unlike the provider, the rollout can report why a certificate was not issued. The members' comes last.
            CERTIFICATES: awaitsCertificate(options) && certificateObjects(options).join(" "),
            CERTIFICATE_SETTINGS: awaitsCertificate(options) && certificateSettings(options),
            LOGINS: loginsVariable(logins),
            // A new value makes the members restart; see scripts/rollout/revocation.sh.
            ROTATION: rotation?.apply(hash),
        }),
        ...migrationVariables(options),
        ...variables({ STORAGE_TARGET: confirmationOf(options), PVC_METADATA: pvcMetadata }),
    ];
    const triggers = [
        { name: "TRIGGER", value: pulumi.output(hashed).apply(hash) },
        // If an earlier rollout has finished with this value, only `clients` has changed, and a quorum is enough.
        { name: "MEMBERS_TRIGGER", value: pulumi.output({ ...hashed, clients: undefined }).apply(hash) },
    ];
    const userList = userListVolume(logins);
    const pod = {
        serviceAccountName: namesOf(options.name).rollout,
        containers: [
            scriptContainer(options, "rollout/rollout.sh", {
                name: "rollout",
                image: options.images.etcd,
                env: [...env, ...triggers],
                resources: withDefaultResources(WITH_KUBECTL, options.helperResources),
                volumeMounts: [...rootLoginMounts(options), ...userList.mounts],
            }),
            // Runs in the toolbox image, so that it can fail the Job when the etcd image cannot be pulled.
            scriptContainer(options, "rollout/watch.sh", {
                name: "watch",
                env: [...env, POD_UID],
                // Only the rollout container reports the result.
                terminationMessagePolicy: undefined,
            }),
        ],
        volumes: userList.volumes,
    };
    return jobPod(options, "rollout", {
        ...pod,
        volumes: volumesOf(options, pod, awaitsCertificate(options)),
    });
}

/** Whether the rollout waits for cert-manager. In a TLS migration, Pulumi waits for the certificate before the StatefulSet changes. */
const awaitsCertificate = ({ tls, tlsMigration }: Options): boolean =>
    tls === "cert-manager" && tlsMigration === undefined;

/** The PVCs' labels and annotations as scripts/rollout/metadata.sh expects them. Undefined if there are none. */
function pvcMetadataOf({ pvcLabels, pvcAnnotations }: RolloutOptions): string | undefined {
    const fields = `"labels":${JSON.stringify(pvcLabels)},"annotations":${JSON.stringify(pvcAnnotations)},`;
    return Object.keys({ ...pvcLabels, ...pvcAnnotations }).length === 0
        ? undefined
        : Buffer.from(fields).toString("base64");
}

const hash = (trigger: unknown) => createHash("sha256").update(JSON.stringify(trigger)).digest("hex").slice(0, 16);
