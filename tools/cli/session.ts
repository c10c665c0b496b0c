/** Opens the stack that `npm run up` manages, together with its target and its Kubernetes cluster. */
import { createKindCluster, openKindCluster } from "../dev-cluster/kind";
import { localClusterStatus, startLocalCluster, type LocalCluster } from "../dev-cluster/kubernetes";
import { CONTEXT } from "../dev-cluster/kubernetes/pki";
import { withLock } from "../support/lock";
import { say } from "../support/progress";
import { resolveTools } from "../toolchain";
import { clusterTools } from "../toolchain/cluster";
import { kubeconfigFor } from "./kubeconfig";
import { openStack, STACK, type Stack } from "./stack";
import { LOCAL, targetOf, type Choice, type Target } from "./target";

export interface Session {
    target: Target;
    context: string;
    stack: Stack;
    /** The command prefix that runs a program where it can reach the cluster's addresses. */
    enter: string[];
}

/** Client programs for the user's shell. The local cluster needs them anyway. */
const CLIENTS = ["kubernetes", "etcdctl"];

/** Runs `work` while holding the stack's lock. With `start`, starts the local cluster if it is not running. */
export async function withSession<T>(
    choice: Choice,
    start: boolean,
    work: (session: Session) => Promise<T>,
): Promise<T> {
    const target = targetOf(choice);
    return withLock(target.directory, "the stack", async () => work(await open(target, start)));
}

/** Opens a session without the lock, for commands that do not change the stack. */
export async function openSession(choice: Choice): Promise<Session> {
    return open(targetOf(choice), false);
}

async function open(target: Target, start: boolean): Promise<Session> {
    if (target.own) {
        const { context, server } = target.own;
        say(`- using your cluster: context ${context}, server ${server}, stack ${STACK} of \`npm run up\``);
        const kubeconfig = kubeconfigFor(target.own, target.directory);
        return { target, context, stack: await openStack(target, kubeconfig, [], []), enter: [] };
    }
    if (target.isKind) {
        if (start) {
            await createKindCluster(target.directory, "To use your own cluster instead: npm run up -- --context NAME");
        }
        const { context, kubeconfig, kubectl } = await openKindCluster(
            target.directory,
            "npm run down -- --kind && npm run up -- --kind",
        );
        const stack = await openStack(target, kubeconfig, [], [kubectl]);
        return { target, context, stack, enter: [] };
    }
    const cluster = await localCluster(start);
    const tools = await resolveTools(CLIENTS);
    const { kubeconfig, enter } = cluster;
    return {
        target,
        context: CONTEXT,
        stack: await openStack(target, kubeconfig, enter, Object.values(tools)),
        enter,
    };
}

async function localCluster(start: boolean): Promise<LocalCluster> {
    if (!start && (await localClusterStatus(LOCAL)) !== "running") {
        throw new Error(
            "the local cluster is not running. Run `npm run up` to start it. For your own cluster, add `-- --context NAME`, or `-- --stack NAME` if `pulumi up` created the stack.",
        );
    }
    return startLocalCluster({ ...LOCAL, tools: await clusterTools(), progress: (line) => say(`  ${line}`) });
}
