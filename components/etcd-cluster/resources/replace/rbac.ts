import { namesOf } from "../../names";
import type { Options } from "../../settings/options";
import { access, allPodNames, allPvcNames, desiredStateRules, REVISION_RULE, rule, type Access } from "../shared/rbac";

/** The Job may delete the members' pods and PVCs, by name. It cannot read Nodes, and cannot exec into a pod. */
export function replacementAccess(options: Options): Access {
    const { clusterState, rollout, replacement } = namesOf(options.name);
    return access(options, replacement, [
        ...desiredStateRules(options),
        REVISION_RULE,
        rule("configmaps", ["get", "patch"], [clusterState]),
        rule("pods", ["get", "delete"], allPodNames(options)),
        rule("persistentvolumeclaims", ["get", "delete"], allPvcNames(options)),
        rule("jobs.batch", ["get"], [rollout]),
        rule("events", ["create", "update"]),
    ]);
}
