import type { V1LabelSelector } from "@kubernetes/client-node";

export function selects(
    { matchLabels = {}, matchExpressions = [] }: V1LabelSelector,
    labels: Record<string, string>,
): boolean {
    return (
        Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
        matchExpressions.every(({ key, operator, values }) => {
            const matches = key in labels && (!operator.endsWith("In") || (values ?? []).includes(labels[key]!));
            return matches === ["In", "Exists"].includes(operator);
        })
    );
}
