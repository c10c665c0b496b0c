/** Locates a stack's etcd cluster from the stack's outputs, or from its state. */
import type { Stack } from "./stack";

export interface Location {
    statefulSet: string;
    namespace: string;
}

/** What `pulumi stack export` prints. */
export interface State {
    deployment?: {
        resources?: { type: string; inputs?: Record<string, unknown>; outputs?: Record<string, unknown> }[];
    };
}

const NO_CLUSTER =
    "this target has no etcd cluster. Run `npm run up` to create one. For a stack that `pulumi up` created, add `-- --stack NAME`.";

/** The cluster of a stack that `npm run up` created. Throws if it has none. */
export async function locationOf(stack: Stack): Promise<Location> {
    const text = stack.exists() ? await stack.read("stack", "export") : "{}";
    return clusterIn(locationIn(JSON.parse(text) as State) ?? {}, NO_CLUSTER);
}

/** Reads the component's inputs, which Pulumi records before it creates any Kubernetes object. */
export function locationIn({ deployment }: State): Location | undefined {
    const { name, namespace } =
        deployment?.resources?.find(({ type }) => type === "etcd:index:EtcdCluster")?.inputs ?? {};
    return typeof name === "string" && typeof namespace === "string" ? { statefulSet: name, namespace } : undefined;
}

/** Throws the message `missing` if the outputs name no cluster. */
export function clusterIn(outputs: Partial<Location>, missing: string): Location {
    const { statefulSet, namespace } = outputs;
    if (!statefulSet || !namespace) {
        throw new Error(missing);
    }
    return { statefulSet, namespace };
}
