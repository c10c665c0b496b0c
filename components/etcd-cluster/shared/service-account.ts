/** A service account with its rights. */
import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

import type { Access } from "./rbac";

export function account(name: string, access: Access, children: pulumi.CustomResourceOptions): pulumi.Resource[] {
    return [
        new k8s.core.v1.ServiceAccount(name, access.account, children),
        new k8s.rbac.v1.Role(name, access.role, children),
        new k8s.rbac.v1.RoleBinding(name, access.binding, children),
    ];
}
