/** Which of a store's cluster IDs are one cluster. Each recovery and each restore creates a new ID, and clusters may share a name. */
import { byAge, type Manifest, type Moment } from "../catalogue/names";
import type { Archive } from "../contents/archive";
import { TOLERANCE } from "../contents/segments";
import { fetchManifests } from "../contents/usable";
import { ofClusters, storedIds } from "./candidates";
import { isOwn } from "./origin";

/** What the store has of one cluster ID. */
interface Span {
    clusterId: string;
    first: Moment;
    last: Moment;
    /** That of its newest backup. Absent while the ID has only segments. */
    manifest?: Manifest;
    isOwn: boolean;
}

/**
 * For a stack without a cluster ID: the IDs of the cluster that wrote last, newest first. Returns none unless the evidence shows that
 * this cluster continues every other ID. Without a shared owner, only this very stack counts as a successor: a copy for staging also
 * begins after its source's last backup.
 */
export async function inferLineage(archive: Archive): Promise<string[]> {
    const [newest, ...older] = (await fetchSpans(archive)).sort((a, b) => byAge(b.last, a.last));
    if (!newest) {
        return [];
    }
    const continues = (earlier: Span) => follows(newest, earlier) && (newest.isOwn || haveSameOwner(newest, earlier));
    if (!older.every(continues)) {
        return [];
    }
    const lineage = [newest];
    for (const span of older) {
        if (!follows(lineage.at(-1)!, span) || !haveSameOwner(newest, span)) {
            break;
        }
        lineage.push(span);
    }
    return lineage.map(({ clusterId }) => clusterId);
}

/** A recovery or a restore raises the revision. A cluster that started empty has a lower one. */
const follows = ({ first }: Span, { last }: Span): boolean =>
    first.time + TOLERANCE >= last.time && first.revision > last.revision;

/** Backups of format 2 name no owner. */
const haveSameOwner = ({ manifest: a }: Span, { manifest: b }: Span): boolean =>
    Boolean(a?.namespace) && a?.namespace === b?.namespace && a?.stack === b?.stack;

async function fetchSpans(archive: Archive): Promise<Span[]> {
    const parts = storedIds(archive).map((clusterId) => ({ clusterId, ...ofClusters(archive, [clusterId]) }));
    const newest = parts.flatMap(({ backups }) => backups.slice(-1));
    const manifests = await fetchManifests(newest);
    return parts.map(({ clusterId, backups, histories }) => {
        const ends = histories
            .flatMap(({ segments }) => segments.slice(-1))
            .map(({ time, last }) => ({ time, revision: last }));
        const moments: Moment[] = [...backups, ...histories, ...ends].sort(byAge);
        const backup = backups.at(-1);
        const manifest = backup && manifests[newest.indexOf(backup)];
        const isOfStack = backup !== undefined && isOwn(backup, manifest, []);
        return { clusterId, first: moments[0]!, last: moments.at(-1)!, manifest, isOwn: isOfStack };
    });
}
