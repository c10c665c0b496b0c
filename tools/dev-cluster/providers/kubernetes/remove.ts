// Deletes an object and waits until it is gone, because a replacement with the same name may be created next.
import type { Request } from "../shared/provider";
import type { PlainObject } from "../shared/values";
import { propagation, skipsAwait, timeoutSeconds } from "./annotations";
import { deleteObject, findLive, type Target } from "./apply";
import { type Context, splitId, targetOf } from "./context";
import { isNotFound } from "./rest";
import { nested, parseState } from "./state";
import { waitFor } from "./wait";
import { requireWatchAccess } from "./watch-access";

const DELETE_SECONDS = 600;

/** The kinds for which the official provider applies pulumi.com/skipAwait to deletions too. */
const SKIPPABLE = new Set(["Deployment", "Job", "Namespace", "Pod", "StatefulSet"]);

export async function remove(context: Context, request: Request): Promise<void> {
    // The annotations are those of the last deployment, even if a replacement has others.
    const { inputs } = parseState(request.olds);
    if (!context.cluster.rest && context.cluster.settings.deleteUnreachable) {
        return;
    }
    const { namespace, name } = splitId(request.id);
    const target = targetOf(context, request, namespace, name);
    try {
        await deleteObject(target, propagation(inputs));
    } catch (error) {
        if (isNotFound(error)) {
            return;
        }
        throw error;
    }
    if (!skipsAwait(inputs) || !SKIPPABLE.has(target.type.kind)) {
        await requireWatchAccess(target, "gone");
        await awaitGone(context, request, target, inputs);
    }
}

/** Waits until the object is gone, or another object with the same name but a new UID has replaced it. */
async function awaitGone(context: Context, request: Request, target: Target, inputs: PlainObject): Promise<void> {
    const seconds = timeoutSeconds(request.timeout, inputs, DELETE_SECONDS);
    const waiting = { urn: request.urn, log: context.log, seconds, cancelled: context.cancelled };
    const subject = {
        timedOut: `Timed out waiting for deletion of ${target.type.apiVersion}/${target.type.kind} "${target.name}"`,
        cancelled: `Resource operation was cancelled for '${target.name}'`,
    };
    let uid: unknown;
    await waitFor(waiting, subject, async () => {
        const found = await findLive(target);
        uid ??= found && nested(found, "metadata", "uid");
        return {
            done: !found || nested(found, "metadata", "uid") !== uid,
            progress: "Waiting for the object to be gone",
            problems: () => finalizers(found),
        };
    });
}

function finalizers(found: PlainObject | undefined): string[] {
    const list = nested(found, "metadata", "finalizers");
    return Array.isArray(list) && list.length > 0 ? [`held by finalizers: ${list.join(", ")}`] : [];
}
