/** Rebuilds the data of a point in a temporary etcd. */
import type { Connection } from "../../etcd-client/connection";
import type { Backup } from "../catalogue/names";
import { findWindows } from "../catalogue/windows";
import { readLogins } from "../etcd/logins";
import { inDirectory } from "../work-directory";
import { errorMessage, SECOND, Timer } from "../support";
import { fetchLoginWarnings } from "./logins";
import { LeaseExpired, Replayer } from "./replayer";
import { PATIENT_TTL, restoreBase, withScratch, type Mode } from "./scratch";
import type { Point } from "./target";

export type Progress = (text: string) => void;

export interface Rebuilt {
    etcd: Connection;
    replayer: Replayer;
    /** How the result differs from the cluster at that point, as sentences. */
    caveats: string[];
}

/** The bases to try, best first. A later base of the same revision would have later users and roles. */
export function candidateBases({ history, revision, time }: Point): Backup[] {
    const { from } = findWindows(history).find(({ to }) => revision <= to.revision)!;
    const older = history.bases.filter((base) => from.revision <= base.revision && base.revision <= revision);
    const inTime = older.filter((base) => base.time <= time);
    return inTime.length > 0 ? inTime.slice(-2).reverse() : older.slice(0, 1);
}

/** Runs `load` on the best base that works, and returns its result with that base's revision. */
export async function loadBestBase<T>(
    point: Point,
    progress: Progress,
    load: (base: Backup) => Promise<T>,
): Promise<{ start: number; loaded: T }> {
    for (const bases = candidateBases(point); ;) {
        const base = bases.shift()!;
        progress(`downloading base ${base.name}`);
        try {
            return { start: Math.max(1, base.revision), loaded: await load(base) };
        } catch (error) {
            if (bases.length === 0) {
                throw error;
            }
            progress(`trying an older base: ${errorMessage(error)}`);
        }
    }
}

/** Returns a callback for the revision reached, which reports every ten seconds how many revisions are left. */
export function progressReporter({ revision }: Point, progress: Progress): (reached: number) => void {
    const timer = new Timer();
    return (reached) => {
        if (timer.isDue) {
            timer.set(10 * SECOND);
            progress(`replaying ${revision - reached} more revisions`);
        }
    };
}

/** Runs `work` on an etcd with the point's data. If a lease expires during the replay, it starts again with longer TTLs. */
export const withPoint = <T>(point: Point, progress: Progress, work: (rebuilt: Rebuilt) => Promise<T>): Promise<T> =>
    rebuild(point, progress, work, "exact").catch((error: unknown) =>
        error instanceof LeaseExpired ? rebuild(point, progress, work, "patient") : Promise.reject(error as Error),
    );

const rebuild = <T>(point: Point, progress: Progress, work: (rebuilt: Rebuilt) => Promise<T>, mode: Mode): Promise<T> =>
    inDirectory(async (directory) => {
        const { start, loaded: leases } = await loadBestBase(point, progress, (base) => restoreBase(base, directory));
        return withScratch(directory, mode, leases, async (etcd) => {
            const replayer = await Replayer.on(etcd, leases, () => Promise.resolve(true));
            // A short lease can expire before its first renewal.
            if (mode === "exact" && replayer.revision !== start) {
                throw new LeaseExpired();
            }
            await replayTo(replayer, point, progress);
            const raised =
                mode === "patient" ? [`Leases with a TTL under ${PATIENT_TTL} s may now have ${PATIENT_TTL} s`] : [];
            const lacking = await fetchLoginWarnings(await readLogins(etcd), point);
            const result = await work({ etcd, replayer, caveats: [...lacking, ...raised, ...replayer.caveats] });
            await replayer.checkRevision();
            return result;
        });
    });

async function replayTo(replayer: Replayer, point: Point, progress: Progress): Promise<void> {
    const { history, revision } = point;
    if (replayer.revision > revision) {
        throw new Error(`the base is already at revision ${replayer.revision}. Choose that revision or a later one`);
    }
    await replayer.replay(history, history.segments, revision, progressReporter(point, progress));
    await replayer.revokeUnusedLeases();
}
