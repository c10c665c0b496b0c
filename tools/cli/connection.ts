/**
 * Chooses the stack for `npm run status` and `shell`: the one that `--stack` names, else the one that `npm run up`
 * created on the chosen target, else the one that the user's Pulumi CLI has selected.
 */
import * as fs from "fs";
import * as path from "path";

import { hasKindCluster } from "../dev-cluster/kind";
import { say } from "../support/progress";
import { withTemporaryDirectory } from "../support/temporary";
import { find } from "../toolchain/packages";
import { clusterIn, locationOf, type Location } from "./cluster-of-stack";
import { readSelectedStack, type SelectedStack } from "./selected-stack";
import { openSession } from "./session";
import { pulumiWithSettings } from "./settings-of-stack";
import { STACK, stackExists } from "./stack";
import { contextOf, kubeconfigFor } from "./stack-context";
import { INSIDE, LOCAL, refuseInsideLocalShell, targetOf, type Choice } from "./target";

export interface StackChoice extends Choice {
    stack?: string;
}

export interface Connection {
    /** The command prefix and the environment in which kubectl reaches the stack's Kubernetes cluster. */
    enter: string[];
    env: NodeJS.ProcessEnv;
    /** The cluster's name and namespace, even if the stack has no outputs because its first update failed. */
    location(): Promise<Location>;
    /** The command prefix and the environment in which pulumi and kubectl work on this stack. */
    shell(): Promise<{ enter: string[]; env: NodeJS.ProcessEnv }>;
}

/** Runs `work` on the chosen stack, after reporting which stack and context that is. */
export async function withConnection<T>(choice: StackChoice, work: (connection: Connection) => Promise<T>): Promise<T> {
    refuseInsideLocalShell();
    const managed = choice.stack === undefined ? findManagedStack(choice) : undefined;
    if (managed?.exists) {
        return work(await connectManaged(choice));
    }
    const stack = await readSelectedStack(choice.stack);
    if ("problem" in stack) {
        throw new Error(
            managed ? noStack(managed.problem, stack.problem) : `cannot read stack ${choice.stack}: ${stack.problem}`,
        );
    }
    return withTemporaryDirectory((directory) => work(connectSelected(stack, choice, directory)));
}

/** Whether `npm run up` has created a stack on the chosen target. Starts and builds nothing. */
function findManagedStack(choice: Choice): { exists: boolean; problem?: string } {
    if (choice.context === undefined) {
        // A first `npm run up` that failed may have left a cluster without a stack, and the shell helps to debug that.
        const { directory, isKind } = targetOf(choice);
        const hasCluster = isKind ? hasKindCluster(directory) : fs.existsSync(LOCAL.home);
        // With --kind, the user's selected stack is certainly not meant.
        return { exists: choice.kind || hasCluster || stackExists(directory) };
    }
    try {
        return { exists: stackExists(targetOf(choice).directory) };
    } catch (error) {
        // The selected stack may still work: it can have its own kubeconfig.
        return { exists: false, problem: (error as Error).message };
    }
}

function noStack(managedProblem: string | undefined, pulumiProblem: string): string {
    return [
        "found no stack to use.",
        `  npm run up: ${managedProblem ?? "it has created no stack on this target"}`,
        `  pulumi: ${pulumiProblem}`,
        "For a stack that `pulumi up` created, run `pulumi stack select NAME` or add `-- --stack NAME`.",
        "For a stack that `npm run up -- --context NAME` created, add the same `-- --context NAME`.",
        "To create a cluster, run `npm run up` or follow the quick start in README.md.",
    ].join("\n");
}

async function connectManaged(choice: Choice): Promise<Connection> {
    const { stack, enter, target, context } = await openSession(choice);
    if (!target.own) {
        say(`- using the local cluster: context ${context}, stack ${STACK} of \`npm run up\``);
    }
    return {
        enter,
        env: stack.env,
        location: () => locationOf(stack),
        shell: async () => {
            // The shell pins no stack, so that a command that names another stack gets that stack and its settings.
            const env: NodeJS.ProcessEnv = { ...stack.env, ...(!target.own && { [INSIDE]: "yes" }) };
            delete env.PULUMI_STACK;
            delete env.PULUMI_OPTION_CONFIG_FILE;
            const bin = pulumiWithSettings(stack.directory, find("pulumi", env.PATH)!);
            if (stack.exists()) {
                await stack.read("stack", "select", STACK);
            }
            return { enter, env: { ...env, PATH: [bin, env.PATH].join(path.delimiter) } };
        },
    };
}

/** Uses only the user's own programs, and changes neither their kubeconfig nor their selected stack. */
function connectSelected(stack: SelectedStack, choice: StackChoice, directory: string): Connection {
    const { settings, server } = contextOf(stack, choice.context);
    const context = settings.context === undefined ? "the service account of this pod" : `context ${settings.context}`;
    say(`- using stack ${stack.name}: ${context}, server ${server}`);
    const env = { ...process.env, KUBECONFIG: kubeconfigFor(settings, directory) };
    const missing = `stack ${stack.name} has no etcd cluster in its outputs. Run \`pulumi up\`, or choose another stack with \`-- --stack NAME\`.`;
    return {
        enter: [],
        env,
        location: async () => clusterIn(stack.location ?? stack.outputs, missing),
        shell: async () => ({ enter: [], env: { ...env, ...(choice.stack && { PULUMI_STACK: choice.stack }) } }),
    };
}
