/** Deletes what the recovery window no longer needs. Clusters may share a name, so of other cluster IDs it covers only those that this stack has replaced. */
import { join } from "path";

import { endOfRun, type Contents, type History } from "../catalogue/histories";
import type { Backup } from "../catalogue/names";
import { isBefore, listHistories, listHours, listDirectories, LOGINS } from "../contents/listing";
import { fetchUsable } from "../contents/usable";
import { call, list, remove } from "../store/client";
import { REPLACED_GRACE } from "../store/replaced";
import { DAY, HOUR, log, SECOND } from "../support";

/** Whether thinning must keep `base`: only a base holds changed users and roles, or can start a window after a hole. */
async function checkBaseNeeded(base: Backup, previous: Backup, history: History, hours: string[]): Promise<boolean> {
    // The segment with the base's last revision may end in a later hour.
    const near = hours.filter((hour) => !isBefore(hour, previous.time)).slice(0, 3);
    const { segments, logins } = await fetchUsable(await listDirectories(history, [...near, LOGINS]));
    return (
        logins.some(({ time }) => previous.time < time && time <= base.time + SECOND) ||
        endOfRun(segments, previous.revision) < base.revision
    );
}

/**
 * The bases to keep: the newest one from before the window, and all later ones of the last day. Older ones are thinned to one for
 * each hour, except for the one that the last day starts from.
 */
export function basesToKeep(bases: Backup[], now: number, window: number): Backup[] {
    const lastBefore = (time: number) => bases.filter((base) => base.time <= time).length - 1;
    const first = Math.max(0, lastBefore(now - window));
    const ofLastDay = lastBefore(now - DAY);
    const baseHour = (index: number) => Math.floor(bases[index]!.time / HOUR);
    return bases.filter(
        (_, index) =>
            index === first || (index > first && (index >= ofLastDay || baseHour(index) !== baseHour(index - 1))),
    );
}

export async function applyRetention(current: History, window: number, now = Date.now()): Promise<void> {
    const histories = await listHistories(current.clusterId);
    for (const [index, history] of histories.entries()) {
        const hours = await listHours(history);
        // An idle history was current until the next one began.
        const hasEnded = history.id !== current.id && (histories[index + 1]?.time ?? now) < now - window;
        const isReplaced = histories.slice(index + 1).some(({ bases }) => bases.length > 0);
        if (hasEnded && isReplaced && hours.every((hour) => isBefore(hour, now - window))) {
            await removeAll(history, history.bases, [...hours, LOGINS, ""]);
            continue;
        }
        const { bases } = await fetchUsable(history);
        const kept = basesToKeep(bases, now, window);
        for (const base of bases.filter((each) => each.time > kept[0]!.time && !kept.includes(each))) {
            const index = kept.filter(({ time }) => time <= base.time).length;
            if (await checkBaseNeeded(base, kept[index - 1]!, history, hours)) {
                kept.splice(index, 0, base);
            }
        }
        // Keep an unusable base within the window, because its encryption key may be restored.
        const isSurplus = ({ name, time }: Backup) =>
            !kept.some((base) => base.name === name) &&
            (time < Math.min(kept[0]?.time ?? 0, now - window) || bases.some((base) => base.name === name));
        // Keep the last hour, because its last segment tells a new archiver where to continue.
        const unneeded = hours
            .slice(0, -1)
            .filter((hour) => isBefore(hour, Math.min(kept[0]?.time ?? now, now - window)));
        await removeAll(history, history.bases.filter(isSurplus), unneeded);
    }
    if (histories.some(({ bases }) => bases.length > 0)) {
        await removeReplaced(current.clusterId, now - Math.max(window, REPLACED_GRACE));
    }
}

/** Deletes the archives of the IDs that were replaced before that time. */
async function removeReplaced(currentId: string, before: number): Promise<void> {
    for (const { clusterId, time } of await call("listReplaced", currentId)) {
        for (const history of time < before ? await listHistories(clusterId) : []) {
            await removeAll(history, history.bases, [...(await listHours(history)), LOGINS, ""]);
        }
    }
}

/** Deletes the manifests first, so that an interruption leaves no base without its snapshot or its segments. */
async function removeAll({ id, directory }: Contents, bases: Backup[], directories: string[]): Promise<void> {
    await remove(bases.map(({ files }) => files[0]!));
    await remove(bases.map(({ files }) => files[1]!));
    for (const name of directories) {
        const listed = await list({ directory: join(directory, name) });
        await remove(listed.map(({ path }) => path).filter((path) => !path.endsWith("/")));
    }
    if (bases.length + directories.length > 0) {
        log(`deleted ${bases.length} bases and ${directories.length} directories of history ${id}`);
    }
}
