/**
 * What a view shows about members and quorum. A member that does not answer may be serving, so no function here answers
 * "is it down?" with a boolean: a caller gives one result for each of the three states.
 */
import { etcdContainerStatus, type Member, type View } from "./view";

export type Cases<T> = Record<"serving" | "down" | "unknown", T>;

/** Selects the case for the member's state. A Ready pod overrides a report whose quorum check has merely timed out. */
export function byState<T>(member: Member, { serving, down, unknown }: Cases<T>): T {
    const { report, isReady } = member;
    if (!report) {
        return isReady || etcdContainerStatus(member)?.state?.running ? unknown : down;
    }
    return report.hasQuorum ? serving : isReady && report.metrics?.hasLeader !== false ? unknown : down;
}

/** Whether the member is known to serve, or does not answer although its pod is Ready. */
export const mayBeServing = (member: Member): boolean =>
    byState(member, { serving: true, unknown: member.isReady, down: false });

/** Whether the pod is Ready, but this command could not confirm that its member serves. A pod on a dead node is not Ready. */
export const isUnseen = (member: Member): boolean =>
    byState(member, { serving: false, down: false, unknown: member.isReady });

/** Selects the case for the cluster's state. The cluster is down if no member reports a quorum and no Ready pod is unseen. */
export function byQuorum<T>({ members }: Pick<View, "members">, { serving, down, unknown }: Cases<T>): T {
    return members.some(({ report }) => report?.hasQuorum) ? serving : members.some(isUnseen) ? unknown : down;
}

/** Whether the member is known to serve. False does not mean that it is down. */
export const isHealthy = ({ isReady, report }: Member): boolean => isReady && report?.hasQuorum === true;

/** Whether the member's pod or PVC is being deleted, for example by a command that was killed halfway. */
export const isLeaving = ({ pod, claim }: Member): boolean =>
    Boolean(pod?.metadata?.deletionTimestamp ?? claim?.metadata?.deletionTimestamp);

/** The members that serve and whose pods stay. One whose PVC is being deleted counts, because it can still raise an alarm. */
export const servingMembers = ({ members }: View): Member[] =>
    members.filter(({ report, pod }) => report?.hasQuorum && report.metrics && !pod?.metadata?.deletionTimestamp);

/** The members to work with: those with a quorum. A pod that is being deleted would end the work, so it is the last resort. */
export function membersToUse({ members }: Pick<View, "members">): Member[] {
    const serving = members.filter(({ report }) => report?.hasQuorum);
    const staying = serving.filter(({ pod }) => !pod?.metadata?.deletionTimestamp);
    return staying.length > 0 ? staying : serving;
}

/** Whether the voters other than this member are known to be a majority that serves and stays. */
export const quorumSurvives = (view: View, { name }: Member): boolean =>
    isServingQuorum(
        view,
        view.members.filter((each) => each.name !== name && !isLeaving(each)),
    );

/** Whether the serving members in `some`, with those of a joined cluster, are a majority of the voters. */
export function isServingQuorum({ membership, oldMembers = [] }: View, some: Member[]): boolean {
    const voters = membership?.members.filter(({ isLearner }) => !isLearner) ?? [];
    const serving = voters.filter(
        ({ id }) =>
            some.some(({ report }) => report?.hasQuorum && report.metrics?.id === id) ||
            oldMembers.some((old) => old.hasQuorum && old.id === id),
    );
    return serving.length > voters.length / 2;
}

/**
 * Whether a member that is not Ready may be replaced although the quorum depends on a pod whose PVC is being deleted. Each would
 * otherwise wait for the other's replacement. A member that stays has every acknowledged write.
 */
export function quorumSurvivesForNow(view: View, member: Member): boolean {
    const running = view.members.filter(({ pod }) => !pod?.metadata?.deletionTimestamp);
    return (
        !mayBeServing(member) &&
        isServingQuorum(view, running) &&
        running.some((each) => isHealthy(each) && !isLeaving(each))
    );
}

export function cannotSee({ members }: Pick<View, "members">): string {
    const unseen = members.filter(isUnseen);
    const why = unseen.find(({ execError }) => execError)?.execError ?? "their checks timed out";
    return `Cannot see the members ${unseen.map(({ name }) => name).join(", ")}. Their pods are Ready, so they are probably serving, but they do not answer: ${why}.`;
}
