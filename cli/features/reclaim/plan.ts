/** The plan of `reclaim`. */
import {
    cannotSee,
    isLeaving,
    isServingQuorum,
    isUnseen,
    quorumSurvives,
    servingMembers,
} from "../../cluster/evidence";
import { isRollbackAlarm } from "../../cluster/membership";
import { refusal, refuseIfBusy } from "../../cluster/refusals";
import { hasAlarm, leaderLast, memberReason, type View } from "../../cluster/view";
import { pointToUsage } from "../../diagnosis/database";
import type { Plan } from "../../terminal/plan";

export function planReclaim(view: View): Plan {
    refuseReclaim(view);
    const members = servingMembers(view);
    const missing = view.members.filter((member) => !members.includes(member)).map(({ name }) => name);
    const revision = Math.min(...members.map(({ report }) => report!.metrics!.revision));
    const pauses = members.some((member) => !quorumSurvives(view, member));
    const text = [
        `This discards the history before revision ${revision}. Current keys and values stay.`,
        pointToUsage(view),
        "Watchers and readers of older revisions must read again. Each member then pauses while it is defragmented.",
        pauses && "The cluster has no member to spare, so reads may stop during each pause too.",
        missing.length > 0 &&
            `It leaves out ${missing.join(" and ")}. A member that returns with a full database raises the alarm again; then run this again.`,
    ];
    return {
        text: text.filter((line) => line !== false),
        steps: [
            { action: "compact", source: String(revision) },
            ...leaderLast({ members }).map(({ name }) => ({ action: "defragment" as const, member: name })),
        ],
        risks: pauses ? ["outage"] : [],
    };
}

/** Under alarm NOSPACE a quorum is enough, because writes have stopped anyway. Otherwise every member must serve. */
function refuseReclaim(view: View): void {
    if (hasAlarm(view, "CORRUPT")) {
        throw refusal(view, "alarm CORRUPT is raised, and a compaction would discard the evidence.");
    }
    if (view.membership?.alarms.some(isRollbackAlarm)) {
        throw refusal(view, "a rollback has stopped client writes, and they must stay stopped until it ends.");
    }
    if (view.members.some(isUnseen)) {
        throw refusal(view, cannotSee(view));
    }
    const serving = servingMembers(view);
    const other = view.members.find((member) => !serving.includes(member) || isLeaving(member));
    if (other && !hasAlarm(view, "NOSPACE")) {
        const why = isLeaving(other) ? "it is being deleted" : memberReason(other).text;
        throw refusal(view, `every member must serve, but ${other.name} does not (${why}).`);
    }
    if (!isServingQuorum(view, serving)) {
        throw refusal(view, `a quorum must serve, but ${view.problem ?? "too many voters do not"}.`);
    }
    serving.forEach((member) => refuseIfBusy(view, member));
}
