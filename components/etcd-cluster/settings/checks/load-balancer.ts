/** Detects public load balancers, for the preview and the policy pack. */

export interface LoadBalancer {
    ranges: readonly string[];
    class: string | undefined;
    annotations: Record<string, string>;
}

const AWS = "service.beta.kubernetes.io/aws-load-balancer";
/** The classes of the AWS Load Balancer Controller and of EKS Auto Mode. */
const AWS_CLASSES = ["service.k8s.aws/nlb", "eks.amazonaws.com/nlb"];

/** The annotations that the clouds' default controllers obey. Those controllers ignore a Service that has a class. */
const INTERNAL_ANNOTATIONS: Record<string, string> = {
    [`${AWS}-internal`]: "true",
    "service.beta.kubernetes.io/azure-load-balancer-internal": "true",
    "networking.gke.io/load-balancer-type": "Internal",
};

/** The largest private range is fc00::/7. A range with a shorter prefix is a large part of the internet. */
const SHORTEST_PREFIX = 7;

function isInternal({ class: name, annotations }: LoadBalancer): boolean {
    const scheme = annotations[`${AWS}-scheme`];
    if (name !== undefined) {
        return AWS_CLASSES.includes(name) && scheme === "internal";
    }
    const isAnnotated = Object.entries(INTERNAL_ANNOTATIONS).some(([key, value]) => annotations[key] === value);
    return isAnnotated && scheme !== "internet-facing";
}

const isNarrow = (range: string): boolean => Number(range.split("/")[1]) >= SHORTEST_PREFIX;

/** Whether access is restricted. On most clouds a load balancer is public by default. */
export const isRestricted = (balancer: LoadBalancer): boolean =>
    isInternal(balancer) || (balancer.ranges.length > 0 && balancer.ranges.every(isNarrow));
