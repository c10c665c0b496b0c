/** Finds the cluster that a command works on, and pins its context, which another terminal may change meanwhile. */
import { namesOf } from "../../components/etcd-cluster/for-cli";
import { NoCluster, UsageError } from "../terminal/errors";
import { Cluster, selectionFlags, type Connection, type Selection, type StackRoute } from "./cluster";
import { kubectlWith, succeeding, waitForExit, type Kubectl } from "./kubectl";

interface Search {
    canLoseData?: boolean;
    route?: StackRoute;
    connect?: typeof kubectlWith;
}

interface Kubeconfig {
    contexts?: { name: string; context: { namespace?: string } }[];
    clusters?: { cluster: { server?: string } }[];
    users?: { user: { exec?: object } }[];
}

/** Reads the kubeconfig. A credential plugin may print a login code and wait, so it first runs on the terminal, without a time limit. */
async function readConnection(kubectl: Kubectl): Promise<Connection & { namespace?: string }> {
    const { status, stdout } = await kubectl.run(["config", "view", "--minify", "--output=json"]);
    const { contexts, clusters, users } = (status === 0 ? JSON.parse(stdout) : {}) as Kubeconfig;
    if (users?.[0]?.user.exec) {
        await waitForExit(
            kubectl.start(
                ["get", "--raw", "/version"],
                [process.stdin.isTTY ? "inherit" : "ignore", "ignore", "inherit"],
            ),
        );
    }
    const path = /^\w+:\/\/[^/]+(\/.*[^/])/.exec(clusters?.[0]?.cluster.server ?? "")?.[1];
    return { context: contexts?.[0]?.name, namespace: contexts?.[0]?.context.namespace, path };
}

/** Without a namespace, tries that of the context, and then all namespaces if the user may list them. */
export async function findCluster(
    selection: Selection,
    { canLoseData = false, route, connect = kubectlWith }: Search = {},
): Promise<Cluster> {
    const { kubeconfig, cluster, namespace, name } = selection;
    const connection = await readConnection(connect(selectionFlags({ kubeconfig, context: selection.context })));
    const context = selection.context ?? connection.context;
    const inNamespace = (chosen?: string) =>
        connect(selectionFlags({ kubeconfig, context, cluster, namespace: chosen }));
    const clusterAt = (place: { name: string; namespace: string }, printed = selection) =>
        new Cluster(
            place.name,
            place.namespace,
            inNamespace(place.namespace),
            printed,
            { ...connection, context },
            route,
        );
    if (name !== undefined && namespace !== undefined) {
        return clusterAt({ name, namespace });
    }
    // The cluster-state ConfigMap outlives the StatefulSet in a storage migration.
    const list = ["get", "statefulsets,configmaps", "--selector=app=etcd,k8s-app", `--output=jsonpath=${LOCATIONS}`];
    const named = (text: string) => parseClusters(text).filter((each) => name === undefined || each.name === name);
    const here = await inNamespace(namespace).run(list);
    if (namespace === undefined && /\(Forbidden\)/.test(here.stderr)) {
        throw new UsageError(
            "you have no permissions in the context's namespace. Add -n with the cluster's namespace.",
        );
    }
    let found = named(await succeeding(here, "look for etcd clusters"));
    if (found.length === 0 && namespace === undefined) {
        found = named((await inNamespace().run([...list, "--all-namespaces"])).stdout);
    }
    const [only, ...others] = found;
    if (!only) {
        const where = namespace === undefined ? "this context" : `namespace ${namespace}`;
        throw new NoCluster(
            `found no etcd cluster${name ? ` named ${name}` : ""} in ${where}. Choose another place with -n NAMESPACE or --context NAME. If its namespace was deleted, see docs/disaster-recovery.md, 'The namespace was deleted'.`,
        );
    }
    if (others.length > 0) {
        const choices = found.map((each) => `  -n ${each.namespace} --name ${each.name}`);
        throw new UsageError(["found several etcd clusters. Add one of:", ...choices].join("\n"));
    }
    const own = namespace ?? connection.namespace ?? "default";
    const isElsewhere = own !== "default" && own !== only.namespace;
    if (canLoseData && isElsewhere) {
        throw new UsageError(
            `the context's namespace, ${own}, has no etcd cluster, and this command can lose data. For ${only.name} in another namespace, add: -n ${only.namespace}`,
        );
    }
    return clusterAt(only, isElsewhere ? { ...selection, namespace: only.namespace } : selection);
}

const LOCATIONS = '{range .items[*]}{.metadata.namespace} {.metadata.labels.k8s-app} {.metadata.name}{"\\n"}{end}';

function parseClusters(text: string): { namespace: string; name: string }[] {
    const places = text.split("\n").flatMap((line) => {
        const [namespace, name = "", object] = line.split(" ");
        return object === name || object === namesOf(name).clusterState ? [`${namespace} ${name}`] : [];
    });
    return [...new Set(places)].map((place) => ({ namespace: place.split(" ")[0]!, name: place.split(" ")[1]! }));
}
