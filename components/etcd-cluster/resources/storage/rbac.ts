/** The permissions that exist only while `confirmStorageMigration` is set. */
import type * as k8s from "@pulumi/kubernetes";

import { namesOf } from "../../names";
import { resolved, type Options } from "../../settings/options";
import { metadata } from "../shared/metadata";
import { access, allPvcNames, EVENT_RULE, rule, subjectOf, type Access, type Rules } from "../shared/rbac";
import { testVolumeOf } from "./jobs";

/** The check reads the test Job, records the migration and deletes the StatefulSet. */
export function storageCheckAccess(options: Options): Access {
    const { storageCheck, statefulSet, clusterState } = namesOf(options.name);
    return access(options, storageCheck, [
        rule("statefulsets.apps", ["get", "delete"], [statefulSet]),
        rule("configmaps", ["get", "patch"], [clusterState]),
        rule("jobs.batch", ["get"], [testVolumeOf(options)]),
        EVENT_RULE,
    ]);
}

/** The rollout compares the members' PVCs with the test PVC, and deletes them. */
export function migrationRules(options: Options): Rules {
    return options.confirmStorageMigration === undefined
        ? []
        : [
              rule("persistentvolumeclaims", ["get"], [testVolumeOf(options)]),
              rule("persistentvolumeclaims", ["delete"], allPvcNames(options)),
          ];
}

/** Lets the rollout retain the old PersistentVolumes. They belong to no namespace, and their names are not known in advance. */
export function volumeAccess(options: Options): {
    role: k8s.rbac.v1.ClusterRoleArgs;
    binding: k8s.rbac.v1.ClusterRoleBindingArgs;
} {
    const { rollout } = namesOf(options.name);
    const name = resolved(options, ["namespace"], ({ namespace }) => `etcd-cluster:${namespace}:${rollout}`);
    const { labels, annotations } = metadata(options, name);
    const clusterWide = { name, labels, annotations };
    return {
        role: {
            metadata: clusterWide,
            rules: [rule("persistentvolumes", ["get", "patch"])],
        },
        binding: {
            metadata: clusterWide,
            roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name },
            subjects: [subjectOf(options, rollout)],
        },
    };
}
