/** The StatefulSet. Its pod template holds neither the replica count nor the member list, so scaling restarts no pod. */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";
import { createHash } from "crypto";

import { labelsOf, MEMBER_LABEL, namesOf, OWNER, STORAGE_SIZE } from "../../names";
import { GRACE_SECONDS } from "../../settings/checks/pod-reserved-names";
import { resolved, type Options, type OptionsIn } from "../../settings/options";
import type { EtcdAuthTokenType } from "../../settings/types/credentials";
import { ownershipContainers } from "../adoption/ownership";
import { awayFromMembers, initContainers, podSecurity } from "../pods/pod";
import { MEMBER_POD_KEYS, memberTemplate } from "../pods/templates";
import { etcdMounts, podVolumes } from "../pods/volumes";
import { annotationsOf, FORCED, metadata } from "../shared/metadata";
import type { Scripts } from "../shared/scripts";
import { pvcTemplate, type Volumes } from "../storage/template";
import { CONTAINER_KEYS, etcdContainer } from "./etcd-container";

export function statefulSet(
    options: Options,
    template: pulumi.Input<k8s.types.input.core.v1.PodTemplateSpec>,
    volumes?: Volumes,
    owner?: pulumi.Input<string>,
): k8s.apps.v1.StatefulSetArgs {
    const names = namesOf(options.name);
    return {
        metadata: {
            ...metadata(options, names.statefulSet),
            annotations: annotationsOf(options, {
                ...FORCED,
                ...(owner !== undefined && { [OWNER]: owner }),
                // Do not wait for the pods here: they may need the rollout in order to become Ready.
                "pulumi.com/waitFor": "jsonpath={.status.observedGeneration}",
                // The size is kept outside the pod template, so that a resize restarts no member.
                ...(volumes && { [STORAGE_SIZE]: volumes.resizedTo as pulumi.Output<string> }),
                // The pods of a stack with a store bootstrap only after scripts/rollout/survey.sh has searched it.
                ...(options.layout.backup && { "etcd-cluster/backup-check": options.layout.backup.check }),
            }),
        },
        spec: {
            replicas: options.replicas,
            serviceName: names.headlessService,
            selector: { matchLabels: labelsOf(options.name) },
            // A quorum must be able to start before any member is Ready.
            podManagementPolicy: "Parallel",
            // The rollout Job replaces the pods, not the controller.
            updateStrategy: { type: "OnDelete" },
            persistentVolumeClaimRetentionPolicy: {
                whenDeleted: resolved(options, ["deletePvcsOnDestroy"], whenDeleted),
                whenScaled: "Retain",
            },
            template,
            volumeClaimTemplates: [volumes?.template ?? pvcTemplate(options)],
        },
    };
}

/** A storage migration is the only time at which Pulumi may replace the StatefulSet, and that must not delete a PVC. */
const whenDeleted = ({ deletePvcsOnDestroy, confirmStorageMigration }: Options<"deletePvcsOnDestroy">): string =>
    deletePvcsOnDestroy && confirmStorageMigration === undefined ? "Delete" : "Retain";

export const TEMPLATE_KEYS = [...MEMBER_POD_KEYS, ...CONTAINER_KEYS, "restartTrigger"] as const;

export function podTemplate(
    options: OptionsIn<typeof TEMPLATE_KEYS>,
    scripts: Scripts,
    initialClusterToken: pulumi.Input<string>,
    ca?: pulumi.Output<string>,
    tokenType?: pulumi.Input<EtcdAuthTokenType>,
): k8s.types.input.core.v1.PodTemplateSpec {
    const affinity = awayFromMembers(options.name, options.affinity);
    // etcd rereads its certificate at every handshake, but reads the CAs only at startup, so new CAs need a restart.
    const caAnnotation = ca && { "etcd-cluster/ca": ca.apply((pem) => createHash("sha256").update(pem).digest("hex")) };
    const restartAnnotation = options.restartTrigger !== undefined && {
        "etcd-cluster/restart-trigger": options.restartTrigger,
    };
    const labels = { ...labelsOf(options.name), [MEMBER_LABEL]: "true" };
    return memberTemplate(options, {
        metadata: { labels, annotations: { ...caAnnotation, ...restartAnnotation } },
        spec: {
            serviceAccountName: namesOf(options.name).serviceAccount,
            automountServiceAccountToken: true,
            enableServiceLinks: false,
            terminationGracePeriodSeconds: GRACE_SECONDS,
            securityContext: podSecurity(options),
            ...(affinity && { affinity }),
            initContainers: [...initContainers(options), ...ownershipContainers(options)],
            containers: [etcdContainer(options, initialClusterToken, tokenType)],
            volumes: podVolumes(options, [scripts], etcdMounts(options)),
        },
    });
}
