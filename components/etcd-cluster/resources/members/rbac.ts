import type * as pulumi from "@pulumi/pulumi";

import { namesOf } from "../../names";
import type { Options } from "../../settings/options";
import { access, allPvcNames, desiredStateRules, pvcVerbsFor, rule, type Access } from "../shared/rbac";

/** Members read the desired state and their PVCs, and write to the cluster-state ConfigMap. */
export function memberAccess(options: Options, pvcVerbs: pulumi.Input<string[]> = pvcVerbsFor(undefined)): Access {
    const { clusterState, serviceAccount } = namesOf(options.name);
    return access(options, serviceAccount, [
        ...desiredStateRules(options),
        rule("configmaps", ["get", "patch"], [clusterState]),
        // Before bootstrap, members check for PVCs that have no pod (scripts/member/bootstrap/report.sh).
        rule("persistentvolumeclaims", pvcVerbs, allPvcNames(options)),
    ]);
}
