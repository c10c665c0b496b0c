/**
 * The keys below a prefix in a backup or at a point, read from the snapshot's file and the segments. No etcd is started, because that
 * would load and replay all other keys too.
 */
import { Keys, type PastKey } from "../../etcd-client/past-keys";
import { withSnapshot } from "../../etcd-client/snapshot-file";
import type { Backup } from "../catalogue/names";
import { withBase } from "../contents/base";
import { readRevisions } from "../contents/segments";
import { inDirectory } from "../work-directory";
import { loadBestBase, progressReporter, type Progress } from "./point";
import type { Point } from "./target";

export const withPastKeys = <T>(
    source: Backup | Point,
    prefix: Buffer,
    progress: Progress,
    work: (keys: Iterable<PastKey>) => Promise<T>,
): Promise<T> =>
    inDirectory(async (directory) => {
        const keys = new Keys(`${directory}/values`, prefix);
        if ("history" in source) {
            await loadPoint(keys, source, progress);
        } else {
            progress(`downloading backup ${source.name}`);
            await loadBackup(keys, source);
        }
        return work(keys.sorted());
    });

const loadBackup = (keys: Keys, backup: Backup, revision?: number): Promise<void> =>
    withBase(backup, (file) => withSnapshot(file, (snapshot) => keys.load(snapshot, revision)));

async function loadPoint(keys: Keys, point: Point, progress: Progress): Promise<void> {
    const { start: from } = await loadBestBase(point, progress, (base) => loadBackup(keys, base, point.revision));
    const report = progressReporter(point, progress);
    await readRevisions(point.history, point.history.segments, { from, to: point.revision }, (each) => {
        report(each.revision - 1);
        keys.apply(each.events);
    });
}
