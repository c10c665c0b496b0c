import type { Options } from "../config/options";
import { namesOf } from "../names";
import { access, type Access } from "../shared/rbac";

/** The Job reads the desired number of members, checks for a running rollout, and reports failures as events. */
export function defragmentationAccess(options: Options): Access {
    const { statefulSet, rollout, defragmentation } = namesOf(options.name);
    return access(options, defragmentation, [
        { apiGroups: ["apps"], resources: ["statefulsets"], resourceNames: [statefulSet], verbs: ["get"] },
        { apiGroups: ["batch"], resources: ["jobs"], resourceNames: [rollout], verbs: ["get"] },
        { apiGroups: [""], resources: ["events"], verbs: ["create", "update"] },
    ]);
}
