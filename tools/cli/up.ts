/** `npm run up`: starts the local cluster unless the user named one, runs `pulumi up`, and shows the member table. */
import { NO_KUBECTL } from "../../cli/cluster/kubectl";
import { duration, say } from "../support/progress";
import { showTrialStatus } from "./etcd-cluster";
import { prepareStack } from "./prepare";
import { withSession } from "./session";
import { STACK } from "./stack";
import { confirmation, type Choice } from "./target";

export async function up(choice: Choice): Promise<number> {
    const start = Number(process.env.COMMAND_STARTED ?? Date.now());
    return withSession(choice, true, async (session) => {
        const { stack, target, context } = session;
        await prepareStack(stack);
        await stack.read("config", "set", "kubernetes:context", context, "--stack", STACK);
        const options = ["--stack", STACK, "--suppress-permalink=true", ...confirmation(target, choice)];
        const status = await stack.pulumi("up", ...options);
        if (status !== 0) {
            return status;
        }
        if (stack.hasKubectl) {
            await showTrialStatus(session);
        } else {
            say(`- the cluster is up; no member table, because ${NO_KUBECTL}`);
        }
        const sameTarget = target.own ? ` -- --context ${context}` : choice.kind ? " -- --kind" : "";
        const next = ["status", "shell", "down"].map((command) => `npm run ${command}${sameTarget}`);
        say(`- done in ${duration(Date.now() - start)}. Next: ${next.join(", ")}`);
        return 0;
    });
}
