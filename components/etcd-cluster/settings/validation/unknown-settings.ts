/** Reports an argument that is not a setting, and names the setting that the user probably meant. */
import { ALLOWED_FLAGS } from "../formats/flags-allowed";
import { KEYS } from "../topics";
import { HIDDEN, type Problem } from "../values/problem";
import type { Key } from "../values/setting";
import { closest, didYouMean } from "../values/suggestions";

/** What Bitnami's chart, other Helm charts, Kubernetes and etcd call our settings. */
const OTHER_NAMES: Partial<Record<Key, string[]>> = {
    replicas: ["replicaCount", "size", "clusterSize", "members", "instances"],
    name: ["nameOverride", "fullnameOverride", "clusterName"],
    namespace: ["namespaceOverride"],
    resources: ["resourcesPreset"],
    affinity: ["podAntiAffinityPreset", "podAntiAffinity", "antiAffinity"],
    version: ["etcdVersion", "tag", "imageTag", "image.tag"],
    imagePullPolicy: ["pullPolicy", "image.pullPolicy"],
    imageRegistry: ["registry", "image.registry", "global.imageRegistry"],
    imagePullSecrets: ["pullSecrets", "image.pullSecrets", "global.imagePullSecrets"],
    etcdFlags: ["extraArgs", "extraFlags", "args", "flags", "configuration", "extraEnvVars"],
    topologySpread: ["topologySpreadConstraints"],
    podSecurity: ["podSecurityContext", "containerSecurityContext"],
    pod: ["sidecars", "initContainers", "extraVolumes", "extraVolumeMounts", "hostAliases", "podTemplate"],
    commonLabels: ["labels"],
    podAnnotations: ["annotations"],
    storageClass: ["storageClassName", "persistence.storageClass", "global.storageClass"],
    storageSize: ["persistence", "persistence.size", "storage", "volumeSize", "diskSize"],
    quotaBackendBytes: ["quota"],
    autoCompaction: ["autoCompactionRetention", "autoCompactionMode", "compaction"],
    defragmentation: ["defrag"],
    clientServiceType: ["service", "serviceType", "service.type"],
    clientNamespaces: ["networkPolicy"],
    rootPassword: ["password", "auth.rbac.rootPassword"],
    rootPasswordSecret: ["existingSecret", "auth.rbac.existingSecret"],
    rootPasswordSecretKey: ["existingSecretPasswordKey"],
    backup: ["disasterRecovery"],
    recoverSnapshot: ["startFromSnapshot"],
    monitoring: ["metrics", "serviceMonitor", "podMonitor", "prometheusRule"],
};

export function unknownSetting(key: string, value: unknown): Problem {
    const meant = meantBy(key);
    const advice = meant === undefined ? "Check the spelling in docs/configuration.md, or" : "If not,";
    return {
        key,
        // The key may be a misspelled rootPassword.
        value: typeof value === "number" && !/password/i.test(`${key} ${meant}`) ? value : HIDDEN,
        fix: `There is no such setting${didYouMean(meant)} ${advice} remove it.`,
    };
}

function meantBy(key: string): string | undefined {
    const others = Object.entries(OTHER_NAMES).flatMap(([ours, names]) => names.map((name) => [name, ours] as const));
    const meanings = new Map<string, string>([
        ...KEYS.map((name) => [name, name] as const),
        ...[...ALLOWED_FLAGS.keys()].map((flag) => [flag, `etcdFlags["${flag}"]`] as const),
        ...others,
    ]);
    const name = closest(key, [...meanings.keys()]);
    if (name !== undefined) {
        return meanings.get(name);
    }
    // Without --path, `pulumi config set` takes the whole path for the key.
    const isPath = /^[\w.[\]"/-]{1,100}$/.test(key) && KEYS.includes(key.split(/[.[]/)[0] as Key);
    return isPath ? `pulumi config set --path '${key}'` : undefined;
}
