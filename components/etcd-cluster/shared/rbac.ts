/**
 * What the scripts may ask of the API server. The members: one StatefulSet, the request and the claims of their own volumes to read, the
 * marker to read and patch.
 * The Job that restarts members, and it alone: their pods and claims, by name; the marker it only reads; itself, to end itself; and events,
 * of which Kubernetes has no names beforehand: it reads why something does not go on, and writes what it waits for.
 * The pods of backups: the StatefulSet to read, for events are about it; the one ConfigMap for their results; events; and, to have one made
 * before a change, the one Job that does it, to resume it. Of a Job that exists nobody can change what its pods run.
 * The Job that brings a backup back, which is there only while one is asked for, reads the same, and may run programs in the one member that is
 * to go on from it.
 */
import type * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import { CLAIM, namesOf } from "../names";
import type { EtcdOptions } from "../config/options";
import { MOST_REPLICAS } from "../config/settings/members";
import { CERT_MANAGER_GROUP } from "../config/issuer-reference";
import { certificateObjects } from "../tls/cert-manager";
import { metadata } from "./metadata";

type Rules = k8s.types.input.rbac.v1.PolicyRule[];

/** A service account, its role and the binding of the two; all three share the name. */
export interface Access {
    account: k8s.core.v1.ServiceAccountArgs;
    role: k8s.rbac.v1.RoleArgs;
    binding: k8s.rbac.v1.RoleBindingArgs;
}

function access(options: EtcdOptions, name: string, rules: Rules): Access {
    return {
        account: { metadata: metadata(options, name), automountServiceAccountToken: false },
        role: { metadata: metadata(options, name), rules },
        binding: {
            metadata: metadata(options, name),
            roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name },
            subjects: [{ kind: "ServiceAccount", name, namespace: options.namespace }],
        },
    };
}

/** What members and Job both read. */
function readables(options: EtcdOptions): Rules {
    const { statefulSet, recoveryRequest } = namesOf(options.name);
    return [
        { apiGroups: ["apps"], resources: ["statefulsets"], resourceNames: [statefulSet], verbs: ["get"] },
        { apiGroups: [""], resources: ["configmaps"], resourceNames: [recoveryRequest], verbs: ["get"] },
    ];
}

const eachOrdinal = (name: (ordinal: number) => string) =>
    Array.from({ length: MOST_REPLICAS }, (_, ordinal) => name(ordinal));

const resourceNamesOfClaims = ({ name }: EtcdOptions) =>
    eachOrdinal((ordinal) => `${CLAIM}-${namesOf(name).statefulSet}-${ordinal}`);

/** What members and rollout may do with claims: ask for a larger volume, and that only where volumes have grown. */
export const claimVerbs = (grown: unknown) => (grown === undefined ? ["get"] : ["get", "patch"]);

export function memberAccess(options: EtcdOptions, claims: pulumi.Input<string[]> = claimVerbs(undefined)): Access {
    const { marker, serviceAccount } = namesOf(options.name);
    return access(options, serviceAccount, [
        ...readables(options),
        { apiGroups: [""], resources: ["configmaps"], resourceNames: [marker], verbs: ["get", "patch"] },
        // Whether there are volumes of more members than there are pods: before a cluster forms, see scripts/member/bootstrap/report.sh.
        {
            apiGroups: [""],
            resources: ["persistentvolumeclaims"],
            resourceNames: resourceNamesOfClaims(options),
            verbs: claims,
        },
    ]);
}

/** All pods that there may ever be: a list that followed `replicas` would be ahead of or behind it while it scales. */
export function rolloutAccess(options: EtcdOptions, claims: pulumi.Input<string[]> = claimVerbs(undefined)): Access {
    const { statefulSet, marker, rollout } = namesOf(options.name);
    const resourceNames = eachOrdinal((ordinal) => `${statefulSet}-${ordinal}`);
    return access(options, rollout, [
        ...readables(options),
        { apiGroups: [""], resources: ["configmaps"], resourceNames: [marker], verbs: ["get"] },
        { apiGroups: [""], resources: ["pods"], resourceNames, verbs: ["get", "delete"] },
        { apiGroups: [""], resources: ["pods/eviction"], resourceNames, verbs: ["create"] },
        {
            apiGroups: [""],
            resources: ["persistentvolumeclaims"],
            resourceNames: resourceNamesOfClaims(options),
            verbs: claims,
        },
        { apiGroups: [""], resources: ["events"], verbs: ["list", "create", "update"] },
        { apiGroups: ["batch"], resources: ["jobs"], resourceNames: [rollout], verbs: ["get", "patch"] },
        ...certificateRights(options),
    ]);
}

export function backupAccess(options: EtcdOptions): Access {
    const { statefulSet, backup, beforeChange } = namesOf(options.name);
    return access(options, backup, [
        { apiGroups: ["apps"], resources: ["statefulsets"], resourceNames: [statefulSet], verbs: ["get"] },
        { apiGroups: [""], resources: ["configmaps"], resourceNames: [backup], verbs: ["get", "patch"] },
        { apiGroups: [""], resources: ["events"], verbs: ["list", "create", "update"] },
        ...(options.backup?.beforeChange === "off"
            ? []
            : [{ apiGroups: ["batch"], resources: ["jobs"], resourceNames: [beforeChange], verbs: ["get", "patch"] }]),
    ]);
}

/**
 * Of the Job that brings a backup back: what the rollout reads, so that it can say why the member does not run; to run a program in that one
 * member, by which the file gets onto its volume; to enlarge that volume; and to have its pod made anew when that is outdated and does not start.
 */
export function restoreAccess(options: EtcdOptions, recoverFrom: number): Access {
    const { statefulSet, marker, restore } = namesOf(options.name);
    const target = [`${statefulSet}-${recoverFrom}`];
    const pods = eachOrdinal((ordinal) => `${statefulSet}-${ordinal}`);
    const claims = resourceNamesOfClaims(options);
    return access(options, restore, [
        ...readables(options),
        { apiGroups: [""], resources: ["configmaps"], resourceNames: [marker], verbs: ["get"] },
        { apiGroups: [""], resources: ["pods"], resourceNames: pods, verbs: ["get"] },
        { apiGroups: [""], resources: ["persistentvolumeclaims"], resourceNames: claims, verbs: ["get"] },
        { apiGroups: [""], resources: ["events"], verbs: ["list", "create", "update"] },
        // kubectl asks by GET, and by POST where that is not taken.
        { apiGroups: [""], resources: ["pods/exec"], resourceNames: target, verbs: ["get", "create"] },
        { apiGroups: [""], resources: ["pods"], resourceNames: target, verbs: ["delete"] },
        {
            apiGroups: [""],
            resources: ["persistentvolumeclaims"],
            resourceNames: [`${CLAIM}-${target[0]}`],
            verbs: ["patch"],
        },
    ]);
}

/** Of the Job that defragments: how many members are wanted, whether they are being restarted, and to say what went wrong. */
export function defragmentationAccess(options: EtcdOptions): Access {
    const { statefulSet, rollout, defragmentation } = namesOf(options.name);
    return access(options, defragmentation, [
        { apiGroups: ["apps"], resources: ["statefulsets"], resourceNames: [statefulSet], verbs: ["get"] },
        { apiGroups: ["batch"], resources: ["jobs"], resourceNames: [rollout], verbs: ["get"] },
        { apiGroups: [""], resources: ["events"], verbs: ["create", "update"] },
    ]);
}

/** Why cert-manager has not issued the certificate. Its requests have names of its own making. */
function certificateRights(options: EtcdOptions): Rules {
    if (options.tls !== "cert-manager") {
        return [];
    }
    const apiGroups = [CERT_MANAGER_GROUP];
    return [
        { apiGroups, resources: ["certificates"], resourceNames: certificateObjects(options), verbs: ["get"] },
        { apiGroups, resources: ["certificaterequests"], verbs: ["list"] },
    ];
}
