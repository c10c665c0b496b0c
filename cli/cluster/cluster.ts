/** Finds the cluster that a command works on, and reads and changes its objects. */
import type { KubernetesObject, V1Pod } from "@kubernetes/client-node";

import { CONTAINER, namesOf, type Names } from "../../components/etcd-cluster/names";
import { UsageError } from "../support/errors";
import { quoted } from "../support/output";
import { kubectlWith, succeeding, type Kubectl, type Outcome, type RunOptions } from "./kubectl";

export interface Selection {
    kubeconfig?: string;
    context?: string;
    namespace?: string;
    name?: string;
}

export class Cluster {
    readonly names: Names;

    /** `kubectl` uses the cluster's namespace. `selection` holds the options that the user gave. */
    constructor(
        readonly name: string,
        readonly namespace: string,
        readonly kubectl: Kubectl,
        private readonly selection: Selection = {},
    ) {
        this.names = namesOf(name);
    }

    /** The options that select the same cluster. */
    get flags(): string[] {
        return flagsOf(this.selection);
    }

    /** A command line for the user, which selects the same cluster. */
    command(words: string): string {
        const [own, ...rest] = words.split(" -- ");
        return [["etcd-cluster", own, ...this.flags.map(quoted)].join(" "), ...rest].join(" -- ");
    }

    kubectlCommand(words: string): string {
        const flags = flagsOf({ ...this.selection, namespace: this.namespace, name: undefined });
        return ["kubectl", ...flags.map(quoted), words].join(" ");
    }

    /** Reads one object, or returns undefined if it does not exist. */
    async get<T>(kind: string, name: string): Promise<T | undefined> {
        const call = this.kubectl.run(["get", kind, name, "--ignore-not-found", "--output=json"]);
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

    /** Deletes exactly this object, never a successor of the same name. Does not wait. */
    async remove(resource: string, { metadata }: KubernetesObject, gracePeriodSeconds?: number): Promise<void> {
        const input = JSON.stringify({ preconditions: { uid: metadata!.uid }, gracePeriodSeconds });
        const path = `/api/v1/namespaces/${this.namespace}/${resource}/${metadata!.name}`;
        const outcome = await this.kubectl.run(["delete", "--raw", path, "--filename=-"], { input });
        if (!/\((NotFound|Conflict)\)/.test(outcome.stderr)) {
            await succeeding(Promise.resolve(outcome), `delete ${metadata!.name}`);
        }
    }

    /** Evicts exactly this pod, if the disruption budget allows that now. */
    evict({ metadata }: V1Pod): Promise<Outcome> {
        const { name, uid } = metadata!;
        const eviction = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name } };
        const input = JSON.stringify({ ...eviction, deleteOptions: { preconditions: { uid } } });
        const path = `/api/v1/namespaces/${this.namespace}/pods/${name}/eviction`;
        return this.kubectl.run(["create", "--raw", path, "--filename=-"], { input });
    }

    /** Runs a shell script in a member's container. */
    shell(pod: string, script: string, args: string[] = [], options?: RunOptions): Promise<Outcome> {
        const flags = options?.input === undefined ? [] : ["--stdin"];
        return this.kubectl.run(execArguments(pod, ["-c", script, "sh", ...args], flags), options);
    }

    /** Runs etcdctl as root against that member. Throws if it fails. */
    etcdctl(pod: string, args: string[], options?: RunOptions): Promise<string> {
        const call = this.kubectl.run(execArguments(pod, [ETCDCTL, ...args]), options);
        return succeeding(call, `run etcdctl ${args[0]} in ${pod}`);
    }
}

export const ETCDCTL = "/scripts/etcdctl.sh";

/** The arguments of kubectl that run the shell in a member's container. */
export function execArguments(pod: string, args: string[], flags: string[] = []): string[] {
    return ["exec", ...flags, pod, `--container=${CONTAINER}`, "--", "/toolbox/sh", ...args];
}

function flagsOf({ kubeconfig, context, namespace, name }: Selection): string[] {
    const flags = Object.entries({ "--kubeconfig": kubeconfig, "--context": context, "-n": namespace, "--name": name });
    return flags.flatMap(([flag, value]) => (value === undefined ? [] : [flag, value]));
}

/** Without a namespace, tries that of the context, and then all namespaces if the user may list them. */
export async function findCluster(selection: Selection, connect = kubectlWith): Promise<Cluster> {
    const { kubeconfig, context, namespace, name } = selection;
    const inNamespace = (chosen?: string) => connect(flagsOf({ kubeconfig, context, namespace: chosen }));
    if (name !== undefined && namespace !== undefined) {
        return new Cluster(name, namespace, inNamespace(namespace), selection);
    }
    // The cluster-state ConfigMap outlives the StatefulSet in a storage migration.
    const list = ["get", "statefulsets,configmaps", "--selector=app=etcd,k8s-app", `--output=jsonpath=${LOCATIONS}`];
    const named = (text: string) => clustersIn(text).filter((each) => name === undefined || each.name === name);
    const here = await inNamespace(namespace).run(list);
    if (namespace === undefined && /\(Forbidden\)/.test(here.stderr)) {
        throw new UsageError(
            "you have no permissions in the context's namespace. Add -n with the cluster's namespace.",
        );
    }
    let found = named(await succeeding(Promise.resolve(here), "look for etcd clusters"));
    if (found.length === 0 && namespace === undefined) {
        found = named((await inNamespace().run([...list, "--all-namespaces"])).stdout);
    }
    const [only, ...others] = found;
    if (!only) {
        const where = namespace === undefined ? "this context" : `namespace ${namespace}`;
        throw new UsageError(
            `found no etcd cluster${name ? ` named ${name}` : ""} in ${where}. Choose another place with -n NAMESPACE or --context NAME. If its namespace was deleted, see docs/disaster-recovery.md, 'The namespace was deleted'.`,
        );
    }
    if (others.length > 0) {
        const choices = found.map((each) => `  -n ${each.namespace} --name ${each.name}`);
        throw new UsageError(["found several etcd clusters. Add one of:", ...choices].join("\n"));
    }
    return new Cluster(only.name, only.namespace, inNamespace(only.namespace), selection);
}

const LOCATIONS = '{range .items[*]}{.metadata.namespace} {.metadata.labels.k8s-app} {.metadata.name}{"\\n"}{end}';

function clustersIn(text: string): { namespace: string; name: string }[] {
    const places = text.split("\n").flatMap((line) => {
        const [namespace, name = "", object] = line.split(" ");
        return object === name || object === namesOf(name).clusterState ? [`${namespace} ${name}`] : [];
    });
    return [...new Set(places)].map((place) => ({ namespace: place.split(" ")[0]!, name: place.split(" ")[1]! }));
}
