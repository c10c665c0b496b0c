// Finds the moment at which `pulumi up` waits for an object.
import { read } from "./api";
import type { EtcdStack } from "./stack";
import { waitFor } from "../shell/wait";

const GROUPS = { Job: "apis/batch/v1", StatefulSet: "apis/apps/v1", Service: "api/v1" };

export type AwaitedKind = keyof typeof GROUPS;

/** Call it before the update. The moment comes when the object has been created, replaced or given a new spec. */
export async function whenWritten(stack: EtcdStack, kind: AwaitedKind, suffix = ""): Promise<() => Promise<unknown>> {
    const version = async () => {
        const { items } = (await read(`/${GROUPS[kind]}/namespaces/${stack.namespace}/${kind.toLowerCase()}s`, {
            fieldSelector: `metadata.name=${stack.name}${suffix}`,
        })) as { items: { metadata: { uid: string; generation?: number; deletionTimestamp?: string } }[] };
        const metadata = items[0]?.metadata;
        return metadata && !metadata.deletionTimestamp ? `${metadata.uid} ${metadata.generation}` : undefined;
    };
    const before = await version();
    const isWritten = async () => ((await version()) ?? before) !== before;
    return () => waitFor(`the ${kind}`, isWritten, { limit: 600, interval: kind === "Job" ? 200 : 20 });
}
