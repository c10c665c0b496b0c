import type { Options } from "../config/options";
import { namesOf } from "../names";
import { access, rule, type Access } from "../shared/rbac";

/** The Job reads the desired number of members, checks for a running rollout, and reports failures as events. */
export function defragmentationAccess(options: Options): Access {
    const { statefulSet, rollout, defragmentation } = namesOf(options.name);
    return access(options, defragmentation, [
        rule("statefulsets.apps", ["get"], [statefulSet]),
        rule("jobs.batch", ["get"], [rollout]),
        rule("events", ["create", "update"]),
    ]);
}
