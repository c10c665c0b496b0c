/** Kubernetes cannot change the class of a load balancer, and its error names no remedy. */
import type { V1ServiceSpec } from "@kubernetes/client-node";
import type * as pulumi from "@pulumi/pulumi";

import { unwrap } from "../../util/awaiting";
import { resourceHook } from "../../util/hooks";

/** For a Service's `beforeUpdate`. A webhook may have given the live Service a class, which the user may then name. */
export const refuseOtherClass = (name: string): pulumi.ResourceHook =>
    resourceHook(`${name}-load-balancer`, async ({ oldInputs, oldOutputs, newInputs }) => {
        const specs = await unwrap({ before: oldInputs?.spec, live: oldOutputs?.spec, after: newInputs?.spec });
        const { before, live, after } = specs as Record<string, V1ServiceSpec | undefined>;
        const staysBalancer = live?.type === "LoadBalancer" && after?.type === "LoadBalancer";
        if (staysBalancer && [before, live].every((spec) => spec?.loadBalancerClass !== after.loadBalancerClass)) {
            throw new Error(
                "refused, the Service was not changed:\n  loadBalancerClass cannot be changed on an existing load balancer. Revert it, or first run pulumi up with the type ClusterIP. That deletes the load balancer and its address.",
            );
        }
    });
