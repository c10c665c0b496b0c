/** Types and helpers that the parts of the checker share. */
import type { Asked, History } from "./history";

export interface Violation {
    rule: string;
    what: string;
}

/** Milliseconds by which a polled observation may lag behind the event. */
export const LATE = 2_000;

export function groupBy<T>(list: readonly T[], key: (each: T) => string): Map<string, T[]> {
    const groups = new Map<string, T[]>();
    for (const each of list) {
        const group = groups.get(key(each)) ?? [];
        group.push(each);
        groups.set(key(each), group);
    }
    return groups;
}

/** A recovery that a disk shows as completed, and when that was first observed. */
export interface Carried extends Asked {
    done: number;
}

export function carriedOut({ asked, disks }: History): Carried[] {
    return asked.flatMap((each) => {
        const seen = disks.find(
            ({ pod, generation, at }) => pod === each.pod && generation === each.request && at >= each.at,
        );
        return seen ? [{ ...each, done: seen.at }] : [];
    });
}
