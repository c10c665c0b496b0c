/** Reads and writes the cluster-state ConfigMap, like scripts/lib/cluster-state.sh. components/etcd-cluster/contract/ explains the keys. */
import { getObjects, patch, type KubernetesObject } from "../kubernetes";
import { variable } from "../support";
import type { Request } from "./request";

type Key =
    | ("formed" | "previous-cluster-ids" | "revisions")
    | ("recovery-begun" | "recovered" | "recovery-refused" | "recovery-hold")
    | ("rollback" | "rolled-back" | "safety-copy" | "safety-saved")
    | ("root" | "logins" | "logins-recovered" | "logins-revision");

type ConfigMap = KubernetesObject & { data?: Record<string, string> };

/** The cluster state, and how far it shows the request to be. */
export interface State {
    data: Partial<Record<Key, string>>;
    /** Whether the members see this request. The command writes its own only once the user has confirmed the plan. */
    isRequested: boolean;
    hasBegun: boolean;
    isCompleted: boolean;
    /** Such a request never counts again. */
    isSuperseded: boolean;
    /** Whether it is completed, superseded or refused. */
    isSettled: boolean;
    /** The value of `confirmRollback`, or the one that the command has written with this request. */
    confirmation?: string;
}

export async function fetchState({ id, isCommanded }: Request): Promise<State> {
    const requestName = variable("REQUEST_NAME");
    const names = [variable("CLUSTER_STATE_NAME"), requestName, `${requestName}-command`];
    const [state, pulumis, commands] = await getObjects<ConfigMap[]>(names.map((name) => `configmap/${name}`));
    if (!state) {
        throw new Error(`ConfigMap ${names[0]} does not exist`);
    }
    const data: State["data"] = state.data ?? {};
    const command = commands?.data ?? {};
    const annotations = pulumis?.metadata.annotations ?? {};
    const isConfigured = annotations["etcd-cluster/recover-from"] === id;
    const isForLostState = (annotations["etcd-cluster/restore-in"] ?? state.metadata.uid) !== state.metadata.uid;
    const isSuperseded = command.supersedes === id || (isConfigured && isForLostState);
    const isCommandValid = pulumis !== undefined && command["valid-for"] === pulumis.metadata.resourceVersion;
    const isRequested = isCommandValid ? command.request === id : isConfigured && !isSuperseded;
    const isCompleted = data.recovered === id;
    const commanded = isRequested ? command.confirmation : undefined;
    return {
        data,
        isRequested,
        hasBegun: data["recovery-begun"] === id,
        isCompleted,
        isSuperseded,
        isSettled: isCompleted || isSuperseded || data["recovery-refused"] === id,
        confirmation: isCommanded ? commanded : process.env.CONFIRMATION,
    };
}

/** `null` deletes a key. */
export const writeState = (data: Partial<Record<Key, string | null>>): Promise<void> =>
    patch("configmap", variable("CLUSTER_STATE_NAME"), { data });
