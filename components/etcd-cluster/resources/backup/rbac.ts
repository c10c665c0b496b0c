import { namesOf, PVC_TEMPLATE } from "../../names";
import type { Options } from "../../settings/options";
import { unforcedMetadata } from "../shared/metadata";
import {
    access,
    allPodNames,
    allPvcNames,
    desiredStateRules,
    EVENT_RULE,
    REVISION_RULE,
    rule,
    subjectOf,
    type Access,
    type Rules,
} from "../shared/rbac";
import { borrowedAccount } from "./restore-pod";
import { backupAccount, mayOwnVolume, withBackup } from "./store-pod";

const patching = (jobs: string[]): Rules => (jobs.length === 0 ? [] : [rule("jobs.batch", ["get", "patch"], jobs)]);

/**
 * Backup pods read the StatefulSet, which their events refer to, and write their results to one ConfigMap. They
 * may also patch the Jobs that they resume or suspend. A patch cannot change what a Job's pods run.
 */
export function backupAccess(options: Options): Access {
    const { statefulSet, clusterState, backup, beforeChange, backupVolume, backupSurvey } = namesOf(options.name);
    const rules = [
        rule("statefulsets.apps", ["get"], [statefulSet]),
        rule("configmaps", ["get", "patch"], [backup]),
        // It names the earlier cluster IDs whose backups expire.
        rule("configmaps", ["get"], [clusterState]),
        EVENT_RULE,
        ...patching([
            backupSurvey,
            ...(options.layout.backup?.beforeChange === "off" ? [] : [beforeChange]),
            ...(mayOwnVolume(options) ? [backupVolume] : []),
        ]),
    ];
    const { account, role, binding } = access(options, backup, rules);
    const annotations = options.layout.backup?.hasAccountAnnotations
        ? withBackup(options, ["commonAnnotations"], (plain) => ({
              ...plain.commonAnnotations,
              ...plain.backup.serviceAccountAnnotations,
          }))
        : undefined;
    const supplied = options.layout.backup?.hasOwnAccount ? [withBackup(options, [], backupAccount)] : [];
    // The gate keeps the program's own account, so a supplied one that is missing cannot hold up the members.
    const subjects = [backup, ...supplied].map((name) => subjectOf(options, name));
    const own = annotations ? { ...account, metadata: { ...unforcedMetadata(options, backup), annotations } } : account;
    return { account: own, role, binding: { ...binding, subjects } };
}

/**
 * The restore Job reads the same objects as the rollout, so that it can report why the target member is not running.
 * For that one member it may also exec into the pod to copy the snapshot, resize the PVC, and delete an outdated pod.
 * It may count its pods in its own Job, and tell serving members to stop.
 * The Role exists only while a restore is requested.
 */
export function restoreAccess(options: Options, recoverFrom: number): Access {
    const { restore } = namesOf(options.name);
    const rules = restoreRules(options, [recoverFrom], restore);
    const { account, role, binding } = access(options, restore, rules);
    const borrowed = borrowedAccount(options);
    return borrowed === undefined
        ? { account, role, binding }
        : { role, binding: { ...binding, subjects: [subjectOf(options, borrowed)] } };
}

export function restoreRules(options: Options, ordinals: number[], job: string): Rules {
    const { statefulSet, clusterState, backup } = namesOf(options.name);
    const target = ordinals.map((ordinal) => `${statefulSet}-${ordinal}`);
    return [
        ...desiredStateRules(options),
        REVISION_RULE,
        rule("configmaps", ["get", "patch"], [clusterState]),
        rule("pods", ["get"], allPodNames(options)),
        rule("persistentvolumeclaims", ["get"], allPvcNames(options)),
        EVENT_RULE,
        // kubectl exec tries GET first and falls back to POST.
        rule("pods/exec", ["get", "create"], target),
        rule("pods", ["delete"], target),
        rule(
            "persistentvolumeclaims",
            ["patch"],
            target.map((pod) => `${PVC_TEMPLATE}-${pod}`),
        ),
        ...patching([job]),
        // Its UID identifies the cluster as the writer of a safety backup.
        ...(options.layout.backup ? [rule("configmaps", ["get"], [backup])] : []),
    ];
}
