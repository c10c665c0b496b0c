/** Runs kubectl for the commands. */
import { collect, type Outcome } from "../support/run";
import { find } from "../toolchain/packages";

/** Throws if kubectl is not installed, so that callers cannot mistake that for a missing object. */
export type Kubectl = (...args: string[]) => Promise<Outcome>;

export const NO_KUBECTL = "kubectl is not on PATH; install it (https://kubernetes.io/docs/tasks/tools/)";

/** The kubectl on the PATH of `env`, run behind the command prefix `enter`. `input` is its standard input. */
export function kubectlOf(enter: string[], env: NodeJS.ProcessEnv, input?: string): Kubectl {
    const program = find("kubectl", env.PATH);
    return async (...args) => {
        if (!program) {
            throw new Error(NO_KUBECTL);
        }
        return collect([...enter, program, ...args], { env, input, timeout: 60_000 });
    };
}
