import { namesOf } from "../../names";
import type { Options } from "../../settings/options";
import { access, allPodNames, desiredStateRules, rule, type Access } from "../shared/rbac";

/** The Job reads the desired number of members, checks for a rollout and terminating pods, takes the lock, and reports failures as events. */
export function defragmentationAccess(options: Options): Access {
    const { clusterState, rollout, defragmentation } = namesOf(options.name);
    return access(options, defragmentation, [
        ...desiredStateRules(options),
        rule("configmaps", ["get", "patch"], [clusterState]),
        rule("pods", ["get"], allPodNames(options)),
        rule("jobs.batch", ["get"], [rollout]),
        rule("events", ["create", "update"]),
    ]);
}
