/** The plan of `member replace`. */
import { REFRESHING_UPDATE } from "../../../components/etcd-cluster/for-cli";
import { byQuorum, cannotSee, quorumSurvives, quorumSurvivesForNow } from "../../cluster/evidence";
import { wrongMembers } from "../../cluster/hashes";
import { refuseIfCannotReturn } from "../../cluster/obstacles";
import { requestedOrdinal } from "../../cluster/recovery-request";
import { refusal, refuseIfBusy } from "../../cluster/refusals";
import { findUnsavedRollback, hasSafetyCopy, saveSafetyCopyCommand } from "../../cluster/safety-copies";
import { hasAlarm, memberAt, type View } from "../../cluster/view";
import { volumeDeletion } from "../../cluster/wait";
import { Refusal } from "../../terminal/errors";
import type { Plan } from "../../terminal/plan";

/** Under alarm CORRUPT, the view must have the hashes. */
export function planReplacement(view: View, ordinal: number): Plan {
    const member = memberAt(view, ordinal);
    const { name } = member;
    if (!view.statefulSet) {
        throw new Refusal("the StatefulSet does not exist, so nothing would recreate the pod.", REFRESHING_UPDATE);
    }
    const isSafe = quorumSurvives(view, member);
    if (!isSafe && !quorumSurvivesForNow(view, member)) {
        const why = `the other members cannot confirm a quorum without ${name}${view.problem ? ` (${view.problem})` : ""}, so this volume may hold the only copy of some writes.`;
        throw refusal(view, byQuorum(view, { serving: why, down: why, unknown: cannotSee(view) }));
    }
    refuseIfBusy(view, member);
    if (hasAlarm(view, "CORRUPT")) {
        refuseGoodMember(view, name);
    } else {
        refuseIfCannotReturn(view, [member]);
    }
    const rollback = findUnsavedRollback(view);
    const losesSafetyCopy = member.report ? hasSafetyCopy(member) : rollback && requestedOrdinal(rollback) === ordinal;
    return {
        text: [
            `This deletes the pod ${name} and its PVC, and with it this member's copy of the data and any quarantined data.`,
            "The other members have a quorum, and the new member copies the data from them.",
            ...(losesSafetyCopy
                ? [
                      `The volume also has the only copy of the data from before a rollback. To keep that, first run: ${saveSafetyCopyCommand(view.cluster)}`,
                  ]
                : []),
            ...(isSafe
                ? []
                : [
                      "Another member's PVC is being deleted. If its pod stops before this one has joined, the cluster needs a recovery.",
                  ]),
        ],
        steps: [volumeDeletion(member)],
        risks: [...(isSafe ? [] : ["outage" as const]), ...(losesSafetyCopy ? ["data-loss" as const] : [])],
    };
}

function refuseGoodMember(view: View, name: string): void {
    const wrong = wrongMembers(view) ?? [];
    if (wrong.includes(name)) {
        return;
    }
    if (wrong.length > 0) {
        throw refusal(view, `the wrong data is not on ${name}, but on ${wrong.join(" and ")}.`);
    }
    const unhashed = view.members.find((each) => each.name !== name && !each.hash && each.report?.hasData !== false);
    if (unhashed) {
        throw refusal(
            view,
            `${unhashed.name} gave no hash of its data, so it may be the one that caused alarm CORRUPT.`,
        );
    }
}
