/** What `recoverSnapshot` selects in the store. */
import { parseBackupName, parsePointName } from "../../../../archiver/contract";

/** With this prefix, `recoverSnapshot` names a backup in the store instead of a file. */
const FROM_BACKUP = "backup:";
const UTC = /^(\d{4})-([01]\d)-([0-3]\d)T([0-2]\d):([0-5]\d)(?::([0-5]\d))?Z$/;

/** A backup's name and the ID of the cluster whose data it replaces; see scripts/backup/fetch.sh. */
export const isConfirmation = (value: unknown): boolean =>
    typeof value === "string" && parseBackupName(/^(.*)@[0-9a-f]{1,16}$/.exec(value)?.[1] ?? "") !== undefined;

/**
 * The backup that `recoverSnapshot` selects, in the form that scripts/backup/fetch.sh expects: `latest`, a compact UTC time, or a
 * backup name without its extension. Undefined for a file name or an invalid value.
 */
export function requestedBackup(recoverSnapshot: string | undefined): string | undefined {
    if (!recoverSnapshot?.startsWith(FROM_BACKUP)) {
        return undefined;
    }
    const selector = recoverSnapshot.slice(FROM_BACKUP.length);
    const [, year, month, day, hour, minute, second = "00"] = UTC.exec(selector) ?? [];
    if (year !== undefined) {
        return `${year}${month}${day}T${hour}${minute}${second}Z`;
    }
    return selector === "latest" ? selector : parseBackupName(selector);
}

/** With this prefix, `recoverSnapshot` names a point of the continuous backups. */
const FROM_ARCHIVE = "archive:";
const TIME = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|UTC|GMT|[+-]\d\d(?::?\d\d)?)$/i;

/** A point as the archiver's program expects it: `latest`, a revision, a time in UTC, or a point's name. Undefined if it is none. */
export function pointSelector(text: string): string | undefined {
    const [, day, time, zone] = TIME.exec(text) ?? [];
    if (day === undefined) {
        return /^(latest|[1-9]\d{0,15})$/.test(text) || parsePointName(text) ? text : undefined;
    }
    const date = new Date(`${day}T${time!}${zone!.replace(/^(z|utc|gmt)$/i, "Z").replace(/^[+-]\d\d$/, "$&:00")}`);
    // Date accepts the 30th of February.
    return Number.isNaN(+date) || !new Date(day).toISOString().startsWith(day) ? undefined : date.toISOString();
}

export const requestedPoint = (recoverSnapshot: string | undefined): string | undefined =>
    recoverSnapshot?.startsWith(FROM_ARCHIVE) ? pointSelector(recoverSnapshot.slice(FROM_ARCHIVE.length)) : undefined;

/** Whether the restore Job must fetch the data. */
export const isInStore = (recoverSnapshot: string | undefined): boolean =>
    (requestedBackup(recoverSnapshot) ?? requestedPoint(recoverSnapshot)) !== undefined;
