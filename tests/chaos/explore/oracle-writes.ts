/** The invariants for acknowledged writes. */
import type { Ack, History } from "./history";
import { type Carried, carriedOut, LATE, type Violation } from "./violation";

/**
 * Milliseconds for which a superseded generation may keep acknowledging writes once it reaches the API server. This is
 * a minute with a one-minute veto period. Here the veto period is twelve seconds, and the rest allows for etcd and API
 * calls, which the fast clock does not speed up.
 */
const GRACE = 30_000;

/** The result of reading all keys. */
export interface Reading {
    /** When the read began. Clients keep writing, and later writes need not be in the result. */
    from: number;
    keys: Set<string>;
}

/** Finds acknowledged writes that are missing. */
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

/** Whether the data that the recovery started from includes this write. */
function isOnSurvivor({ rolledBack, spans }: History, each: Carried, ack: Ack): boolean {
    if (each.snapshot !== undefined) {
        return ack.end < each.snapshot;
    }
    const touched =
        rolledBack.some(({ pod, at }) => pod === each.pod && at >= ack.begin) ||
        spans.some(({ pod, how, from }) => pod === each.pod && how === "wiped" && from >= ack.begin);
    return ack.pod === each.pod && ack.end < each.done - LATE && !touched;
}

/** Whether a superseded generation accepted this write before it could know that it was superseded. */
function cannotKnow(history: History, each: Carried, ack: Ack): boolean {
    return isSuperseded(history, each, ack) && (isInGrace(history, ack) || hasOnlyClusterState(history, each, ack));
}

/**
 * Whether the old generation has just returned, after the newest request was withdrawn and the recovered pod died
 * without serving. One cluster-state key is then the only evidence of the recovery, and that alone does not stop a
 * member from starting.
 */
function hasOnlyClusterState(history: History, each: Carried, { end }: Ack): boolean {
    const since = history.acks.filter((ack) => ack.begin > each.done);
    const back = since.find((ack) => isSuperseded(history, each, ack))?.end ?? -Infinity;
    const served = since.find(({ pod }) => pod === each.pod)?.end ?? Infinity;
    return (
        end <= back + GRACE &&
        !carriedOut(history).some(({ done }) => done > each.done && done < end) &&
        history.withdrawn.some((at) => at > each.at && at < back) &&
        history.killed.some(({ pod, at }) => pod === each.pod && at > each.done - LATE && at < Math.min(back, served))
    );
}

/** Whether the write went to a generation that the recovery superseded. */
function isSuperseded(history: History, each: Carried, ack: Ack): boolean {
    return ack.pod !== each.pod && history.diskAt(ack.pod, ack.end)?.generation !== each.request;
}

/** Whether the pod was frozen or cut off from the API server until shortly before the write. */
function isInGrace({ spans }: History, { pod, end }: Ack): boolean {
    return spans.some(
        (span) =>
            span.pod === pod &&
            (span.how === "frozen" || span.how === "cut") &&
            span.from <= end &&
            (span.to ?? Infinity) >= end - GRACE,
    );
}

/** Whether the pod had an undetectable rollback before the write. Its data may then belong to another cluster. */
const isBack = ({ rolledBack }: History, { pod, begin }: Ack) =>
    rolledBack.some((disk) => disk.unseen && disk.pod === pod && disk.at <= begin);

/** Finds two cluster IDs that acknowledge writes at the same time. */
export function secondCluster(history: History): Violation[] {
    const recoveries = carriedOut(history);
    const byCluster = Map.groupBy(history.acks, ({ cluster }) => cluster);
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
                          what: `${earlier.cluster} acknowledged ${wrong.length} writes (pods ${pods}) after ${later.cluster} had started serving`,
                      },
                  ]
                : [];
        }),
    );
}

/** Finds two histories under one cluster ID: each revision must belong to exactly one write. */
export function divergence(history: History): Violation[] {
    const recoveries = carriedOut(history);
    const byRevision = Map.groupBy(history.acks, ({ cluster, revision }) => `${cluster} ${revision}`);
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

/** Whether one of the writes may legitimately be lost, or exactly one of them followed an undetectable rollback. */
function isExplained(history: History, recoveries: Carried[], a: Ack, b: Ack): boolean {
    return [a, b].some((ack) => mayBeLost(history, recoveries, ack)) || isBack(history, a) !== isBack(history, b);
}
