import type { Options } from "../config/options";
import { namesOf } from "../names";
import {
    access,
    allPodNames,
    allPvcNames,
    desiredStateRules,
    REVISION_RULE,
    type Access,
    type Rules,
} from "../shared/rbac";
import { migrationRules } from "../storage/rbac";
import { certificateObjects } from "../tls/cert-manager";
import { CERT_MANAGER_GROUP } from "../tls/issuer-reference";

/**
 * The rollout may evict and delete the members' pods, by name, patch their PVCs, and patch its own Job in order to fail it. It records
 * what it has applied in the cluster-state ConfigMap. It reads events to learn why a pod is stuck, and writes events to report progress. Events cannot be restricted by name,
 * because their names are not known in advance.
 */
export function rolloutAccess(options: Options): Access {
    const { clusterState, rollout } = namesOf(options.name);
    const resourceNames = allPodNames(options);
    return access(options, rollout, [
        ...desiredStateRules(options),
        REVISION_RULE,
        { apiGroups: [""], resources: ["configmaps"], resourceNames: [clusterState], verbs: ["get", "patch"] },
        { apiGroups: [""], resources: ["pods"], resourceNames, verbs: ["get", "delete"] },
        { apiGroups: [""], resources: ["pods/eviction"], resourceNames, verbs: ["create"] },
        {
            apiGroups: [""],
            resources: ["persistentvolumeclaims"],
            resourceNames: allPvcNames(options),
            verbs: ["get", "patch"],
        },
        { apiGroups: [""], resources: ["events"], verbs: ["list", "create", "update"] },
        { apiGroups: ["batch"], resources: ["jobs"], resourceNames: [rollout], verbs: ["get", "patch"] },
        ...certificateRules(options),
        ...migrationRules(options),
    ]);
}

/** Lets the rollout report why a certificate was not issued. cert-manager generates the names of its requests. */
function certificateRules(options: Options): Rules {
    if (options.tls !== "cert-manager") {
        return [];
    }
    const apiGroups = [CERT_MANAGER_GROUP];
    return [
        { apiGroups, resources: ["certificates"], resourceNames: certificateObjects(options), verbs: ["get"] },
        { apiGroups, resources: ["certificaterequests"], verbs: ["list"] },
    ];
}
