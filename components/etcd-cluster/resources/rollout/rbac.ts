import { namesOf } from "../../names";
import { CERT_MANAGER_GROUP } from "../../settings/formats/tls-issuer";
import type { Options } from "../../settings/options";
import {
    access,
    allPodNames,
    allPvcNames,
    desiredStateRules,
    EVENT_RULE,
    REVISION_RULE,
    rule,
    type Access,
    type Rules,
} from "../shared/rbac";
import { migrationRules } from "../storage/rbac";
import { certificateObjects } from "../tls/cert-manager";

/**
 * The rollout may evict and delete the members' pods, by name, patch their PVCs, and patch its own Job in order to fail it. It records
 * what it has applied in the cluster-state ConfigMap, and resumes the survey of the store.
 */
export function rolloutAccess(options: Options): Access {
    const { clusterState, rollout, backupSurvey } = namesOf(options.name);
    const pods = allPodNames(options);
    return access(options, rollout, [
        ...desiredStateRules(options),
        REVISION_RULE,
        rule("configmaps", ["get", "patch"], [clusterState]),
        rule("pods", ["get", "delete"], pods),
        rule("pods/eviction", ["create"], pods),
        rule("persistentvolumeclaims", ["get", "patch"], allPvcNames(options)),
        EVENT_RULE,
        rule("jobs.batch", ["get", "patch"], [rollout, ...(options.layout.backup ? [backupSurvey] : [])]),
        ...certificateRules(options),
        ...migrationRules(options),
    ]);
}

/** Lets the rollout report why a certificate was not issued. cert-manager generates the names of its requests. */
function certificateRules(options: Options): Rules {
    if (options.tls !== "cert-manager") {
        return [];
    }
    return [
        rule(`certificates.${CERT_MANAGER_GROUP}`, ["get"], certificateObjects(options)),
        rule(`certificaterequests.${CERT_MANAGER_GROUP}`, ["list"]),
    ];
}
