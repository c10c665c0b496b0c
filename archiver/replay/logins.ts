/** Which changes to users and roles a point lacks. Only a base holds them, and the archiver's logins files say when they changed. */
import type { LoginsFile } from "../catalogue/histories";
import type { Backup } from "../catalogue/names";
import { loginChanges, LOGINS_INTERVAL, type Logins } from "../etcd/logins";
import { read } from "../store/client";
import { SECOND } from "../support";
import type { Point } from "./target";

/** The files only word a warning, so losing one or its key must not stop a restore. */
const downloadLogins = (file: LoginsFile): Promise<Logins> =>
    read(file)
        .then((bytes) => JSON.parse(bytes.toString()) as Logins)
        .catch(() => ({ authRevision: file.authRevision, notBefore: 0 }));

/** For a plan, from the files alone. */
export async function fetchBaseLoginWarnings(base: Backup, point: Point): Promise<string[]> {
    // A base's name has no fraction of a second.
    const file = point.history.logins.filter(({ time }) => time <= base.time + SECOND).at(-1);
    return file ? fetchLoginWarnings(await downloadLogins(file), point) : [];
}

/** As sentences. */
export async function fetchLoginWarnings(restored: Logins, { history, time }: Point): Promise<string[]> {
    const newer = history.logins.filter(({ authRevision }) => authRevision > restored.authRevision);
    // The archiver polls, and a point's name has no fraction of a second.
    const file = newer.filter((each) => each.time <= time + LOGINS_INTERVAL + SECOND).at(-1);
    const known = file ? await downloadLogins(file) : restored;
    const next = newer.find((each) => each.time > time + LOGINS_INTERVAL + SECOND);
    const unseen = next && (await downloadLogins(next));
    const changes = loginChanges(restored, known);
    return [
        ...(file ? [`Users and roles are those of the base, which lacks these changes: ${changes.join(", ")}`] : []),
        ...(unseen && (unseen.notBefore ?? Infinity) < time
            ? [
                  `These changes may have been made before that time, while the archiver was not watching, and are not included: ${loginChanges(known, unseen).join(", ")}`,
              ]
            : []),
    ];
}
