/** Backups and the ends of windows: the points that have a name, and so can be offered. */
import { byAge, type Backup } from "../catalogue/names";
import { findWindows } from "../catalogue/windows";
import type { Archive } from "../contents/archive";
import { formatChoice, pointAt, type Point } from "../replay/target";

/** A backup only needs a download. A point needs a replay. */
export type Candidate = Backup | Point;

export const clusterIdOf = (found: Candidate): string => ("history" in found ? found.history : found).clusterId;

export const kindOf = (found: Candidate): "backup" | "archive" => ("history" in found ? "archive" : "backup");

export const formatCandidate = (found: Candidate): string => formatChoice(kindOf(found), found);

export const formatCandidates = (all: Candidate[]): string => all.map(formatCandidate).join(" or ");

/** The parts of a listing that belong to these cluster IDs. */
export const ofClusters = (archive: Archive, clusterIds: string[]): Archive => ({
    ...archive,
    histories: archive.histories.filter(({ clusterId }) => clusterIds.includes(clusterId)),
    backups: archive.backups.filter(({ clusterId }) => clusterIds.includes(clusterId)),
});

export const storedIds = ({ histories, backups }: Archive): string[] => [
    ...new Set([...histories, ...backups].map(({ clusterId }) => clusterId)),
];

/** Both ends of each window, oldest first. */
export const windowEnds = ({ histories }: Archive): Point[] =>
    histories
        .flatMap(findWindows)
        .flatMap(({ history, from, to }) => [pointAt(history, from), pointAt(history, to)])
        .sort(byAge);

/** Oldest first. The windows stand for the bases, some of which may be damaged. */
export function candidates(archive: Archive): Candidate[] {
    const isBase = ({ name }: Backup) => archive.histories.some(({ id }) => name.endsWith(id));
    return [...archive.backups.filter((backup) => !isBase(backup)), ...windowEnds(archive)].sort(byAge);
}

/** The last candidate of each cluster ID, oldest first. */
export const lastOfEachId = (all: Candidate[]): Candidate[] =>
    [...new Map(all.map((found) => [clusterIdOf(found), found])).values()].sort(byAge);
