/** Lists parts of the archive. A week may hold 120,000 segments, so the archiver never lists all of them. */
import * as path from "path";

import { list } from "../store/client";
import { type StoredFile } from "../catalogue/names";
import { historiesIn, hourOf, type Contents, type History } from "../catalogue/histories";
import { MINUTE } from "../support";

/** The histories of a cluster with their bases, but without their files. */
export async function listHistories(clusterId: string): Promise<Contents[]> {
    return historiesIn([...(await list("list", clusterId)), ...(await list("list", `${clusterId}/archive`))]);
}

/** The directories of a history's hours, oldest first. */
export async function listHours({ directory }: History): Promise<string[]> {
    const paths = (await list("list", directory)).map((each) => each.path.replace(/\/$/, ""));
    return paths.filter((each) => /\/\d{8}T\d\d$/.test(each)).sort();
}

/** Whether all segments in an hour's directory ended before `time`, even by the clock of a second archiver. */
export const isBefore = (hour: string, time: number): boolean => path.basename(hour) < hourOf(time - 10 * MINUTE);

/** The history with its logins, its segments from `since` on, and at least its last segment. */
export async function listSince(history: History, since: number): Promise<Contents> {
    const hours = await listHours(history);
    const needed = hours.filter((hour) => hour === hours.at(-1) || !isBefore(hour, since));
    return listIn(history, [...needed, `${history.directory}/logins`]);
}

/** The history with the files in these directories, and without bases. */
export async function listIn(history: History, directories: string[]): Promise<Contents> {
    let files: StoredFile[] = [{ path: `${history.directory}/`, size: 0 }];
    for (const directory of directories) {
        files = files.concat(await list("list", directory));
    }
    return historiesIn(files)[0]!;
}
