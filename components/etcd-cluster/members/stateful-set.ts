/**
 * The StatefulSet. Its pod template holds neither the replica count nor the member list, so scaling restarts no pod.
 */
import type * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { createHash } from "crypto";

import { labelsOf, namesOf } from "../names";
import type { EtcdOptions } from "../config/options";
import { resolved } from "../config/outputs";
import type { Volumes } from "../storage/template";
import { ownershipContainers } from "../adoption/ownership";
import type { EtcdAuthTokenType } from "../args";
import { etcdContainer } from "./etcd-container";
import { metadata } from "../shared/metadata";
import { GRACE_SECONDS } from "../pods/reserved-names";
import { initContainers, podSecurity } from "../pods/pod";
import type { Scripts } from "../shared/scripts";
import { withPodSettings } from "../pods/templates";
import { etcdMounts, podVolumes, pvcTemplate } from "../pods/volumes";

/** The desired volume size after a resize. The scripts in scripts/lib/ read this annotation by name. */
const STORAGE_SIZE = "etcd-cluster/storage-size";

export function statefulSet(
    options: EtcdOptions,
    template: pulumi.Input<k8s.types.input.core.v1.PodTemplateSpec>,
    volumes?: Volumes,
): k8s.apps.v1.StatefulSetArgs {
    const names = namesOf(options.name);
    return {
        metadata: {
            ...metadata(options, names.statefulSet),
            annotations: {
                // `kubectl scale` takes ownership of spec.replicas. Without this, the next `up --refresh` conflicts.
                "pulumi.com/patchForce": "true",
                // Do not wait for the pods here: they may need the rollout in order to become Ready.
                "pulumi.com/waitFor": "jsonpath={.status.observedGeneration}",
                // Kept outside the pod template, so that a resize restarts no member.
                ...(volumes && { [STORAGE_SIZE]: volumes.resizedTo as pulumi.Output<string> }),
            },
        },
        spec: {
            replicas: options.replicas,
            serviceName: names.headlessService,
            selector: { matchLabels: labelsOf(options.name) },
            // A quorum must be able to start before any member is Ready.
            podManagementPolicy: "Parallel",
            // The rollout Job replaces the pods, not the controller.
            updateStrategy: { type: "OnDelete" },
            persistentVolumeClaimRetentionPolicy: { whenDeleted: resolved(options, whenDeleted), whenScaled: "Retain" },
            template,
            volumeClaimTemplates: [volumes?.template ?? pvcTemplate(options)],
        },
    };
}

/** A storage migration is the only time at which Pulumi may replace the StatefulSet, and that must not delete a PVC. */
const whenDeleted = ({ deletePvcsOnDestroy, confirmStorageMigration }: EtcdOptions): string =>
    deletePvcsOnDestroy && confirmStorageMigration === undefined ? "Delete" : "Retain";

export function podTemplate(
    options: EtcdOptions,
    scripts: Scripts,
    initialClusterToken: pulumi.Input<string>,
    ca?: pulumi.Output<string>,
    tokenType?: pulumi.Input<EtcdAuthTokenType>,
): k8s.types.input.core.v1.PodTemplateSpec {
    const affinity = affinityOf(options);
    // etcd rereads its certificate at every handshake, but reads the CAs only at startup, so new CAs need a restart.
    const caAnnotation = ca && { "etcd-cluster/ca": ca.apply((pem) => createHash("sha256").update(pem).digest("hex")) };
    const restartAnnotation = options.restartTrigger !== undefined && {
        "etcd-cluster/restart-trigger": options.restartTrigger,
    };
    return withPodSettings(options, "member", "etcd", {
        metadata: { labels: labelsOf(options.name), annotations: { ...caAnnotation, ...restartAnnotation } },
        spec: {
            serviceAccountName: namesOf(options.name).serviceAccount,
            automountServiceAccountToken: true,
            enableServiceLinks: false,
            terminationGracePeriodSeconds: GRACE_SECONDS,
            securityContext: podSecurity(options),
            ...(affinity && { affinity }),
            initContainers: [...initContainers(options), ...ownershipContainers(options)],
            containers: [etcdContainer(options, initialClusterToken, tokenType)],
            volumes: podVolumes(options, scripts, etcdMounts(options)),
        },
    });
}

/** Spreads the members over nodes, as strictly as `affinity` asks. */
function affinityOf(options: EtcdOptions): k8s.types.input.core.v1.Affinity | undefined {
    const term = { labelSelector: { matchLabels: labelsOf(options.name) }, topologyKey: "kubernetes.io/hostname" };
    switch (options.affinity) {
        case "soft":
            return {
                podAntiAffinity: {
                    preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: term }],
                },
            };
        case "hard":
            return { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
        case "none":
            return undefined;
    }
}
