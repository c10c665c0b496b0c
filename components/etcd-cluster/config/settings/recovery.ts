/** What a person says when a quorum is lost for good. */
import { isInteger, isText } from "../validation/checks";
import { MOST_REPLICAS } from "./members";
import type { Settings } from "./setting";

/** What `recoverSnapshot` begins with when it names a backup of the store, and no file. */
const FROM_BACKUP = "backup:";
/** As backups are named: time, revision, UID of the pod that made it. */
const BACKUP_NAME = /^\d{8}T\d{6}Z-\d+-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}(\.db)?$/;
const UTC = /^(\d{4})-([01]\d)-([0-3]\d)T([0-2]\d):([0-5]\d)(?::([0-5]\d))?Z$/;

const isFileName = isText(/^[A-Za-z0-9][A-Za-z0-9._-]*$/, 128);

/**
 * Which backup `recoverSnapshot` asks for, as scripts/backup/fetch.sh has it: `latest`, a time like those in names of backups, or such a
 * name without its ending. Undefined when it names a file, or nothing that is known.
 */
export function backupWanted(recoverSnapshot: string | undefined): string | undefined {
    if (!recoverSnapshot?.startsWith(FROM_BACKUP)) {
        return undefined;
    }
    const wanted = recoverSnapshot.slice(FROM_BACKUP.length);
    const [, year, month, day, hour, minute, second = "00"] = UTC.exec(wanted) ?? [];
    if (year !== undefined) {
        return `${year}${month}${day}T${hour}${minute}${second}Z`;
    }
    return wanted === "latest" || BACKUP_NAME.test(wanted) ? wanted.replace(/\.db$/, "") : undefined;
}

export const RECOVERY = {
    recoverFrom: {
        kind: "integer",
        check: isInteger(0, MOST_REPLICAS - 1),
        allowed: "an ordinal, 0 to `replicas` - 1",
        defaultText: "none",
        unset: -1,
        description:
            "One-shot: the ordinal whose data survived a [lost quorum](docs/operations.md#quorum-lost). Take it out again afterwards",
        change: "makes the cluster go on from there; refused while a quorum lives",
    },
    recoverSnapshot: {
        kind: "text",
        check: (value) => isFileName(value) || (typeof value === "string" && backupWanted(value) !== undefined),
        allowed:
            "backup:latest, backup:TIME in UTC such as backup:2026-11-27T03:00:00Z, or backup:NAME of a backup; or the name of a file in the root of the volume: 1 to 128 characters of A-Z a-z 0-9 . _ -, no path",
        defaultText: "none",
        description:
            "With `recoverFrom`: what to go on from instead of that ordinal's data: a [backup](docs/backups.md#restore) (`backup:latest`, `backup:TIME`, `backup:NAME`), or a [snapshot](docs/operations.md#from-a-snapshot) in the root of its volume, by its file name. Take it out again together with `recoverFrom`",
        change: "is a new request",
    },
    acceptVolumes: {
        kind: "text",
        check: isText(/^[A-Za-z0-9][A-Za-z0-9._-]*$/, 64),
        allowed: "any word that was not there before, such as a date: 1 to 64 characters of A-Z a-z 0-9 . _ -",
        defaultText: "none",
        description:
            "One-shot: volumes [went back in time](docs/operations.md#a-volume-that-went-back-in-time) on purpose, all of them; members that are held for it start on them as they are",
        change: "lets members that are held start; others do not notice",
    },
} satisfies Partial<Settings>;
