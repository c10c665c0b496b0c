/** Deletes what the recovery window no longer needs. Other cluster IDs are left alone, because clusters may share a name. */
import { list, remove } from "../store/courier";
import type { Backup, Contents, History } from "../store/layout";
import { isBefore, listHistories, listHours } from "../store/listing";
import { DAY, HOUR, log } from "../support";

/**
 * The bases to keep: the newest one from before the window, and all later ones of the last day. Older ones are thinned to one for
 * each hour, except for the one that the last day starts from.
 */
export function basesToKeep(bases: Backup[], now: number, window: number): Backup[] {
    const lastBefore = (time: number) => bases.filter((base) => base.time <= time).length - 1;
    const [first, ofLastDay] = [Math.max(0, lastBefore(now - window)), lastBefore(now - DAY)];
    const hourOf = (index: number) => Math.floor(bases[index]!.time / HOUR);
    return bases.filter(
        (_, index) => index === first || (index > first && (index >= ofLastDay || hourOf(index) !== hourOf(index - 1))),
    );
}

export async function applyRetention(current: History, window: number, now = Date.now()): Promise<void> {
    const histories = await listHistories(current.clusterId);
    for (const [index, history] of histories.entries()) {
        const hours = await listHours(history);
        // An idle history was current until the next one began.
        const hasEnded = history.id !== current.id && (histories[index + 1]?.time ?? now) < now - window;
        if (hasEnded && hours.every((hour) => isBefore(hour, now - window))) {
            await removeAll(history, history.bases, [...hours, `${history.directory}/logins`]);
            continue;
        }
        const kept = basesToKeep(history.bases, now, window);
        // The last segment tells a new archiver where to continue.
        const unneeded = hours
            .slice(0, -1)
            .filter((hour) => isBefore(hour, Math.min(kept[0]?.time ?? now, now - window)));
        await removeAll(
            history,
            history.bases.filter((base) => !kept.includes(base)),
            unneeded,
        );
    }
}

/** Manifests go first, so that an interruption leaves no base without its snapshot or its segments. */
async function removeAll({ id }: Contents, bases: Backup[], directories: string[]): Promise<void> {
    await remove(bases.map(({ files }) => files[0]!));
    await remove(bases.map(({ files }) => files[1]!));
    for (const directory of directories) {
        await remove((await list("tree", directory)).map(({ path }) => path));
    }
    if (bases.length + directories.length > 0) {
        log(`deleted ${bases.length} bases and ${directories.length} directories of history ${id}`);
    }
}
