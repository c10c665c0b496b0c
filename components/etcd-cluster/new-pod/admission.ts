/** Asks Kubernetes whether it would create a member's pod. It checks admission only then, so a running pod shows nothing. */
import type { V1Job, V1Pod, V1StatefulSet } from "@kubernetes/client-node";

import { PVC_TEMPLATE } from "../names";

/** Errors that may clear by themselves: quota is released, a webhook returns, or a ServiceAccount is created. */
const TRANSIENT =
    /(exceeded|unknown for) quota|call(ing)? webhook|error looking up service account|not yet ready to handle|being (terminated|deleted)/;

/** Must match the admission verdict in scripts/job/classify.sh. The tests run both on the same messages. */
export const isFinalRefusal = (text: string): boolean =>
    !TRANSIENT.test(text) && /is forbidden|denied (the )?request|is invalid|insufficient quota/.test(text);

/** Whether the Job has never had a pod, so that a refusal in its events still holds. A resumed Job keeps its condition Suspended. */
export const hasNoPod = ({ status = {} }: V1Job): boolean =>
    !status.active &&
    !status.succeeded &&
    !status.failed &&
    (status.conditions ?? []).every(({ type }) => type === "Suspended");

/** These refusals concern the user who asks, not the pod. */
const NO_PERMISSION = /cannot create resource|cannot set an ownerRef/;

/** Whether the answer to a dry run refuses the pod permanently. Admission comes before the check that the name is free. */
export const refusesPod = (answer: string): boolean => isFinalRefusal(answer) && !NO_PERMISSION.test(answer);

/** The first pod as the controller would create it. Some policies refuse a pod without an owner. */
export function podOf({ metadata, spec }: V1StatefulSet): V1Pod {
    const name = `${metadata!.name}-0`;
    const { metadata: podMetadata, spec: podSpec } = spec!.template;
    const uid = "00000000-0000-0000-0000-000000000000";
    const owner = { apiVersion: "apps/v1", kind: "StatefulSet", name: metadata!.name!, uid, controller: true };
    const data = { name: PVC_TEMPLATE, persistentVolumeClaim: { claimName: `${PVC_TEMPLATE}-${name}` } };
    return {
        apiVersion: "v1",
        kind: "Pod",
        metadata: { ...podMetadata, name, ownerReferences: [owner] },
        spec: { ...podSpec!, volumes: [data, ...(podSpec!.volumes ?? [])] },
    };
}

/** The rules of Kubernetes itself, which are the same for every user. */
const REMEDIES: [refusal: RegExp, remedy: string][] = [
    [
        /usage per (Container|Pod)|limit to request ratio/,
        "Change the namespace's LimitRange, or set resources and helperResources within it.",
    ],
    [/must specify/, "Set the missing amounts in resources and helperResources."],
    [/PriorityClass/, "Create the PriorityClass or its quota, or change priorityClassName."],
    [/violates PodSecurity/, "Change the namespace's Pod Security level, or the setting pod."],
];

/** Undefined for the refusal of a policy. */
export const remedyFor = (refusal: string): string | undefined =>
    REMEDIES.find(([pattern]) => pattern.test(refusal))?.[1];
