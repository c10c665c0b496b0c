/** Warns of changes to users and roles that a point lacks. Only a base holds them, and the logins files say when they changed. */
import type { LoginsFile } from "../catalogue/histories";
import type { Backup } from "../catalogue/names";
import { loginChanges, LOGINS_INTERVAL, type Logins } from "../etcd/logins";
import { read } from "../store/client";
import { SECOND } from "../support";
import type { Point } from "./target";

/** A logins file is needed only for a warning, so a lost file or encryption key must not stop a restore. */
const downloadLogins = (file: LoginsFile): Promise<Logins> =>
    read(file)
        .then((bytes) => JSON.parse(bytes.toString()) as Logins)
        .catch(() => ({ authRevision: file.authRevision, notBefore: 0 }));

/** Returns the warnings for a restore's plan. It reads the logins files instead of downloading the base. */
export async function fetchBaseLoginWarnings(base: Backup, point: Point): Promise<string[]> {
    // The time in a base's name has no fraction of a second.
    const file = point.history.logins.filter(({ time }) => time <= base.time + SECOND).at(-1);
    return file ? fetchLoginWarnings(await downloadLogins(file), point) : [];
}

/** Returns sentences about the changes to users and roles that `restored` lacks at the point. */
export async function fetchLoginWarnings(restored: Logins, { history, time }: Point): Promise<string[]> {
    const newer = history.logins.filter(({ authRevision }) => authRevision > restored.authRevision);
    // A file may be late by one polling interval, and the time in a point's name has no fraction of a second.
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
