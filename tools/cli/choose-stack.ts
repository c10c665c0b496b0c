/**
 * Chooses the stack for `npm run status` and `shell`: the one that `--stack` names, else the one that `npm run up` created on the
 * chosen target, else the one that the user's Pulumi CLI has selected.
 */
import * as fs from "fs";

import { Stack } from "../../cli/stack/stack";
import { hasKindCluster } from "../dev-cluster/kind";
import { say } from "../support/progress";
import { openSession, type Session } from "./session";
import { STACK, stackExists } from "./stack";
import { LOCAL, refuseInsideLocalShell, targetOf, type Choice } from "./target";

export interface StackChoice extends Choice {
    stack?: string;
}

/** Returns the trial's session, or else the user's own stack. Reports which one it is. */
export async function chooseStack(choice: StackChoice): Promise<Session | Stack> {
    refuseInsideLocalShell();
    const trial = choice.stack === undefined ? findTrial(choice) : undefined;
    if (trial?.exists) {
        const session = await openSession(choice);
        if (!session.target.own) {
            say(`- using the local cluster: context ${session.context}, stack ${STACK} of \`npm run up\``);
        }
        return session;
    }
    const stack = await Stack.select(choice.stack).catch((error: Error) => {
        throw new Error(noStack(trial?.problem, error.message));
    });
    say(`- using stack ${stack.name}`);
    return stack;
}

/** Whether `npm run up` has created a stack on the chosen target. Starts and builds nothing. */
function findTrial(choice: Choice): { exists: boolean; problem?: string } {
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

function noStack(trialProblem: string | undefined, pulumiProblem: string): string {
    return [
        "found no stack to use.",
        `  npm run up: ${trialProblem ?? "it has created no stack on this target"}`,
        `  pulumi: ${pulumiProblem}`,
        "For a stack that `pulumi up` created, run `pulumi stack select NAME` or add `-- --stack NAME`.",
        "For a stack that `npm run up -- --context NAME` created, add the same `-- --context NAME`.",
        "To create a cluster, run `npm run up` or follow the quick start in README.md.",
    ].join("\n");
}
