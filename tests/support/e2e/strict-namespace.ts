// A namespace with a strict platform's rules: a quota that requires requests and limits on every container, a label on
// every object, and UIDs within a range. The API server's own admission enforces them, as on a real cluster.
import { PLATFORM_UID } from "../unit/all-pod-settings";
import { kubectl, kubectlWith } from "./kubectl";
import { waitFor } from "../shell/wait";

const LABELLED: object[] = [
    {
        apiGroups: [""],
        apiVersions: ["v1"],
        resources: ["pods", "services", "secrets", "configmaps", "serviceaccounts"],
    },
    { apiGroups: ["apps"], apiVersions: ["v1"], resources: ["statefulsets"] },
    { apiGroups: ["batch"], apiVersions: ["v1"], resources: ["jobs"] },
    { apiGroups: ["rbac.authorization.k8s.io"], apiVersions: ["v1"], resources: ["roles", "rolebindings"] },
    { apiGroups: ["networking.k8s.io"], apiVersions: ["v1"], resources: ["networkpolicies"] },
    { apiGroups: ["policy"], apiVersions: ["v1"], resources: ["poddisruptionbudgets"] },
];
const PODS: object[] = [{ apiGroups: [""], apiVersions: ["v1"], resources: ["pods"] }];

const LAST_UID = PLATFORM_UID + 9_999;
const inRange = (value: string) => `(!has(${value}) || (${value} >= ${PLATFORM_UID} && ${value} <= ${LAST_UID}))`;

/** A policy that rejects new objects unless they satisfy the expressions, in the namespaces with these labels. */
export function policy(name: string, matchLabels: object, rules: object[], expressions: [string, string][]): object[] {
    const operations = { operations: ["CREATE"] };
    return [
        {
            apiVersion: "admissionregistration.k8s.io/v1",
            kind: "ValidatingAdmissionPolicy",
            metadata: { name },
            spec: {
                failurePolicy: "Fail",
                matchConstraints: { resourceRules: rules.map((rule) => ({ ...operations, ...rule })) },
                validations: expressions.map(([expression, message]) => ({ expression, message })),
            },
        },
        {
            apiVersion: "admissionregistration.k8s.io/v1",
            kind: "ValidatingAdmissionPolicyBinding",
            metadata: { name },
            spec: {
                policyName: name,
                validationActions: ["Deny"],
                matchResources: { namespaceSelector: { matchLabels } },
            },
        },
    ];
}

function objects(namespace: string): object[] {
    const byName = { "kubernetes.io/metadata.name": namespace };
    const hard = {
        "requests.cpu": "8",
        "requests.memory": "8Gi",
        "limits.cpu": "16",
        "limits.memory": "16Gi",
        pods: "12",
    };
    // Like GKE, the local cluster admits a system priority class only with such a quota.
    const scope = { scopeName: "PriorityClass", operator: "In", values: ["system-cluster-critical"] };
    const critical = { hard: { pods: hard.pods }, scopeSelector: { matchExpressions: [scope] } };
    return [
        { apiVersion: "v1", kind: "ResourceQuota", metadata: { name: "critical", namespace }, spec: critical },
        { apiVersion: "v1", kind: "ResourceQuota", metadata: { name: "strict", namespace }, spec: { hard } },
        ...policy(`${namespace}-labels`, byName, LABELLED, [
            [`has(object.metadata.labels) && 'example.org/cost-center' in object.metadata.labels`, "no cost center"],
        ]),
        ...policy(`${namespace}-users`, byName, PODS, [
            [
                `has(object.spec.securityContext) && has(object.spec.securityContext.runAsUser) && ${inRange("object.spec.securityContext.runAsUser")} && ${inRange("object.spec.securityContext.fsGroup")}`,
                "a user or group outside of the range of the namespace",
            ],
            [
                `(object.spec.containers + (has(object.spec.initContainers) ? object.spec.initContainers : [])).all(each, !has(each.securityContext) || ${inRange("each.securityContext.runAsUser")})`,
                "a container with a user outside of the range of the namespace",
            ],
        ]),
    ];
}

/** Runs `work` while the namespace is strict, after checking that each rule rejects a violation. */
export async function inStrictNamespace(namespace: string, work: () => Promise<void>): Promise<void> {
    const list = (items: object[]) => JSON.stringify({ apiVersion: "v1", kind: "List", items });
    const made = list(objects(namespace));
    try {
        await kubectlWith(made, "apply", "-f", "-");
        await refuses(namespace, {}, /no cost center/);
        await refuses(namespace, { user: 65532 }, /outside of the range of the namespace/);
        await refuses(namespace, { user: PLATFORM_UID }, /must specify limits.cpu/);
        await work();
    } finally {
        await kubectlWith(made, "delete", "-f", "-", "--ignore-not-found", "--wait=false").catch(() => undefined);
    }
}

/** Waits until a non-compliant pod is rejected for that reason. A new policy takes a while to apply. */
async function refuses(namespace: string, { user }: { user?: number }, reason: RegExp): Promise<void> {
    const confined = { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } };
    const pod = {
        apiVersion: "v1",
        kind: "Pod",
        metadata: { name: "stranger", namespace, ...(user && { labels: { "example.org/cost-center": "1" } }) },
        spec: {
            securityContext: {
                runAsNonRoot: true,
                runAsUser: user ?? PLATFORM_UID,
                seccompProfile: { type: "RuntimeDefault" },
            },
            containers: [{ name: "main", image: "stranger:1", securityContext: confined }],
        },
    };
    await waitFor(`a pod to be refused: ${reason.source}`, () =>
        kubectlWith(JSON.stringify(pod), "create", "--dry-run=server", "-f", "-").then(
            () => false,
            (error: Error) => reason.test(error.message),
        ),
    );
}

/** The controllers' events about objects that admission rejected. */
export const refusedIn = (namespace: string) =>
    kubectl(
        "--namespace",
        namespace,
        "get",
        "events",
        "--field-selector",
        "reason=FailedCreate",
        "-o",
        "jsonpath={.items[*].message}",
    );
