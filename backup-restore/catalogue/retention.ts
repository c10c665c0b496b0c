/** Decides which backups to delete, from file names alone. Files that are not named like backups are ignored. */
import { DAY, HOUR } from "../support";
import { byAge, parseBackupName, parsePointName, type Backup } from "./names";

/** The counts of `backup.keep`. */
export type Keep = Record<"last" | "hourly" | "daily" | "weekly", number>;

/** Numbers the periods in UTC. A week begins on Monday, and 1970 began on a Thursday. */
const PERIODS = {
    hourly: (time: number): number => Math.floor(time / HOUR),
    daily: (time: number): number => Math.floor(time / DAY),
    weekly: (time: number): number => Math.floor((time + 3 * DAY) / (7 * DAY)),
};

/** The steps of a backup time out sooner, so an older snapshot will never get its manifest. */
const ABANDONED_AFTER = 3 * HOUR;

/**
 * Keeps the `last` newest backups, and the newest one in each of the last hours, days and weeks that have a backup. It always keeps
 * `current`, the latest and the one with the highest revision, so the newest survives a wrong clock. A listing without `current` is
 * unreliable, so nothing expires then.
 */
export function findExpired(backups: Backup[], current: string, keep: Keep): Backup[] {
    if (!backups.some(({ name }) => name === current)) {
        return [];
    }
    const newestFirst = backups.toSorted(byAge).reverse();
    const highest = newestFirst.reduce((best, each) => (each.revision > best.revision ? each : best));
    const kept = new Set([...newestFirst.slice(0, Math.max(1, keep.last)), highest]);
    for (const period of ["hourly", "daily", "weekly"] as const) {
        const groups = Map.groupBy(newestFirst, ({ time }) => PERIODS[period](time));
        [...groups.values()].slice(0, keep[period]).forEach(([newest]) => kept.add(newest!));
    }
    return newestFirst.filter((backup) => !kept.has(backup) && backup.name !== current);
}

/** The number of backups that `keep` may hold at once. The newest counts for every period. */
export const countKept = (keep: Keep): number =>
    Object.values(keep).reduce((sum, count) => sum + Math.max(0, count - 1), 1);

/** The snapshots among these file names that have no manifest, and will never get one. */
export function findAbandoned(files: string[], now: number): string[] {
    const all = new Set(files);
    return files.filter((file) => {
        const name = parseBackupName(file);
        if (name === undefined || name === file || all.has(`${name}.json`)) {
            return false;
        }
        return parsePointName(name)!.time + ABANDONED_AFTER < now;
    });
}
