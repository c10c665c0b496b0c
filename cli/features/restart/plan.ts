/** The plan of `restart`. */
import { CONTAINER } from "../../../components/etcd-cluster/for-cli";
import { byState, isHealthy, mayBeServing, quorumSurvives } from "../../cluster/evidence";
import { refuseIfCannotReturn } from "../../cluster/obstacles";
import { refusal, refuseIfBusy } from "../../cluster/refusals";
import {
    etcdTemplate,
    leaderLast,
    memberAt,
    memberReason,
    rolloutState,
    type Member,
    type View,
} from "../../cluster/view";
import { Refusal } from "../../terminal/errors";
import type { Plan } from "../../terminal/plan";

export const isSmall = ({ members }: View): boolean => members.length <= 2;

export function planRestart(view: View, ordinal?: number): Plan {
    const chosen = ordinal === undefined ? everyMember(view) : [memberAt(view, ordinal)];
    const interrupts = chosen.map((member) => restartInterrupts(view, member)).includes(true);
    const outage = isSmall(view)
        ? "With fewer than three members, each restart interrupts service."
        : "It does not answer. If it still serves, this interrupts service.";
    return {
        text: [
            `This restarts ${chosen.map(({ name }) => name).join(", then ")}. No data is lost.`,
            ...(interrupts ? [outage] : []),
        ],
        steps: chosen.map(({ name, pod }) => ({ action: "restart", member: name, pod: pod!.metadata?.uid })),
        risks: interrupts ? ["outage"] : [],
        isHarmless: !interrupts,
    };
}

function everyMember(view: View): Member[] {
    if (rolloutState(view) === "running") {
        throw new Refusal("a rollout is running. Wait until it has finished, or restart one member by its ordinal.");
    }
    const unhealthy = view.members.find((member) => !isHealthy(member));
    if (unhealthy || view.members.length === 0) {
        throw refusal(
            view,
            unhealthy ? `${unhealthy.name} is not healthy (${memberReason(unhealthy).text}).` : "there are no pods.",
        );
    }
    return leaderLast(view);
}

/** Whether a restart of this member may interrupt service. Throws if no confirmation could make the restart acceptable. */
function restartInterrupts(view: View, member: Member): boolean {
    const { name, ordinal, pod, claim } = member;
    if (!pod || !view.statefulSet) {
        throw refusal(view, `the pod ${name} or its StatefulSet does not exist.`);
    }
    if (claim?.metadata?.deletionTimestamp) {
        throw new Refusal(
            `the PVC of ${name} is being deleted, so a restart would delete its data.`,
            view.cluster.command(quorumSurvives(view, member) ? `member replace ${ordinal}` : "doctor"),
        );
    }
    const isOutdated = pod.metadata?.labels?.["controller-revision-hash"] !== view.statefulSet.status?.updateRevision;
    const image = pod.spec?.containers.find((each) => each.name === CONTAINER)?.image;
    if (isOutdated && image !== etcdTemplate(view)?.image) {
        throw new Refusal(
            `${name} would return with another etcd image, without the rollout's checks. Finish or revert that change.`,
            "pulumi up",
        );
    }
    refuseIfBusy(view, member);
    refuseIfCannotReturn(view, [member]);
    if (quorumSurvives(view, member)) {
        return false;
    }
    if (!isSmall(view) && mayBeServing(member)) {
        throw refusal(view, `the other members cannot confirm a quorum without ${name}.`);
    }
    return byState(member, { serving: true, unknown: true, down: false });
}
