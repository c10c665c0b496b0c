/** The plans that disrupt one member at a time: `restart` and `member replace`. */
import { CONTAINER, REFRESHING_UPDATE } from "../../components/etcd-cluster/for-cli";
import {
    byQuorum,
    byState,
    cannotSee,
    isHealthy,
    isLeaving,
    mayBeServing,
    quorumSurvives,
    quorumSurvivesForNow,
} from "../cluster/evidence";
import { wrongMembers } from "../cluster/hashes";
import { findPendingRequest } from "../cluster/recovery-request";
import { findUnlockedJob } from "../cluster/versions";
import {
    etcdTemplate,
    hasAlarm,
    leaderLast,
    memberAt,
    memberReason,
    rolloutState,
    type Member,
    type View,
} from "../cluster/view";
import { Refusal } from "../support/errors";
import { volumeDeletion, type Plan } from "./plan";

export const refusal = ({ cluster }: View, why: string): Refusal => new Refusal(why, cluster.command("doctor"));

export const isSmall = ({ members }: View): boolean => members.length <= 2;

/** Refuses during a recovery or a Job that takes no lock, unless the member is down: that work is probably waiting for its repair. */
export function refuseIfBusy(view: View, member: Member): void {
    const job = findUnlockedJob(view);
    const activity = job ? `Job ${job}` : findPendingRequest(view) && "a recovery or restore";
    if (activity && !isLeaving(member) && mayBeServing(member)) {
        throw refusal(view, `${activity} is under way, and may stop a member at any moment. Wait until it has ended.`);
    }
}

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
    if (quorumSurvives(view, member)) {
        return false;
    }
    if (!isSmall(view) && mayBeServing(member)) {
        throw refusal(view, `the other members cannot confirm a quorum without ${name}.`);
    }
    return byState(member, { serving: true, unknown: true, down: false });
}

/** Plans `member replace`. Under alarm CORRUPT, the view must have the hashes. */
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
    }
    return {
        text: [
            `This deletes the pod ${name} and its PVC, and with it this member's copy of the data and any quarantined data.`,
            "The other members have a quorum, and the new member copies the data from them.",
            ...(isSafe
                ? []
                : [
                      "Another member's PVC is being deleted. If its pod stops before this one has joined, the cluster needs a recovery.",
                  ]),
        ],
        steps: [volumeDeletion(member)],
        risks: isSafe ? [] : ["outage"],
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
