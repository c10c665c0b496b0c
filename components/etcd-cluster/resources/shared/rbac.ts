/** Building blocks for RBAC. Each workload defines its own least-privilege Role in its rbac.ts. */
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import { namesOf, ordinalsOf, PVC_TEMPLATE } from "../../names";
import { input, type Options } from "../../settings/options";
import { metadata, unforcedMetadata } from "./metadata";

export type Rules = k8s.types.input.rbac.v1.PolicyRule[];

/** `resource` is written as for kubectl, such as `pods/exec` or `jobs.batch`. Without names, the rule covers every object. */
export function rule(resource: string, verbs: pulumi.Input<string[]>, resourceNames?: string[]): Rules[number] {
    const [plural, ...group] = resource.split(".");
    return { apiGroups: [group.join(".")], resources: [plural!], ...(resourceNames && { resourceNames }), verbs };
}

/** A Job reads events to learn why a pod is stuck, and writes events to report its progress. Their names are not known in advance. */
export const EVENT_RULE = rule("events", ["list", "create", "update"]);

/** A ServiceAccount, a Role and the RoleBinding between them. All three have the same name. */
export interface Access {
    /** Undefined if the Role is bound to a ServiceAccount that is created elsewhere. */
    account?: k8s.core.v1.ServiceAccountArgs;
    role: k8s.rbac.v1.RoleArgs;
    binding: k8s.rbac.v1.RoleBindingArgs;
}

export function subjectOf(options: Options, name: pulumi.Input<string>): k8s.types.input.rbac.v1.Subject {
    return { kind: "ServiceAccount", name, namespace: input(options, "namespace") };
}

export function access(options: Options, name: string, rules: Rules): Required<Access> {
    return {
        account: { metadata: unforcedMetadata(options, name), automountServiceAccountToken: false },
        role: { metadata: metadata(options, name), rules },
        binding: {
            metadata: metadata(options, name),
            roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name },
            subjects: [subjectOf(options, name)],
        },
    };
}

/** Read access to the desired state: the StatefulSet and the request ConfigMaps. */
export function desiredStateRules(options: Options): Rules {
    const { statefulSet, recoveryRequest, commandRequest } = namesOf(options.name);
    return [
        rule("statefulsets.apps", ["get"], [statefulSet]),
        rule("configmaps", ["get"], [recoveryRequest, commandRequest]),
    ];
}

/** Lets scripts/job/pods.sh compare the pods' revisions, whose names are not known in advance. */
export const REVISION_RULE = rule("controllerrevisions.apps", ["get"]);

/** Every pod name that can exist. A list that followed `replicas` would be out of step while the cluster scales. */
export const allPodNames = ({ name }: Options) =>
    ordinalsOf().map((ordinal) => `${namesOf(name).statefulSet}-${ordinal}`);

export const allPvcNames = (options: Options) => allPodNames(options).map((pod) => `${PVC_TEMPLATE}-${pod}`);

/** The members may patch PVCs only if `storageSize` was raised. */
export const pvcVerbsFor = (resizedTo: unknown) => (resizedTo === undefined ? ["get"] : ["get", "patch"]);

export function registerAccess(
    name: string,
    { account, role, binding }: Access,
    parent: pulumi.Resource,
): pulumi.Resource[] {
    const created = new k8s.rbac.v1.Role(name, role, { parent });
    // Without the verb `bind`, Kubernetes accepts a binding only if its Role exists. An unknown value makes a preview skip the dry run.
    const roleRef = created.id.apply(() => pulumi.output(binding.roleRef));
    return [
        ...(account ? [new k8s.core.v1.ServiceAccount(name, account, { parent })] : []),
        created,
        new k8s.rbac.v1.RoleBinding(name, { ...binding, roleRef }, { parent }),
    ];
}
