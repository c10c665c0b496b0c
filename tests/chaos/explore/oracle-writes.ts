/** What must hold of the writes that were acknowledged. */
import type { Ack, History } from "./history";
import { type Carried, carriedOut, groupBy, LATE, type Violation } from "./violation";

/**
 * How long the overtaken life may go on acknowledging once it reaches the API server, milliseconds. It is a minute where the time for objections is
 * one; here that is twelve seconds, and the rest is for etcd and calls, whose time passes no quicker.
 */
const GRACE = 30_000;

/** All keys, as they were read. */
export interface Reading {
    /** When the read began: clients go on writing, and what is acknowledged after that need not be in it. */
    from: number;
    keys: Set<string>;
}

/** Acknowledged writes that are not there. */
export function lostWrites(history: History, { from, keys }: Reading): Violation[] {
    const recoveries = carriedOut(history);
    const lost = history.acks.filter(
        (ack) => ack.end < from && !keys.has(ack.key) && !mayBeLost(history, recoveries, ack),
    );
    if (lost.length === 0) {
        return [];
    }
    const pods = [...new Set(lost.map(({ pod }) => pod))].sort();
    return [{ rule: "lost writes", what: `${lost.length} acknowledged writes, by pods ${pods.join(", ")}` }];
}

function mayBeLost(history: History, recoveries: Carried[], ack: Ack): boolean {
    return (
        history.gone.some(({ at }) => ack.begin <= at) ||
        recoveries.some((each) =>
            ack.end <= each.done + LATE ? !isOnSurvivor(history, each, ack) : cannotKnow(history, each, ack),
        )
    );
}

/** Whether a recovery goes on from data that has this write. */
function isOnSurvivor({ rolledBack, spans }: History, each: Carried, ack: Ack): boolean {
    if (each.snapshot !== undefined) {
        return ack.end < each.snapshot;
    }
    const touched =
        rolledBack.some(({ pod, at }) => pod === each.pod && at >= ack.begin) ||
        spans.some(({ pod, how, from }) => pod === each.pod && how === "wiped" && from >= ack.begin);
    return ack.pod === each.pod && ack.end < each.done - LATE && !touched;
}

/** Whether the life that took this write was overtaken, and had no proof of that yet. */
function cannotKnow(history: History, each: Carried, ack: Ack): boolean {
    return isOvertaken(history, each, ack) && (isInGrace(history, ack) || hasOnlyTheMarker(history, each, ack));
}

/**
 * Whether the old life came back a moment ago, when the newest recovery was asked for no more, and its pod was dead before it had ever served.
 * A line of the marker is all that tells of it then, and that alone keeps no member from starting.
 */
function hasOnlyTheMarker(history: History, each: Carried, { end }: Ack): boolean {
    const since = history.acks.filter((ack) => ack.begin > each.done);
    const back = since.find((ack) => isOvertaken(history, each, ack))?.end ?? -Infinity;
    const served = since.find(({ pod }) => pod === each.pod)?.end ?? Infinity;
    return (
        end <= back + GRACE &&
        !carriedOut(history).some(({ done }) => done > each.done && done < end) &&
        history.withdrawn.some((at) => at > each.at && at < back) &&
        history.killed.some(({ pod, at }) => pod === each.pod && at > each.done - LATE && at < Math.min(back, served))
    );
}

/** Whether a write went to a life that a recovery had left behind. */
function isOvertaken(history: History, each: Carried, ack: Ack): boolean {
    return ack.pod !== each.pod && history.diskAt(ack.pod, ack.end)?.life !== each.request;
}

/** Whether the pod was frozen, or cut from the API server, until a moment ago. */
function isInGrace({ spans }: History, { pod, end }: Ack): boolean {
    return spans.some(
        (span) =>
            span.pod === pod &&
            (span.how === "frozen" || span.how === "cut") &&
            span.from <= end &&
            (span.to ?? Infinity) >= end - GRACE,
    );
}

/** Whether a pod had an earlier disk by then that looks like the one that it took the place of: its cluster may be another one. */
const isBack = ({ rolledBack }: History, { pod, begin }: Ack) =>
    rolledBack.some((disk) => disk.unseen && disk.pod === pod && disk.at <= begin);

/** Two cluster IDs that acknowledge at the same time. */
export function secondCluster(history: History): Violation[] {
    const recoveries = carriedOut(history);
    const byCluster = groupBy(history.acks, ({ cluster }) => cluster);
    const all = [...byCluster].map(([cluster, acks]) => ({ cluster, acks, first: acks[0]!.end }));
    all.sort((a, b) => a.first - b.first);
    return all.flatMap((later, index) =>
        all.slice(0, index).flatMap((earlier) => {
            const after = earlier.acks.filter(({ begin }) => begin > later.first);
            const wrong = after.filter(
                (ack) => !isBack(history, ack) && !recoveries.some((each) => cannotKnow(history, each, ack)),
            );
            const pods = [...new Set(wrong.map(({ pod }) => pod))].join(", ");
            return wrong.length > 0
                ? [
                      {
                          rule: "two clusters",
                          what: `${earlier.cluster} acknowledged ${wrong.length} writes (pods ${pods}) after ${later.cluster} had begun to`,
                      },
                  ]
                : [];
        }),
    );
}

/** One cluster ID and two histories: every revision is one write's. */
export function divergence(history: History): Violation[] {
    const recoveries = carriedOut(history);
    const byRevision = groupBy(history.acks, ({ cluster, revision }) => `${cluster} ${revision}`);
    const twice = [...byRevision.values()].filter((acks) => {
        const [first, ...others] = acks;
        return others.some((other) => !isExplained(history, recoveries, first!, other));
    });
    if (twice.length === 0) {
        return [];
    }
    const [a, b] = twice[0]!;
    return [
        {
            rule: "divergence",
            what: `${twice.length} revisions were acknowledged twice, ${a!.revision} as ${a!.key} and ${b!.key}, ${b!.end - a!.end} ms later`,
        },
    ];
}

/** Whether the second may be of a life that had lost the first, or only one of them of a disk that went back unseen. */
function isExplained(history: History, recoveries: Carried[], a: Ack, b: Ack): boolean {
    return [a, b].some((ack) => mayBeLost(history, recoveries, ack)) || isBack(history, a) !== isBack(history, b);
}
