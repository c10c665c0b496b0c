// The Kubernetes objects that one cluster's scripts use. RBAC and the ConfigMaps come from the program's own manifests.
import { backupAccess } from "../../../components/etcd-cluster/resources/backup/rbac";
import { backupResults } from "../../../components/etcd-cluster/resources/backup";
import { defragmentationAccess } from "../../../components/etcd-cluster/resources/defrag/rbac";
import { clusterStateConfigMap } from "../../../components/etcd-cluster/resources/members/cluster-state";
import { disruptionBudget } from "../../../components/etcd-cluster/resources/members/disruption-budget";
import { memberAccess } from "../../../components/etcd-cluster/resources/members/rbac";
import { requestConfigMap } from "../../../components/etcd-cluster/resources/members/request";
import { namesOf } from "../../../components/etcd-cluster/names";
import { rolloutAccess } from "../../../components/etcd-cluster/resources/rollout/rbac";
import { resolve } from "../../../components/etcd-cluster/settings/options/resolve";

export interface Names {
    set: string;
    namespace: string;
}

export function clusterStateName(names: Names): string {
    return namesOf(names.set).clusterState;
}

/** Everything for `kubectl apply`. */
export function clusterObjects(names: Names, replicas: number, initialClusterSize: number, version?: string): object {
    const { set: name, namespace } = names;
    const options = resolve({ name, namespace, replicas, initialClusterSize, ...(version && { version }) });
    const rbac = "rbac.authorization.k8s.io/v1";
    const rights = [
        memberAccess(options),
        rolloutAccess(options),
        backupAccess(options),
        defragmentationAccess(options),
    ].flatMap(({ account, role, binding }) => [
        { apiVersion: "v1", kind: "ServiceAccount", ...account },
        { apiVersion: rbac, kind: "Role", ...role },
        { apiVersion: rbac, kind: "RoleBinding", ...binding },
    ]);
    const items = [
        { apiVersion: "v1", kind: "Namespace", metadata: { name: names.namespace } },
        statefulSet(names, replicas),
        { apiVersion: "v1", kind: "ConfigMap", ...clusterStateConfigMap(options) },
        { apiVersion: "v1", kind: "ConfigMap", ...requestConfigMap(options) },
        { apiVersion: "v1", kind: "ConfigMap", ...backupResults(options) },
        { apiVersion: "policy/v1", kind: "PodDisruptionBudget", ...disruptionBudget(options) },
        ...rights,
    ];
    return { apiVersion: "v1", kind: "List", items };
}

export function statefulSet(names: Names, replicas: number): object {
    const labels = { "k8s-app": names.set, app: "etcd" };
    return {
        apiVersion: "apps/v1",
        kind: "StatefulSet",
        metadata: { name: names.set, namespace: names.namespace },
        spec: {
            serviceName: names.set,
            replicas,
            podManagementPolicy: "Parallel",
            selector: { matchLabels: labels },
            template: { metadata: { labels }, spec: { containers: [{ name: "etcd", image: "etcd" }] } },
        },
    };
}
