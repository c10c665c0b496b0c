/** The newest point of one cluster ID, in its backups or its archive. It refuses if the store shows that this is not the last state. */
import type { Contents } from "../catalogue/histories";
import { isSafetyBackup, type Backup, type Moment } from "../catalogue/names";
import type { Archive } from "../contents/archive";
import { TOLERANCE } from "../contents/segments";
import { fetchManifest } from "../contents/usable";
import { candidateBases } from "../replay/point";
import { NotRestorable, pointAt, type Point } from "../replay/target";
import { HOUR } from "../support";
import { candidates, clusterIdOf, formatCandidate, ofClusters, windowEnds, type Candidate } from "./candidates";

/** Deletions and expiring leases reach the archive until a rollback stops the members, which is at most this long after its safety backup. */
const ROLLBACK_DURATION = HOUR;

/** `own` is the listing of the ID. `isCurrent` says that the cluster still has this ID, so no rollback has ended it. */
export async function findLatest(own: Archive, isCurrent: boolean): Promise<Candidate | undefined> {
    const end = windowEnds(own).at(-1);
    const latest = end ? await findLatestBeside(own, end) : findNewestBackup(own.backups);
    if (!latest) {
        return undefined;
    }
    if (own.histories.some((history) => hasLaterWrites(history, latest, end))) {
        throw new NotRestorable(
            `the latest writes cannot be restored, because a segment or a base is missing. The nearest is ${formatCandidate(latest)}`,
        );
    }
    await refuseAfterRollback(own, latest, isCurrent);
    return latest;
}

/**
 * The archive of a serving cluster ends with its current data, which has the mistake that a rollback should undo. So `latest` is clear
 * only if a backup has the same revision.
 */
export function refuseCurrentData(archive: Archive, found: Candidate, clusterIds: string[]): void {
    if (!("history" in found) || !clusterIds.includes(clusterIdOf(found))) {
        return;
    }
    const own = ofClusters(archive, [clusterIdOf(found)]);
    const backup = candidates(own).findLast((each) => "files" in each);
    if (backup?.revision !== found.revision) {
        throw new NotRestorable(
            `the cluster serves, so latest could mean its newest backup, ${formatCandidate(backup ?? candidateBases(found)[0]!)}, or the end of its archive, ${formatCandidate(found)}, which includes any recent mistake. Give one of these names, or a time before the mistake`,
        );
    }
}

/** A volume rollback or a recovery from one member lowers the revision, and the writes discarded then must not return by accident. */
export function findNewestBackup(backups: Backup[]): Backup | undefined {
    const last = backups.at(-1);
    const highest = [...backups].sort((a, b) => a.revision - b.revision).at(-1);
    if (last && highest && highest.time !== last.time) {
        throw ambiguousError(last, highest);
    }
    return last;
}

const ambiguousError = (last: Candidate, highest: Candidate): NotRestorable =>
    new NotRestorable(
        `the newest point is ambiguous: ${formatCandidate(last)} was taken last, but ${formatCandidate(highest)} has a higher revision. Between them, volumes were rolled back, the cluster was recovered from one member, or a clock was wrong. Choose one of them`,
    );

/** Compares the end of the archive with the backups, which go on while the archiver is down or turned off. */
async function findLatestBeside({ backups }: Archive, end: Point): Promise<Candidate> {
    const { history } = end;
    // Users may have changed since the last write.
    const point = pointAt(history, { ...end, time: Math.max(end.time, history.logins.at(-1)?.time ?? 0) });
    const isCovered = ({ name, revision }: Backup) => name.endsWith(history.id) && revision <= end.revision;
    // A backup is named after the time when it began, so it may have later writes than a segment of a later time.
    const rivals = backups.filter(
        (backup) =>
            !isCovered(backup) &&
            (backup.revision > end.revision ? backup.time >= history.time : backup.time > point.time + TOLERANCE),
    );
    const backup = findNewestBackup(rivals);
    if (!backup) {
        return point;
    }
    // The name has the revision of the newest key, which is lower if a deletion was compacted.
    if (Math.max(backup.revision, (await fetchManifest(backup))?.revision ?? 0) < end.revision) {
        throw ambiguousError(backup, point);
    }
    return backup;
}

function hasLaterWrites(history: Contents, latest: Moment, end?: Point): boolean {
    const isLater = (time: number, revision: number) => time > latest.time + TOLERANCE && revision !== latest.revision;
    if (history === end?.history) {
        return (
            Math.max(history.listedUpTo ?? 0, history.current?.revision ?? 0) > Math.max(latest.revision, end.revision)
        );
    }
    // The list of segments lacks those whose key is gone.
    const isUnreadable =
        !history.successor && (history.listedUpTo ?? 0) > latest.revision && history.segments.length === 0;
    return (
        isUnreadable ||
        isLater(history.time, history.revision) ||
        history.segments.some(({ time, last }) => isLater(time, last))
    );
}

/** The data at a safety backup is what a person chose to discard. */
async function refuseAfterRollback(own: Archive, latest: Candidate, isCurrent: boolean): Promise<void> {
    const backup = candidates(own)
        .filter((found) => "files" in found)
        .at(-1);
    const isNear = backup && (backup === latest || (!isCurrent && latest.time <= backup.time + ROLLBACK_DURATION));
    const manifest = isNear ? await fetchManifest(backup) : undefined;
    if (backup && isSafetyBackup(manifest)) {
        const target = /\d{8}T\d{6}Z-\d+-[0-9a-f-]{36}/.exec(manifest!.reason!)?.[0];
        const earlier = candidates(own)
            .filter(({ time }) => time < backup.time)
            .at(-1);
        const other = target
            ? `. For the rollback's target, choose backup:${target}`
            : earlier && `. For earlier data, choose ${formatCandidate(earlier)}`;
        throw new NotRestorable(
            `the newest data is that of a safety backup, and the store has nothing from after its rollback. For the data before the rollback, choose ${formatCandidate(latest)}${other ?? ""}`,
        );
    }
}
