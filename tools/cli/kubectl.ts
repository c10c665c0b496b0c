/** Runs kubectl for the commands. */
import { NO_KUBECTL } from "../../cli/cluster/kubectl";
import { collect, type Outcome } from "../support/run";
import { find } from "../toolchain/packages";

/** Throws if kubectl is not installed, so that callers cannot mistake that for a missing object. */
export type Kubectl = (...args: string[]) => Promise<Outcome>;

/** The kubectl on the PATH of `env`, run behind the command prefix `enter`. */
export function kubectlOf(enter: string[], env: NodeJS.ProcessEnv): Kubectl {
    const program = find("kubectl", env.PATH);
    return async (...args) => {
        if (!program) {
            throw new Error(NO_KUBECTL);
        }
        return collect([...enter, program, ...args], { env, timeout: 60_000 });
    };
}
