/** Lists parts of the archive. A month may hold 520,000 segments, so nothing lists all of them at once. */
import * as path from "path";

import { groupHistories, hourStamp, type Contents, type History } from "../catalogue/histories";
import { groupBackups, type Backup } from "../catalogue/names";
import { clusterName, list, listNeighbors } from "../store/client";
import { MINUTE } from "../support";
import { cacheHour } from "./outline";

/** How far the clocks of two archivers may differ. */
export const SKEW = 10 * MINUTE;
export const LOGINS = "logins";

/** Lists the histories of a cluster ID with their bases, but without their hours or segments. */
export async function listHistories(clusterId: string): Promise<Contents[]> {
    return groupHistories(await list({ directory: clusterId, depth: 2 }));
}

/** Lists the histories with their bases and hours, and every backup. Without a cluster ID, it covers all IDs. */
export async function listOverview(clusterId = ""): Promise<{ histories: Contents[]; backups: Backup[] }> {
    const files = await list({ directory: clusterId, depth: clusterId ? 3 : 4 });
    return { histories: groupHistories(files), backups: groupBackups(files) };
}

/** Lists the backups of the clusters with other names. */
export async function listOtherBackups(): Promise<Backup[]> {
    const files = await listNeighbors();
    const clusters = new Set(files.flatMap(({ path }) => /^[a-z0-9-]+(?=\/)/.exec(path) ?? []));
    clusters.delete(clusterName());
    return [...clusters].flatMap((cluster) => {
        const own = files.filter(({ path }) => path.startsWith(`${cluster}/`));
        const backups = groupBackups(own.map(({ path, size }) => ({ path: path.slice(cluster.length + 1), size })));
        return backups.map((backup) => ({
            ...backup,
            cluster,
            files: backup.files.map((file) => `${cluster}/${file}`),
        }));
    });
}

/** Lists a history's hour directories, oldest first. */
export const listHours = async ({ directory }: History): Promise<string[]> =>
    groupHistories(await list({ directory }))[0]?.hours ?? [];

/** Whether all segments in an hour's directory ended before `time`. */
export const isBefore = (hour: string, time: number): boolean => hour < hourStamp(time - SKEW);

/** Lists a history's logins files and its segments from `since` on. The last segment is always included. */
export async function listSince(history: History, since: number): Promise<Contents> {
    const hours = await listHours(history);
    return listDirectories(history, [
        ...hours.filter((hour) => hour === hours.at(-1) || !isBefore(hour, since)),
        LOGINS,
    ]);
}

/** Lists the files in the named subdirectories of a history. The result has no bases. */
export async function listDirectories(history: History, names: string[]): Promise<Contents> {
    const { directory } = history;
    const listing = names.length > 1 ? { directory, only: names } : { directory: path.join(directory, ...names) };
    const files = names.length > 0 ? await list(listing) : [];
    const listed = groupHistories([{ path: `${directory}/`, size: 0 }, ...files])[0]!;
    names.filter((name) => name !== LOGINS && isBefore(name, Date.now())).forEach((hour) => cacheHour(listed, hour));
    return listed;
}
