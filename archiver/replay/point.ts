/** Rebuilds the data of a point in a temporary etcd. */
import * as fs from "fs";

import type { Connection } from "../etcd/connection";
import { readLogins } from "../etcd/logins";
import type { Backup } from "../catalogue/names";
import { messageOf, SECOND, Timer, workPath } from "../support";
import { missingLogins } from "./logins";
import { LeaseExpired, Replayer } from "./replayer";
import { PATIENT_TTL, restoreBase, withScratch, type Mode } from "./scratch";
import type { Point } from "./target";
import { windowsOf } from "../catalogue/windows";

export interface Rebuilt {
    etcd: Connection;
    replayer: Replayer;
    /** How the result differs from the cluster at that point, as sentences. */
    caveats: string[];
}

/** The bases to try, best first. A later base of the same revision would have later users and roles. */
export function basesOf({ history, revision, time }: Point): Backup[] {
    const { from } = windowsOf(history).find(({ to }) => revision <= to.revision)!;
    const older = history.bases.filter((base) => from.revision <= base.revision && base.revision <= revision);
    const inTime = older.filter((base) => base.time <= time);
    return inTime.length > 0 ? inTime.slice(-2).reverse() : older.slice(0, 1);
}

async function restoreFirst(
    [base, ...others]: Backup[],
    directory: string,
    progress: (text: string) => void,
): Promise<number> {
    progress(`downloading base ${base!.name}`);
    try {
        await restoreBase(base!, directory);
        return Math.max(1, base!.revision);
    } catch (error) {
        if (others.length === 0) {
            throw error;
        }
        progress(`trying an older base: ${messageOf(error)}`);
        fs.rmSync(directory, { recursive: true, force: true });
        return restoreFirst(others, directory, progress);
    }
}

export async function withPoint<T>(
    point: Point,
    progress: (text: string) => void,
    work: (rebuilt: Rebuilt) => Promise<T>,
    mode: Mode = "exact",
): Promise<T> {
    fs.mkdirSync(workPath("archiver"), { recursive: true });
    const directory = fs.mkdtempSync(workPath("archiver", "point-"));
    const removeDirectory = () => fs.rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
    process.once("exit", removeDirectory);
    try {
        const start = await restoreFirst(basesOf(point), directory, progress);
        return await withScratch(directory, mode, async (etcd) => {
            const replayer = await Replayer.on(etcd, () => Promise.resolve(true));
            // A short lease can expire before its first renewal.
            if (mode === "exact" && replayer.revision !== start) {
                throw new LeaseExpired();
            }
            await replayTo(replayer, point, progress);
            const raised =
                mode === "patient" ? [`Leases with a TTL under ${PATIENT_TTL} s may now have ${PATIENT_TTL} s`] : [];
            const lacking = await missingLogins(await readLogins(etcd), point);
            const result = await work({ etcd, replayer, caveats: [...lacking, ...raised, ...replayer.caveats] });
            await replayer.checkRevision();
            return result;
        });
    } catch (error) {
        if (!(error instanceof LeaseExpired) || mode === "patient") {
            throw error;
        }
    } finally {
        removeDirectory();
    }
    return withPoint(point, progress, work, "patient");
}

async function replayTo(replayer: Replayer, point: Point, progress: (text: string) => void): Promise<void> {
    const { history, revision } = point;
    if (replayer.revision > revision) {
        throw new Error(`the base is already at revision ${replayer.revision}. Choose that revision or a later one`);
    }
    const report = new Timer();
    await replayer.replay(history, history.segments, revision, (each) => {
        if (report.isDue) {
            report.set(10 * SECOND);
            progress(`replaying ${revision - each.revision + 1} more revisions`);
        }
    });
    await replayer.revokeUnusedLeases();
}
