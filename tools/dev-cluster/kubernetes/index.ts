/**
 * Runs a real Kubernetes cluster with one or more nodes on this machine, in its own Linux namespaces. All processes
 * share one PID namespace, so killing its init process stops everything. All data is stored in one directory.
 */
import * as fs from "fs";
import * as path from "path";

import { withLock } from "../../support/lock";
import { collect, type Outcome } from "../../support/run";
import { waitFor } from "../../support/wait";
import { installAddons } from "./addons";
import { startControlPlane } from "./control-plane";
import { importImages } from "./images";
import { nodesOf } from "./network";
import { createNetwork, socketOf, startAgents, startRuntime, startServices } from "./node";
import { ensurePki } from "./pki";
import { destroySandbox, ensureSandbox, findSandbox, unavailable, type Sandbox } from "./sandbox";
import { daemonsOf, reviveDaemons, runningDaemons } from "./daemons";

export interface LocalCluster {
    /** The administrator's kubeconfig. Its server is reachable only through `enter`. */
    kubeconfig: string;
    /** The command prefix that runs a program in the cluster's network, with the cluster's DNS. */
    enter: string[];
}

export interface ClusterLocation {
    /** The directory that holds all of the cluster's data. */
    home: string;
}

export interface StartOptions extends ClusterLocation {
    /** Absolute paths of the programs, by name. */
    tools: Record<string, string>;
    /** The number of nodes, 1 to 3. An existing cluster keeps the number that it was created with. */
    nodes?: number;
    /** Whether DNS answers are cached for 30 s, which is the default. */
    dnsCache?: boolean;
    progress?: (line: string) => void;
}

/** The reason why this machine cannot run a local cluster, or undefined. */
export const localClusterUnavailable = unavailable;

/** Starts the cluster unless it is already running. A broken cluster is restarted with its stored data. */
export async function startLocalCluster({
    home,
    tools,
    nodes: desired = 1,
    dnsCache,
    progress = () => {},
}: StartOptions): Promise<LocalCluster> {
    return withLock(home, "the local cluster", async () => {
        if ((await localClusterStatus({ home })) === "running") {
            return describe(home, findSandbox(home)!);
        }
        await destroySandbox(home);
        const count = nodeCount(home) ?? desired;
        const nodes = nodesOf(count);
        const sandbox = await ensureSandbox(
            home,
            tools,
            nodes.map(({ name }) => name),
        );
        fs.writeFileSync(nodeCountFile(home), String(count));
        const context = { home, tools, sandbox, dnsCache };
        await ensurePki(home);
        progress("Kubernetes: control plane");
        await startControlPlane(context);
        progress("Kubernetes: container runtime and images");
        for (const node of nodes) {
            await createNetwork(context, node, count);
            await startRuntime(context, node);
        }
        const runtimes = nodes.map((node) => ({ socket: socketOf(node) }));
        await importImages(context, runtimes);
        progress("Kubernetes: node, DNS, storage");
        await installAddons(context);
        nodes.forEach((node) => startAgents(context, node));
        startServices(context);
        await awaitNodes(home, sandbox, progress);
        return describe(home, sandbox);
    });
}

/** A kubelet exits if its startup fails, and expects to be restarted. A test run deletes the logs, so errors quote the cause. */
async function awaitNodes(home: string, sandbox: Sandbox, progress: (line: string) => void): Promise<void> {
    const areReady = async () => {
        if (await isReady(home, sandbox)) {
            return true;
        }
        for (const [daemon, log] of Object.entries(reviveDaemons(sandbox))) {
            progress(`Kubernetes: ${daemon} has exited and is started again. Its log ends with: ${log}`);
        }
        return false;
    };
    await waitFor("all nodes to be Ready", areReady, {
        limit: 600,
        report: () => `The logs are in ${path.join(home, "log")}`,
    }).catch(async (error: Error) => {
        const { stdout, stderr } = await readNodes(home, sandbox, "message");
        throw new Error(`${error.message}\nThe nodes report: ${stdout}${stderr}`);
    });
}

/** Stops the cluster and deletes its data. */
export async function stopLocalCluster({ home }: ClusterLocation): Promise<void> {
    await withLock(home, "the local cluster", async () => {
        await destroySandbox(home);
        fs.rmSync(home, { recursive: true, force: true });
    });
}

/** `broken` means that processes or data exist, but the cluster does not work. */
export async function localClusterStatus({ home }: ClusterLocation): Promise<"running" | "broken" | "absent"> {
    const sandbox = findSandbox(home);
    if (!sandbox) {
        return fs.existsSync(home) ? "broken" : "absent";
    }
    const expected = daemonsOf(nodeCount(home) ?? 0);
    const running = runningDaemons(sandbox).filter((daemon) => expected.includes(daemon));
    const complete = running.sort().join() === expected.join();
    return complete && (await isReady(home, sandbox)) ? "running" : "broken";
}

const nodeCountFile = (home: string) => path.join(home, "nodes");

/** The number of nodes that an existing cluster was created with. */
function nodeCount(home: string): number | undefined {
    const file = nodeCountFile(home);
    return fs.existsSync(file) ? Number(fs.readFileSync(file, "utf8")) : undefined;
}

/** Whether the API server answers and every node is Ready. */
async function isReady(home: string, sandbox: Sandbox): Promise<boolean> {
    if (!fs.existsSync(path.join(home, "bin/kubectl"))) {
        return false;
    }
    const { status, stdout } = await readNodes(home, sandbox, "status");
    return status === 0 && stdout === Array(nodeCount(home)).fill("True").join(" ");
}

/** Prints that field of each node's Ready condition. */
function readNodes(home: string, sandbox: Sandbox, field: string): Promise<Outcome> {
    const { kubeconfig, enter } = describe(home, sandbox);
    const condition = `jsonpath={.items[*].status.conditions[?(@.type=="Ready")].${field}}`;
    const kubectl = [path.join(home, "bin/kubectl"), "--kubeconfig", kubeconfig];
    return collect([...enter, ...kubectl, "get", "nodes", "-o", condition], { timeout: 10_000 });
}

function describe(home: string, sandbox: Sandbox): LocalCluster {
    return { kubeconfig: path.join(home, "kubeconfig"), enter: sandbox.enter };
}
