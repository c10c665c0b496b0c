/** `npm run down`: destroys the stack. The local cluster is removed entirely. A user's cluster keeps the PVCs. */
import { deleteKindCluster, hasKindCluster } from "../dev-cluster/kind";
import { localClusterStatus, stopLocalCluster } from "../dev-cluster/kubernetes";
import { withLock } from "../support/lock";
import { say } from "../support/progress";
import { prepareStack } from "./prepare";
import { removeProject } from "./project";
import { openSession, withSession, type Session } from "./session";
import { STACK } from "./stack";
import { confirmation, LOCAL, targetOf, type Choice, type Target } from "./target";

export async function down(choice: Choice): Promise<number> {
    const target = targetOf(choice);
    if (target.isKind) {
        return downKind(target);
    }
    return target.own ? withSession(choice, false, (session) => destroy(session, choice)) : downLocal(choice, target);
}

async function destroy({ stack, target }: Session, choice: Choice): Promise<number> {
    if (!stack.exists()) {
        say("- nothing to destroy: `npm run up` has created no stack on this target");
        return 0;
    }
    await prepareStack(stack);
    const options = ["--stack", STACK, "--suppress-permalink=true", ...confirmation(target, choice)];
    return stack.pulumi("destroy", ...options);
}

/**
 * `pulumi destroy` cannot run on a broken local cluster, so the cluster is removed with everything in it either way.
 */
async function downLocal(choice: Choice, target: Target): Promise<number> {
    return withLock(target.directory, "the stack", async () => {
        if ((await localClusterStatus(LOCAL)) === "running") {
            const status = await destroy(await openSession(choice), choice);
            if (status !== 0) {
                say("- `pulumi destroy` failed; removing the local cluster with everything in it");
            }
        }
        await stopLocalCluster(LOCAL);
        removeProject(target.directory);
        say(
            "- removed the local cluster and all its stacks, so `pulumi stack rm` is not needed; the tools stay in the cache",
        );
        return 0;
    });
}

/** The stack has nothing outside the cluster, so it needs no `pulumi destroy`. */
function downKind({ directory }: Target): Promise<number> {
    return withLock(directory, "the stack", async () => {
        const exists = hasKindCluster(directory);
        await deleteKindCluster(directory);
        removeProject(directory);
        say(
            exists
                ? "- removed the kind cluster and all its stacks; the tools stay in the cache"
                : "- nothing to remove: `npm run up` has created no kind cluster",
        );
        return 0;
    });
}
