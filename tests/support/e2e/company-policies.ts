// Admission policies that companies commonly enforce, for every namespace that has the required label.
import type { V1Pod } from "@kubernetes/client-node";

import { MIRROR } from "../../../tools/dev-cluster/kubernetes/images";
import { waitFor } from "../shell/wait";
import { kubectl, kubectlWith } from "./kubectl";
import { policy } from "./strict-namespace";

export const LABEL = "example.org/budget";
export const ANNOTATION = "example.org/owner";

/** The settings that docs/production.md names for these policies. */
export const COMPLIANT = {
    pod: { automountServiceAccountToken: false },
    commonLabels: { [LABEL]: "storage" },
    commonAnnotations: { [ANNOTATION]: "Platform team" },
    resources: { limits: { cpu: "2" } },
    helperResources: { limits: { cpu: "1" } },
    imageRegistry: MIRROR,
};

const PODS = [{ apiGroups: [""], apiVersions: ["v1"], resources: ["pods"] }];
const OBJECTS = Object.entries({
    "": ["pods", "services", "secrets", "configmaps", "serviceaccounts", "persistentvolumeclaims"],
    apps: ["statefulsets", "deployments"],
    batch: ["jobs", "cronjobs"],
    "rbac.authorization.k8s.io": ["roles", "rolebindings"],
    "networking.k8s.io": ["networkpolicies"],
    policy: ["poddisruptionbudgets"],
}).map(([group, resources]) => ({ apiGroups: [group], apiVersions: ["v1"], resources }));

/** Kubernetes creates the first two in every namespace. The members' PVCs are an exception that the manual lists. */
const IS_EXEMPT = "has(object.metadata.name) && object.metadata.name.matches('^(default$|kube-root-ca|datadir-)')";

const requires = (field: string, key: string): string =>
    `(${IS_EXEMPT}) || (has(object.metadata.${field}) && '${key}' in object.metadata.${field})`;

const everyContainer = (condition: string): string =>
    `(object.spec.containers + (has(object.spec.initContainers) ? object.spec.initContainers : [])).all(each, ${condition})`;

const hasAmounts = (list: string): string =>
    `has(each.resources.${list}) && 'cpu' in each.resources.${list} && 'memory' in each.resources.${list}`;

interface Rule {
    kinds: object[];
    expression: string;
    /** Makes a compliant pod break only this rule. */
    violate(pod: V1Pod): unknown;
}

const RULES: Record<string, Rule> = {
    token: {
        kinds: PODS,
        expression: "has(object.spec.automountServiceAccountToken) && !object.spec.automountServiceAccountToken",
        violate: ({ spec }) => (spec!.automountServiceAccountToken = true),
    },
    label: {
        kinds: OBJECTS,
        expression: requires("labels", LABEL),
        violate: ({ metadata }) => delete metadata!.labels,
    },
    annotation: {
        kinds: OBJECTS,
        expression: requires("annotations", ANNOTATION),
        violate: ({ metadata }) => delete metadata!.annotations,
    },
    resources: {
        kinds: PODS,
        expression: everyContainer(`has(each.resources) && ${hasAmounts("requests")} && ${hasAmounts("limits")}`),
        violate: ({ spec }) => delete spec!.containers[0]!.resources!.limits!.cpu,
    },
    registry: {
        kinds: PODS,
        expression: everyContainer(`each.image.startsWith('${MIRROR}/')`),
        violate: ({ spec }) => (spec!.containers[0]!.image = "stranger:1"),
    },
    "size-limit": {
        kinds: PODS,
        expression:
            "!has(object.spec.volumes) || object.spec.volumes.all(each, !has(each.emptyDir) || has(each.emptyDir.sizeLimit))",
        violate: ({ spec }) => (spec!.volumes = [{ name: "scratch", emptyDir: {} }]),
    },
};

function compliantPod(namespace: string): V1Pod {
    const container = {
        name: "main",
        image: `${MIRROR}/stranger:1`,
        resources: { limits: { cpu: "1", memory: "64Mi" } },
        securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
    };
    const { commonLabels: labels, commonAnnotations: annotations } = COMPLIANT;
    return {
        apiVersion: "v1",
        kind: "Pod",
        metadata: { name: "stranger", namespace, labels, annotations },
        spec: {
            automountServiceAccountToken: false,
            securityContext: { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } },
            containers: [container],
        },
    };
}

const POLICIES = JSON.stringify({
    apiVersion: "v1",
    kind: "List",
    items: Object.entries(RULES).flatMap(([name, { kinds, expression }]) =>
        policy(`company-${name}`, COMPLIANT.commonLabels, kinds, [[expression, `breaks the rule ${name}`]]),
    ),
});

/** Binds the policies, and waits until each refuses a violation in the namespace. */
export async function enforcePolicies(namespace: string): Promise<void> {
    await kubectl("label", "namespace", namespace, `${LABEL}=${COMPLIANT.commonLabels[LABEL]}`);
    await kubectlWith(POLICIES, "apply", "-f", "-");
    for (const [name, rule] of Object.entries(RULES)) {
        const pod = compliantPod(namespace);
        rule.violate(pod);
        await waitFor(`a refusal by the rule ${name}`, () =>
            kubectlWith(JSON.stringify(pod), "create", "--dry-run=server", "-f", "-").then(
                () => false,
                ({ message }: Error) => message.includes(`breaks the rule ${name}`),
            ),
        );
    }
}

export const removePolicies = () => kubectlWith(POLICIES, "delete", "-f", "-", "--ignore-not-found");
