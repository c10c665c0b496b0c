import type { EtcdOptions } from "../config/options";
import { PVC_TEMPLATE, namesOf } from "../names";
import { access, allPodNames, allPvcNames, desiredStateRules, type Access } from "../shared/rbac";

/**
 * Backup pods read the StatefulSet, which their events refer to, and write their results to one ConfigMap. The gate
 * may also patch the before-change Job in order to resume it. A patch cannot change what a Job's pods run.
 */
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
 * The restore Job reads the same objects as the rollout, so that it can report why the target member is not running.
 * For that one member it may also exec into the pod to copy the snapshot, resize the PVC, and delete an outdated pod
 * that does not start. The Role exists only while a restore is requested.
 */
export function restoreAccess(options: EtcdOptions, recoverFrom: number): Access {
    const { statefulSet, clusterState, restore } = namesOf(options.name);
    const target = [`${statefulSet}-${recoverFrom}`];
    const pods = allPodNames(options);
    const pvcs = allPvcNames(options);
    return access(options, restore, [
        ...desiredStateRules(options),
        { apiGroups: [""], resources: ["configmaps"], resourceNames: [clusterState], verbs: ["get"] },
        { apiGroups: [""], resources: ["pods"], resourceNames: pods, verbs: ["get"] },
        { apiGroups: [""], resources: ["persistentvolumeclaims"], resourceNames: pvcs, verbs: ["get"] },
        { apiGroups: [""], resources: ["events"], verbs: ["list", "create", "update"] },
        // kubectl exec tries GET first and falls back to POST.
        { apiGroups: [""], resources: ["pods/exec"], resourceNames: target, verbs: ["get", "create"] },
        { apiGroups: [""], resources: ["pods"], resourceNames: target, verbs: ["delete"] },
        {
            apiGroups: [""],
            resources: ["persistentvolumeclaims"],
            resourceNames: [`${PVC_TEMPLATE}-${target[0]}`],
            verbs: ["patch"],
        },
    ]);
}
