/** The invariants for members and their data. */
import type { History, ListSeen } from "./history";
import { type Carried, carriedOut, LATE, type Violation } from "./violation";

/** Finds pods that joined the member list while their disk was not writable. */
export function unwritableJoin({ lists, spans }: History): Violation[] {
    const unwritable = spans.filter(({ how }) => how === "unwritable" || how === "readonly");
    return unwritable.flatMap(({ pod, from, to, how }) => {
        const during = lists.filter(({ at }) => at > from + LATE && at < (to ?? Infinity));
        const ids = (list: ListSeen) => list.members.filter(({ ordinal }) => ordinal === pod).map(({ id }) => id);
        const known = new Set(lists.filter(({ at }) => at <= from + LATE).flatMap(ids));
        // A join in the first list may have started before the fault.
        const fresh = new Set(
            during
                .slice(1)
                .flatMap(ids)
                .filter((id) => !known.has(id)),
        );
        ids(during[0] ?? { at: 0, pod, cluster: "", members: [] }).forEach((id) => fresh.delete(id));
        return fresh.size > 0
            ? [
                  {
                      rule: "joined with an unwritable disk",
                      what: `pod ${pod} joined as ${[...fresh].join(", ")} while its disk was ${how}`,
                  },
              ]
            : [];
    });
}

/** Finds desired members that were removed although their disk held their data. */
export function desiredMemberRemoved(history: History): Violation[] {
    const recoveries = carriedOut(history);
    const found: Violation[] = [];
    for (const [cluster, lists] of Map.groupBy(history.lists, (list) => list.cluster)) {
        for (const [index, list] of lists.entries()) {
            const before = lists[index - 1];
            const excused = recoveries.some(({ done }) => done <= list.at + 5000);
            const missing = (before?.members ?? []).filter(({ id }) => !list.members.some((each) => each.id === id));
            for (const { id, ordinal, learner } of excused ? [] : missing) {
                if (!learner && ordinal >= 0 && hasItsData(history, ordinal, id, before!.at, list.at)) {
                    found.push({ rule: "desired member removed", what: `${id} of pod ${ordinal} from ${cluster}` });
                }
            }
        }
    }
    return found;
}

function hasItsData(history: History, pod: number, id: string, from: number, to: number): boolean {
    const seen = [from - LATE, to].map((at) => history.diskAt(pod, at));
    const wanted = history.wanted.filter(
        (each, i, all) => (all[i + 1]?.at ?? Infinity) > from - 90_000 && each.at <= to,
    );
    return (
        seen.every((disk) => disk?.wal && disk.member === id) &&
        wanted.length > 0 &&
        wanted.every(({ replicas }) => replicas > pod) &&
        !history.rolledBack.some((each) => each.pod === pod && each.at <= to) &&
        !history.spans.some(
            (span) => span.pod === pod && span.how === "wiped" && span.from > from - 2 * LATE && span.from < to,
        )
    );
}

/**
 * Finds data that was quarantined without evidence: no other member's list lacked the member at about that time, and
 * its volume was not rolled back.
 */
export function unjustifiedQuarantine(history: History): Violation[] {
    const recoveries = carriedOut(history);
    return history.quarantines.flatMap(({ at, pod, member }) => {
        const otherLists = history.lists.filter(
            (list) => list.pod !== pod && list.at > at - 25_000 && list.at < at + 15_000,
        );
        const verified = otherLists.some(
            ({ members }) => !members.some(({ id, learner }) => id === member && !learner),
        );
        // The member is removed after its data is quarantined, and all pods may stop in between.
        const replaced =
            otherLists.length > 0 &&
            history.rolledBack.some((each) => each.pod === pod && each.member === member && each.at < at);
        // Every recovery replaces the data directory of its own member.
        const restored = recoveries.some((each) => each.pod === pod && each.done > at - 5000);
        // If the survivor is itself being scaled away, no client may have read its member list.
        const superseded = recoveries.some((each) => each.pod !== pod && !each.stale && each.done < at);
        return verified || restored || superseded || replaced
            ? []
            : [{ rule: "quarantined without evidence", what: `the data of member ${member} of pod ${pod}` }];
    });
}

/** Finds recoveries that ran from a request left over from before a destroy. */
export function staleRequest(history: History): Violation[] {
    return carriedOut(history)
        .filter((each) => each.stale && !isBootstrap(history, each))
        .map(({ request }) => ({
            rule: "stale request",
            what: `"${request}", left over from before a destroy, was carried out`,
        }));
}

/**
 * Whether a snapshot was restored while no disk had data and nothing was quarantined. A new stack starts from a backup
 * this way.
 */
function isBootstrap(history: History, { request, at, done }: Carried): boolean {
    const [, , file] = request.split(" ");
    const hadData = history.disks.some(({ pod }) => history.diskAt(pod, done - 1)?.wal);
    return file !== undefined && !hadData && !history.quarantines.some((each) => each.at >= at && each.at <= done);
}

/**
 * Finds recoveries that ran after a veto. A cluster state that the explorer changed may have lost the veto, so it is
 * exempt.
 */
export function refusedRequest(history: History): Violation[] {
    return carriedOut(history)
        .filter(
            ({ request, done }) =>
                !history.clusterStateChanged && (history.refused.get(request) ?? Infinity) + LATE < done,
        )
        .map(({ request }) => ({
            rule: "refused request",
            what: `"${request}" was refused, and carried out after that`,
        }));
}
