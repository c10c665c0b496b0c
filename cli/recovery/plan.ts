/** What the plans of `recover` and `restore` share, and how a second run finds the request of the first. */
import { REFRESHING_UPDATE } from "../../components/etcd-cluster/for-cli";
import { byQuorum, cannotSee, isHealthy, isUnseen } from "../cluster/evidence";
import {
    describeRequest,
    exactPurpose,
    findPendingRequest,
    findRequest,
    hasExpired,
    isCompleted,
    requestedOrdinal,
    type Request,
} from "../cluster/recovery-request";
import { refusal } from "../cluster/refusals";
import { isSafetyCopyUnsaved } from "../cluster/safety-copies";
import { findObject, memberAt, memberReason, type Member, type View } from "../cluster/view";
import { volumeDeletion } from "../cluster/wait";
import { otherCluster } from "../diagnosis/kept-volumes";
import { Refusal } from "../terminal/errors";
import { describePlace } from "../terminal/output";
import type { Plan, SafetyOptions, Step } from "../terminal/plan";

export interface RecoveryOptions extends SafetyOptions {
    member?: number;
    /** The members whose volumes are permanently lost. */
    replace?: number[];
    /** Whether a restore takes the source's users. */
    users?: boolean;
}

export const RECOVER = "recover";

export const joinNames = (members: Member[]): string => members.map(({ name }) => name).join(" and ");

export const newerWritesOn = (members: Member[]): string[] =>
    members.length > 0
        ? [`Newer writes may be on ${joinNames(members)}, so make sure that they are gone for good, and stopped.`]
        : [];

/** Whether the cluster serves. Refuses if that is unknown, because the cluster may be taking writes. */
export function hasQuorum(view: View): boolean {
    const answer = byQuorum(view, { serving: true, down: false, unknown: undefined });
    if (answer === undefined) {
        throw refusal(view, cannotSee(view));
    }
    return answer;
}

export function refuseMissingObjects(view: View): void {
    if (!view.statefulSet || !view.state || !findObject(view, "ConfigMap", view.cluster.names.recoveryRequest)) {
        throw new Refusal(
            `the StatefulSet or a ConfigMap of ${describePlace(view.cluster)} does not exist.`,
            REFRESHING_UPDATE,
        );
    }
}

/** Refuses if a member's volume belongs to another cluster, because its pod then ignores every request. */
export function refuseForeignVolumes(view: View, members: Member[]): void {
    const member = members.find((each) => memberReason(each).code === "refused-other-cluster");
    if (member) {
        const { advice, next } = otherCluster(view, member);
        throw new Refusal(`the volume of ${member.name} holds data of another cluster. ${advice}`, next);
    }
}

/** Completes a plan with the volumes that --replace names, and with any other request that the plan cancels. */
export function completePlan(view: View, { replace = [] }: RecoveryOptions, text: string[], steps: Step[]): Plan {
    const named = replace.map((ordinal) => memberAt(view, ordinal));
    const ready = named.filter(isUnseen);
    if (ready.length > 0) {
        throw new Refusal(`--replace names ${joinNames(ready)}, whose pod is Ready and may be serving.`);
    }
    const pending = findPendingRequest(view);
    const other = steps[0]?.action === "continue" ? undefined : pending;
    return {
        text: [
            ...text,
            ...(other ? [`It cancels this request: ${describeRequest(other)}.`] : []),
            ...(named.length > 0
                ? [
                      `Once the cluster serves, the PVCs of ${joinNames(named)} are deleted, with any newer writes on them.`,
                  ]
                : []),
        ],
        steps: [
            ...(other ? [{ action: "cancel" as const, source: other.request }] : []),
            ...steps,
            ...named.map(volumeDeletion),
        ],
        risks: ["outage", "data-loss"],
    };
}

/** The earlier request of the same command, if that command has not finished. */
export function resumable(
    view: View,
    purpose: string,
    { member, users = false }: RecoveryOptions,
): Request | undefined {
    const last = findRequest(view);
    const isFinishing =
        last &&
        (last.purpose === RECOVER ? isCompleted(view, last) : isSafetyCopyUnsaved(view, last)) &&
        byQuorum(view, { serving: true, down: false, unknown: false });
    const request = isFinishing ? last : (findPendingRequest(view) ?? unfinishedRestore(view, purpose));
    return request &&
        isSameCommand(request, purpose) &&
        users === (request.users === "source") &&
        (member ?? requestedOrdinal(request)) === requestedOrdinal(request)
        ? request
        : undefined;
}

const isSameCommand = (request: Request, purpose: string): boolean =>
    [request.purpose, exactPurpose(request)].includes(purpose);

/** After this time, the same command means a new restore, not the cleanup of the earlier one. */
const CLEANUP_SECONDS = 7200;

/** The request of the same restore, if it has replaced the data recently and its command did not clean up. */
export function awaitsCleanup(view: View, purpose: string): Request | undefined {
    const request = findRequest(view);
    const isRecent = request && isCompleted(view, request) && !hasExpired(view, request, CLEANUP_SECONDS);
    if (!isRecent || !isSameCommand(request, purpose)) {
        return undefined;
    }
    // There is no quorum until the restored member has started.
    const isStarting = view.members.some(
        (each) => each.report?.generation === request.request && /^(starting|restoring)$/.test(memberReason(each).code),
    );
    return isStarting || hasQuorum(view) ? request : undefined;
}

/** The restore to clean up after. Once all members have rejoined, "latest" or "10m" means other data, and so a new restore. */
function unfinishedRestore(view: View, purpose: string): Request | undefined {
    const [, selector = ""] = /^restore backup:(.*)/s.exec(purpose) ?? [];
    const isMoving = selector === "latest" || selector.startsWith("-");
    const mayResume = purpose !== RECOVER && !(isMoving && view.members.every(isHealthy));
    return mayResume ? awaitsCleanup(view, purpose) : undefined;
}

export function planContinuation(view: View, request: Request, options: RecoveryOptions): Plan {
    const isDone = isCompleted(view, request);
    const text = isDone
        ? `This ${isSafetyCopyUnsaved(view, request) ? "saves the safety copy, and " : ""}waits for the members to rejoin after the finished request: ${describeRequest(request)}. It does not replace the data again.${request.backup ? " To restore once more, repeat the command when this one has finished." : ""}`
        : `This continues an earlier request: ${describeRequest(request)}. All later writes are lost.`;
    const plan = completePlan(view, options, [text], [{ action: "continue", source: request.request }]);
    return { ...plan, isHarmless: isDone && !options.replace };
}
