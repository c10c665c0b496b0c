/** What `recoverSnapshot` selects in the store. */
import { formatStamp, parseBackupName, parsePointName } from "../../../../archiver/contract";
import { parseTime } from "../values/times";

/** With this prefix, `recoverSnapshot` names a backup in the store instead of a file. */
const FROM_BACKUP = "backup:";

/** A backup's name and the ID of the cluster whose data it replaces; see scripts/backup/fetch.sh. */
export const isConfirmation = (value: unknown): boolean =>
    typeof value === "string" && parseBackupName(/^(.*)@[0-9a-f]{1,16}$/.exec(value)?.[1] ?? "") !== undefined;

/** A backup as scripts/backup/lib/choice.sh expects it: `latest`, a compact UTC time, or a name. Undefined if it is none. */
export function backupSelector(text: string): string | undefined {
    const time = parseTime(text);
    return text === "latest" ? text : time ? formatStamp(+time) : parseBackupName(text);
}

export const requestedBackup = (recoverSnapshot: string | undefined): string | undefined =>
    recoverSnapshot?.startsWith(FROM_BACKUP) ? backupSelector(recoverSnapshot.slice(FROM_BACKUP.length)) : undefined;

/** With this prefix, `recoverSnapshot` names a point of the continuous backups. */
const FROM_ARCHIVE = "archive:";

/** A point as the archiver's program expects it: `latest`, a revision, a time in UTC, or a point's name. Undefined if it is none. */
export function pointSelector(text: string): string | undefined {
    const isPlain = /^(latest|[1-9]\d{0,15})$/.test(text) || parsePointName(text) !== undefined;
    return isPlain ? text : parseTime(text)?.toISOString();
}

export const requestedPoint = (recoverSnapshot: string | undefined): string | undefined =>
    recoverSnapshot?.startsWith(FROM_ARCHIVE) ? pointSelector(recoverSnapshot.slice(FROM_ARCHIVE.length)) : undefined;

/** Whether the restore Job must fetch the data. */
export const isInStore = (recoverSnapshot: string | undefined): boolean =>
    (requestedBackup(recoverSnapshot) ?? requestedPoint(recoverSnapshot)) !== undefined;
