/** Types and helpers that the parts of the checker share. */
import type { Asked, History } from "./history";

export interface Violation {
    rule: string;
    what: string;
}

/** Milliseconds by which a polled observation may lag behind the event. */
export const LATE = 2_000;

/** A recovery that a disk shows as completed, and when that was first observed. */
export interface Carried extends Asked {
    done: number;
}

/** With acceptVolumes, the pods choose the request, so it is known only from the disk that has carried it out. */
function acceptedRequests({ disks }: History): Asked[] {
    const origins = disks.filter(({ pod, generation }) => generation.startsWith(`${pod} accepted-`));
    return [...Map.groupBy(origins, ({ generation }) => generation)].map(([request, [first]]) => ({
        request,
        pod: first!.pod,
        at: first!.at,
        stale: false,
    }));
}

export function carriedOut(history: History): Carried[] {
    const { asked, disks } = history;
    return [...asked, ...acceptedRequests(history)].flatMap((each) => {
        const seen = disks.find(
            ({ pod, generation, at }) => pod === each.pod && generation === each.request && at >= each.at,
        );
        return seen ? [{ ...each, done: seen.at }] : [];
    });
}
