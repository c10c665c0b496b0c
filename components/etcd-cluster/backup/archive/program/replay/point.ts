/** Rebuilds the data of a point in a temporary etcd. */
import * as fs from "fs";

import type { Connection } from "../etcd/connection";
import { loginChanges, readLogins, type Logins } from "../etcd/logins";
import { LOGINS_INTERVAL } from "../record/recorder";
import { read } from "../store/courier";
import type { Backup } from "../store/layout";
import { SECOND, Timer, workPath } from "../support";
import { LeaseExpired, Replayer } from "./replayer";
import { PATIENT_TTL, restoreBase, withScratch, type Mode } from "./scratch";
import type { Point } from "./target";

/** Without compaction, a long replay would outgrow the node's disk. */
const COMPACT_AFTER_BYTES = 256 << 20;

export interface Rebuilt {
    etcd: Connection;
    replayer: Replayer;
    /** How the result differs from the cluster at that point, as sentences. */
    caveats: string[];
}

/** A later base of the same revision would have later users and roles. */
export function baseOf({ history, revision, time }: Point): Backup {
    const older = history.bases.filter((base) => base.revision <= revision);
    return older.filter((base) => base.time <= time).at(-1) ?? older[0]!;
}

export async function withPoint<T>(
    point: Point,
    progress: (text: string) => void,
    work: (rebuilt: Rebuilt) => Promise<T>,
    mode: Mode = "exact",
): Promise<T> {
    fs.mkdirSync(workPath("archiver"), { recursive: true });
    const directory = fs.mkdtempSync(workPath("archiver", "point-"));
    const base = baseOf(point);
    try {
        progress(`downloading base ${base.name}`);
        await restoreBase(base, directory);
        return await withScratch(directory, mode, async (etcd) => {
            const replayer = await replayTo(etcd, point, progress);
            const raised =
                mode === "patient" ? [`Leases with a TTL under ${PATIENT_TTL} s may now have ${PATIENT_TTL} s`] : [];
            const result = await work({ etcd, replayer, caveats: [...(await missingLogins(etcd, point)), ...raised] });
            await replayer.checkRevision();
            return result;
        });
    } catch (error) {
        if (!(error instanceof LeaseExpired) || mode === "patient") {
            throw error;
        }
    } finally {
        fs.rmSync(directory, { recursive: true, force: true });
    }
    return withPoint(point, progress, work, "patient");
}

async function replayTo(etcd: Connection, point: Point, progress: (text: string) => void): Promise<Replayer> {
    const { history, revision } = point;
    const replayer = await Replayer.on(etcd);
    if (replayer.revision > revision) {
        throw new Error(
            `base ${baseOf(point).name} is already at revision ${replayer.revision}. Choose that revision or a later one`,
        );
    }
    const report = new Timer();
    let bytes = 0;
    await replayer.replay(history, history.segments, revision, async (each) => {
        bytes += each.events.reduce((sum, event) => sum + event.length, 0);
        if (bytes >= COMPACT_AFTER_BYTES) {
            bytes = 0;
            await replayer.compact(each.revision);
        }
        if (report.isDue) {
            report.set(10 * SECOND);
            progress(`replaying ${revision - each.revision + 1} more revisions`);
        }
    });
    await replayer.revokeUnusedLeases();
    return replayer;
}

async function missingLogins(etcd: Connection, { history, time }: Point): Promise<string[]> {
    // The archiver polls, and a point's name has no fraction of a second.
    const file = history.logins.filter((each) => each.time <= time + LOGINS_INTERVAL + SECOND).at(-1);
    const changes = file
        ? loginChanges(await readLogins(etcd), JSON.parse((await read(file)).toString()) as Logins)
        : [];
    return changes.length === 0
        ? []
        : [`Users and roles are those of the base, which lacks these changes: ${changes.join(", ")}`];
}
