/** Detects public load balancers, for preview warnings and the policy pack. */

export interface LoadBalancer {
    ranges: readonly string[];
    class: string | undefined;
    annotations: Record<string, string>;
}

/** Clouds mark an internal load balancer with one of these words in an annotation's name or value. */
const isInternal = ([name, value]: [string, string]) =>
    /internal|private/i.test(`${name} ${value}`) && !/^(false|internet-facing)$/i.test(value);

/** Whether access is restricted. On most clouds a load balancer is public by default. */
export const isRestricted = ({ ranges, class: name, annotations }: LoadBalancer): boolean =>
    ranges.some((range) => !range.endsWith("/0")) || name !== undefined || Object.entries(annotations).some(isInternal);
