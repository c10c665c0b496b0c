/** What `recoverSnapshot` selects. */
import { parseBackupName } from "../../../../backup-restore/contract";
import { parseTime } from "../values/times";

/** The name of a source, and the ID of the cluster whose data it replaces; see backup-restore/restore/approval.ts. */
export function isConfirmation(value: unknown): boolean {
    const [, name = ""] = typeof value === "string" ? (/^(.*)@(?:member-)?[0-9a-f]{1,16}$/.exec(value) ?? []) : [];
    return parseBackupName(name) !== undefined || /^file-[0-9a-f]{16}$/.test(name);
}

/** A point as the archiver's program expects it: `latest`, a revision, a time in UTC, or a name. Undefined if it is none. */
export function pointSelector(text: string): string | undefined {
    return /^(latest|[1-9]\d{0,15})$/.test(text) ? text : (parseBackupName(text) ?? parseTime(text)?.toISOString());
}

/** The source as the restore Job expects it, if `recoverSnapshot` names one in a store. */
export function storeSource(recoverSnapshot = ""): string | undefined {
    const [, prefix, text = ""] = /^(backup:|archive:)(.*)/s.exec(recoverSnapshot) ?? [];
    const selector = pointSelector(text);
    return selector && `${prefix}${selector}`;
}

export const isInStore = (recoverSnapshot: string | undefined): boolean => storeSource(recoverSnapshot) !== undefined;
