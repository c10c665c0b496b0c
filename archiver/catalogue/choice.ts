/** Chooses the backup for a restore. For the restore Job, scripts/backup/lib/choice.sh has the same rules. */
import { byAge, parsePointName } from "./names";

export interface Candidate {
    /** The name of the StatefulSet. */
    cluster: string;
    clusterId: string;
    name: string;
}

/** `ambiguous`: an older backup has a higher revision, so the user may want the writes that a rollback discarded. */
export type Choice = { outcome: "chosen" | "ambiguous"; name: string } | { outcome: "none" };

/**
 * A name selects a backup of any cluster. A time in milliseconds, or Infinity for the latest, selects only among those of one cluster
 * ID, because every restore creates a new ID and clusters may share a name. That is the first of `clusterIds` with a match: the
 * cluster's own, then those that it had before its recoveries. A new stack has no ID yet.
 */
export function chooseBackup(
    all: Candidate[],
    selector: string | number,
    cluster: string,
    clusterIds: string[],
): Choice {
    if (typeof selector === "string") {
        return all.some(({ name }) => name === selector) ? { outcome: "chosen", name: selector } : { outcome: "none" };
    }
    const own = all.filter((each) => each.cluster === cluster);
    const stored = new Set(own.map(({ clusterId }) => clusterId));
    const ids = clusterIds.length === 0 && stored.size === 1 ? [...stored] : clusterIds;
    const inTime = own
        .map((each) => ({ ...each, ...parsePointName(each.name)! }))
        .filter(({ time }) => time <= selector);
    const id = ids.find((each) => inTime.some(({ clusterId }) => clusterId === each));
    const matches = inTime.filter(({ clusterId }) => clusterId === id).sort(byAge);
    const newest = matches.at(-1);
    const isSuperseded = matches.some(({ revision }) => revision > newest!.revision);
    return newest ? { outcome: isSuperseded ? "ambiguous" : "chosen", name: newest.name } : { outcome: "none" };
}
