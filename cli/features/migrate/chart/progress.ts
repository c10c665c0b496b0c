/** The stack's config records the stage of `migrate from`, so that the same command continues after a pause or a kill. */
import type { Cluster, Selection } from "../../../cluster/cluster";
import { PROGRESS_KEY } from "../../../procedures/run";
import { connectThrough } from "../../../stack/connect";
import type { Location } from "../../../stack/location";
import { requireProviderCluster } from "../../../stack/provider";
import type { Change, Stack } from "../../../stack/stack";
import { Refusal, UsageError } from "../../../terminal/errors";
import { quoted } from "../../../terminal/output";
import type { Method } from "./method";
import type { SourceName } from "./source";

export interface Progress {
    /** The other procedures read `subject` and `command` from the same config key. */
    subject: "from";
    command: string;
    source: SourceName;
    /** The ID of the source's etcd cluster. The chart derives it from names, so another installation may have it too. */
    clusterId: string;
    /** The UIDs of the source's StatefulSet and first PVC; see binding.ts. */
    sourceUids: string[];
    /** The warning that removing the chart may delete the StorageClass. The last step prints it. */
    storageWarning?: string;
    method: Method;
    changes: Change[];
    copiesPassword: boolean;
    /** `migrate back` leads from the first three stages to the last two. */
    stage: "configuring" | "creating" | "paused" | "removing" | "returning" | "destroying";
    /** The source's revisions once its writes had stopped. Set before the snapshot is uploaded. */
    frozen?: { revision: number; authRevision: string; hasAuth: boolean };
    /** The snapshot that was saved before the first old member was removed, or before a copy was abandoned. */
    snapshot?: string;
    /** Set if the PVCs of an abandoned copy may hold the only trace of some writes. */
    keepsVolumes?: boolean;
}

export interface Migration {
    stack: Stack;
    cluster: Cluster;
    /** The chart's StatefulSet. */
    old: Cluster;
    progress: Progress;
    next: string;
    back: string;
}

export async function readProgress(stack: Stack): Promise<Progress | undefined> {
    const text = (await stack.readConfig())[PROGRESS_KEY];
    const progress = text === undefined ? undefined : (JSON.parse(text) as Progress);
    if (progress && progress.subject !== "from") {
        throw new Refusal("another procedure is unfinished.", `etcd-cluster ${progress.command}`);
    }
    return progress;
}

export async function record({ stack, progress }: Migration, changes: Partial<Progress> = {}): Promise<void> {
    await stack.set(PROGRESS_KEY, JSON.stringify({ ...progress, ...changes }), "plaintext");
    Object.assign(progress, changes);
}

/** Refuses if the record has changed, because a confirmation is for the stage at which its plan was shown. */
export async function refuseIfProgressed(stack: Stack, progress?: Progress): Promise<void> {
    if (JSON.stringify(await readProgress(stack)) !== JSON.stringify(progress)) {
        throw new Refusal("another command has just changed the stack's config. Run this one again.");
    }
}

export function forget({ stack, progress }: Migration): Promise<void> {
    const keys = [...progress.changes.map(([key]) => key), ...(progress.copiesPassword ? ["rootPassword"] : [])];
    return stack.change([...keys, PROGRESS_KEY].map((key) => [key, undefined]));
}

/** Without this flag, a printed command would change the selected stack, which may be another one by then. */
export const stackFlag = ({ name }: Stack): string => ` --stack ${quoted(name!)}`;

/** Connects to the old and the new cluster, of which the new one may not exist yet. */
export async function connectToBoth(
    location: Location,
    source: SourceName,
    selection: Selection,
): Promise<Omit<Migration, "progress">> {
    const { stack, provider, hasDefaultProvider } = location;
    const flag = stackFlag(stack);
    if (hasDefaultProvider && (provider.context ?? provider.kubeconfig) === undefined) {
        throw new Refusal(
            "the stack does not name its Kubernetes context.",
            `pulumi config set kubernetes:context ${quoted(selection.context ?? "CONTEXT")}${flag}`,
        );
    }
    for (const key of ["namespace", "name"] as const) {
        if ((selection[key] ?? location[key]) !== location[key]) {
            throw new UsageError(
                `--${key} is ${selection[key]}, but stack ${stack.name} has ${location[key]} for the new cluster. Choose another stack with --stack, or omit the option.`,
            );
        }
    }
    requireProviderCluster(location, selection);
    const cluster = await connectThrough(location, selection);
    return {
        stack,
        cluster,
        old: await connectThrough(location, selection, source),
        next: cluster.command(`migrate from ${source.namespace}/${source.name}`),
        back: cluster.command("migrate back"),
    };
}
