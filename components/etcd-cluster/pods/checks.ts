/** Conflicts among the settings for resources, etcd flags, labels and load balancers. */
import type { EtcdOptions } from "../config/options";
import type { Resources } from "./resources";
import type { Key } from "../config/setting";
import type { Finding } from "../validation/conflicts";
import { flagConflicts, flagProblem } from "../server/flag-checks";
import { parseQuantity } from "../config/quantity";

/** Kubernetes would refuse a request above its limit only when it creates the first pod. */
export function requestsAboveLimits(key: Key, { requests = {}, limits = {} }: Resources): Finding[] {
    return Object.entries(requests).map(([name, request]) => {
        const limit = limits[name];
        const isAbove = limit !== undefined && parseQuantity(request)! > parseQuantity(limit)!;
        return isAbove && { key: `${key}.requests.${name}`, value: request, allowed: `at most the limit, ${limit}` };
    });
}

/** Reserved, unknown and invalid flags. Conflicts between flags are reported only if there are none of those. */
export function flagProblems({ etcdFlags, version, tls }: EtcdOptions): Finding[] {
    const problem = (name: string, fix: string) => ({ key: `etcdFlags.${name}`, value: etcdFlags[name], fix });
    const invalid = Object.entries(etcdFlags).flatMap(([name, value]) => {
        const fix = flagProblem(name, value, version);
        return fix === undefined ? [] : [problem(name, fix)];
    });
    return invalid.length > 0
        ? invalid
        : flagConflicts(etcdFlags, tls !== "off").map(([name, fix]) => problem(name, fix));
}

/** Labels that selectors depend on. */
export function reservedLabels(key: Key, labels: Record<string, string>): Finding[] {
    const fix = "Remove it: the program or Kubernetes uses this label in selectors.";
    return Object.entries(labels)
        .filter(([name]) =>
            /^(app|k8s-app|pod-template-hash|controller-revision-hash|controller-uid|job-name)$|^(apps|batch|statefulset)\.kubernetes\.io\//.test(
                name,
            ),
        )
        .map(([name, value]) => ({ key: `${key}.${name}`, value, fix }));
}

const hasLoadBalancer = ({ clientServiceType, memberServices }: EtcdOptions) =>
    clientServiceType === "LoadBalancer" || memberServices?.type === "LoadBalancer";

export function missingLoadBalancer(
    options: EtcdOptions,
    key: "loadBalancerClass" | "loadBalancerSourceRanges",
): Finding {
    const isSet = options[key] !== undefined && options[key].length > 0;
    const fix = `It requires clientServiceType or memberServices.type LoadBalancer. Change the type, or unset ${key}.`;
    return isSet && !hasLoadBalancer(options) && { key, value: options[key], fix };
}
