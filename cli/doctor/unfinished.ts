/** Findings about the command itself: what it cannot see, and what an earlier run has left unfinished. */
import { cannotSee, isHealthy, isUnseen } from "../cluster/evidence";
import type { Member, View } from "../cluster/view";
import {
    describeRequest,
    isCompleted,
    isRefused,
    pendingRequestOf,
    requestOf,
    type Request,
} from "../recovery/request";
import { quoted } from "../support/output";
import type { Found } from "./finding";

export const unseen = (view: View): Found =>
    view.members.some(isUnseen) && {
        id: "cannot-see",
        problem: cannotSee(view),
        data: "Nothing shows that data is in danger.",
        advice: "Do not recover or restore. Repair kubectl exec first, or wait a minute if a node has just failed.",
        next: view.cluster.kubectlCommand(`exec ${view.members.find(isUnseen)!.name} -c etcd -- /toolbox/true`),
        manual: "docs/troubleshooting.md, 'Cannot see the members'",
    };

/** The command that made the request, which continues it. The name of a file is not recorded. */
export const commandOf = ({ cluster }: View, { purpose, backup }: Request): string =>
    cluster.command(
        purpose.startsWith("restore") && !backup ? "restore FILE" : purpose.split(" ").map(quoted).join(" "),
    );

export function pending(view: View): Found {
    const request = pendingRequestOf(view);
    return (
        request && {
            id: "request-pending",
            problem: `A request is pending: ${describeRequest(request)}.`,
            data: "It replaces all data, and later writes are lost.",
            advice: "This follows it to its end.",
            next: commandOf(view, request),
            manual: "docs/commands.md, 'Safety'",
        }
    );
}

/** The members wait for it, but nothing will carry it out. */
export function abandoned(view: View): Found {
    const request = requestOf(view);
    return (
        request?.backup !== undefined &&
        !isCompleted(view, request) &&
        !isRefused(view, request) &&
        !pendingRequestOf(view) && {
            id: "request-abandoned",
            problem: `A request was interrupted before it began: ${describeRequest(request)}.`,
            data: "It has changed nothing, and does not continue by itself.",
            next: commandOf(view, request),
            manual: "docs/commands.md, 'Safety'",
        }
    );
}

export const halfReplaced = ({ cluster }: View, member: Member): Found =>
    isHealthy(member) &&
    member.claim?.metadata?.deletionTimestamp && {
        id: "volume-deleted",
        problem: `The PVC of ${member.name} is being deleted, and goes when that pod stops.`,
        data: "The data is safe while the other members have a quorum.",
        next: cluster.command(`member replace ${member.ordinal}`),
        manual: "docs/commands.md, 'Safety'",
    };
