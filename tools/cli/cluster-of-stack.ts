/** Locates a stack's etcd cluster from the stack's outputs. */
import type { Stack } from "./stack";

export interface ClusterOfStack {
    statefulSet: string;
    namespace: string;
    endpoints: string[];
}

/** The cluster of a stack that `npm run up` created. Throws if it has none. */
export async function clusterOf(stack: Stack): Promise<ClusterOfStack> {
    const text = stack.exists() ? await stack.read("stack", "output", "--json") : "{}";
    return clusterIn(
        JSON.parse(text) as Partial<ClusterOfStack>,
        "this target has no etcd cluster. Run `npm run up` to create one. For a stack that `pulumi up` created, add `-- --stack NAME`.",
    );
}

/** Throws the message `missing` if the outputs name no cluster. */
export function clusterIn(outputs: Partial<ClusterOfStack>, missing: string): ClusterOfStack {
    const { statefulSet, namespace, endpoints = [] } = outputs;
    if (!statefulSet || !namespace) {
        throw new Error(missing);
    }
    return { statefulSet, namespace, endpoints };
}
