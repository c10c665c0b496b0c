import type * as pulumi from "@pulumi/pulumi";

import type { Options } from "../config/options";
import { namesOf } from "../names";
import { access, allPvcNames, desiredStateRules, pvcVerbsFor, type Access } from "../shared/rbac";

/** Members read the desired state and their PVCs, and write to the cluster-state ConfigMap. */
export function memberAccess(options: Options, pvcVerbs: pulumi.Input<string[]> = pvcVerbsFor(undefined)): Access {
    const { clusterState, serviceAccount } = namesOf(options.name);
    return access(options, serviceAccount, [
        ...desiredStateRules(options),
        { apiGroups: [""], resources: ["configmaps"], resourceNames: [clusterState], verbs: ["get", "patch"] },
        // Before bootstrap, members check for PVCs that have no pod (scripts/member/bootstrap/report.sh).
        {
            apiGroups: [""],
            resources: ["persistentvolumeclaims"],
            resourceNames: allPvcNames(options),
            verbs: pvcVerbs,
        },
    ]);
}
