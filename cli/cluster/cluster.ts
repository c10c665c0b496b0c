/** Reads and changes the objects of the cluster that a command works on. */
import type { KubernetesObject, V1Pod } from "@kubernetes/client-node";

import { RESTORE_CONTAINER, restoreScript, type RestoreStep } from "../../backup-restore/contract";
import {
    ETCDCTL,
    scriptOf,
    SHELL,
    CONTAINER,
    namesOf,
    type Call,
    type ClusterState,
    type Names,
} from "../../components/etcd-cluster/for-cli";
import { quoted } from "../terminal/output";
import { guarded, succeeding, type Kubectl, type Outcome, type RunOptions } from "./kubectl";

export interface Selection {
    kubeconfig?: string;
    context?: string;
    namespace?: string;
    name?: string;
    stack?: string;
    /** The Kubernetes provider's setting `cluster`. No command-line option sets it. */
    cluster?: string;
}

/** How printed commands reach a cluster that was found through a stack. */
export interface StackRoute {
    /** The options of `etcd-cluster` that select the stack's cluster. */
    selection: Selection;
    /** Whether the kubeconfig is in the stack and not in a file, so that kubectl cannot reach the cluster by itself. */
    holdsKubeconfig: boolean;
    adapt(text: string): string;
}

/** The kubeconfig's values when the command started. A pod without a kubeconfig has none. */
export interface Connection {
    context?: string;
    /** The path in the server's URL, which a proxy such as Rancher has. */
    path?: string;
}

export class Cluster {
    readonly names: Names;
    readonly kubectl: Kubectl;

    /** `kubectl` uses the cluster's namespace. `selection` holds the options that the user gave. */
    constructor(
        readonly name: string,
        readonly namespace: string,
        kubectl: Kubectl,
        private readonly selection: Selection = {},
        private readonly connection: Connection = {},
        readonly route?: StackRoute,
    ) {
        this.names = namesOf(name);
        this.kubectl = guarded(kubectl);
    }

    get context(): string | undefined {
        return this.connection.context;
    }

    /** The options that select the same cluster. */
    get flags(): string[] {
        return selectionFlags(this.route?.selection ?? this.selection);
    }

    /** A command line for the user, which selects the same cluster. */
    command(words: string): string {
        const [own, ...rest] = words.split(" -- ");
        // The command in a procedure's record names its stack already.
        const stack = this.route && !own!.includes(" --stack ") ? ["--stack", this.route.selection.stack!] : [];
        return [["etcd-cluster", own, ...[...stack, ...this.flags].map(quoted)].join(" "), ...rest].join(" -- ");
    }

    /** Makes the Pulumi commands in a message act on this cluster's stack, if that is known. */
    adapt(text: string): string {
        return this.route?.adapt(text) ?? text;
    }

    /** Applies `adapt` to the message of an error from `work`. */
    adaptErrors<T>(work: Promise<T>): Promise<T> {
        return work.catch((error: Error) => {
            error.message = this.adapt(error.message);
            throw error;
        });
    }

    kubectlCommand(words: string): string {
        if (this.route?.holdsKubeconfig) {
            const isElsewhere = this.namespace !== this.route.selection.namespace;
            return this.command(`kubectl -- ${isElsewhere ? `-n ${this.namespace} ` : ""}${words}`);
        }
        const flags = selectionFlags({ ...this.selection, namespace: this.namespace, name: undefined });
        return ["kubectl", ...flags.map(quoted), words].join(" ");
    }

    /** A command line with which the user runs an entry point. */
    callCommand(pod: string, call: Call): string {
        return this.kubectlCommand(`exec ${pod} -c ${CONTAINER} -- ${SHELL} ${scriptOf(call).join(" ")}`);
    }

    async get<T>(kind: string, name: string, ...flags: string[]): Promise<T | undefined> {
        const call = this.kubectl.run(["get", kind, name, "--ignore-not-found", "--output=json", ...flags]);
        const text = await succeeding(call, `read ${kind} ${name}`);
        return text.trim() === "" ? undefined : (JSON.parse(text) as T);
    }

    async list<T>(kinds: string, ...filters: string[]): Promise<T[]> {
        const text = await succeeding(this.kubectl.run(["get", kinds, ...filters, "--output=json"]), `list ${kinds}`);
        return (JSON.parse(text) as { items: T[] }).items;
    }

    /** Creates the object. If it has a resourceVersion, replaces that version instead. */
    async write<T extends KubernetesObject>(object: T): Promise<T> {
        const verb = object.metadata?.resourceVersion ? "replace" : "create";
        const call = this.kubectl.run([verb, "--filename=-", "--output=json"], { input: JSON.stringify(object) });
        return JSON.parse(await succeeding(call, `${verb} ${object.kind} ${object.metadata?.name}`)) as T;
    }

    /** Writes keys of the cluster state. `purpose` completes "cannot ..." in an error. */
    async patchState(data: ClusterState, purpose: string): Promise<void> {
        const flags = ["--field-manager=etcd-cluster", "--type=merge", `--patch=${JSON.stringify({ data })}`];
        await succeeding(this.kubectl.run(["patch", "configmap", this.names.clusterState, ...flags]), purpose);
    }

    /** Deletes exactly this object, never a successor of the same name. Does not wait. */
    async remove(resource: string, { metadata }: KubernetesObject, gracePeriodSeconds?: number): Promise<void> {
        const { name, uid } = metadata!;
        const outcome = await this.raw("delete", `${resource}/${name}`, { preconditions: { uid }, gracePeriodSeconds });
        // A proxy can answer 404 too, so an error counts as success only if the object is gone.
        if (outcome.status !== 0 && (await this.get<KubernetesObject>(resource, name!))?.metadata?.uid === uid) {
            await succeeding(outcome, `delete ${name}`);
        }
    }

    /** Evicts exactly this pod, if the disruption budget allows that now. */
    evict({ metadata }: V1Pod): Promise<Outcome> {
        const { name, uid } = metadata!;
        const eviction = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name } };
        return this.raw("create", `pods/${name}/eviction`, { ...eviction, deleteOptions: { preconditions: { uid } } });
    }

    /** Calls the API with --raw. Some versions of kubectl then drop the path of the server's URL, so a 404 is retried with it. */
    private async raw(verb: string, object: string, body: object): Promise<Outcome> {
        const send = (prefix = "") =>
            this.kubectl.run(
                [verb, "--raw", `${prefix}/api/v1/namespaces/${this.namespace}/${object}`, "--filename=-"],
                { input: JSON.stringify(body) },
            );
        const outcome = await send();
        return this.connection.path && outcome.stderr.includes("(NotFound)") ? send(this.connection.path) : outcome;
    }

    /** Runs an entry point in a member's pod. */
    call(pod: string, call: Call, options?: RunOptions): Promise<Outcome> {
        const flags = options?.input === undefined ? [] : ["--stdin"];
        return this.kubectl.run(callArguments(pod, call, flags), options);
    }

    /** Runs etcdctl as root against the pod's own member. Throws if it fails. */
    etcdctl(pod: string, args: string[], options?: RunOptions): Promise<string> {
        const call = this.kubectl.run(execArguments(pod, [ETCDCTL, ...args]), options);
        return succeeding(call, `run etcdctl ${args[0]} in ${pod}`);
    }
}

export const callArguments = (pod: string, call: Call, flags?: string[]): string[] =>
    execArguments(pod, scriptOf(call), flags);

/** The arguments of kubectl that run a step in the restore Job's pod. */
export const inRestoreJob = ({ names }: Cluster, request: string, step: RestoreStep): string[] => [
    "exec",
    ...(step === "receive" ? ["--stdin"] : []),
    `job/${names.restoreNow}`,
    `--container=${RESTORE_CONTAINER}`,
    "--pod-running-timeout=1s",
    "--",
    SHELL,
    ...restoreScript(request, step),
];

/** Runs any shell code, so lint allows it only where the contract does not apply. */
export function execArguments(pod: string, args: string[], flags: string[] = []): string[] {
    return ["exec", ...flags, pod, `--container=${CONTAINER}`, "--", SHELL, ...args];
}

export function selectionFlags({ kubeconfig, context, cluster, namespace, name }: Selection): string[] {
    const flags = Object.entries({
        "--kubeconfig": kubeconfig,
        "--context": context,
        "--cluster": cluster,
        "-n": namespace,
        "--name": name,
    });
    return flags.flatMap(([flag, value]) => (value === undefined ? [] : [flag, value]));
}
