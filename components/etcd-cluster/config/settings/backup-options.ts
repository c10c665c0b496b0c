/** Validation and defaults for the fields of `backup`. */
import { omitUndefined } from "../../util/omit-undefined";
import { EtcdBackupBeforeChange, type EtcdBackup, type EtcdBackupKeep, type EtcdClusterArgs } from "../../args";
import { isImage, isObjectName, isOneOf, isRecord, isText, type Check } from "../validation/checks";
import { CRON_SCHEDULE, isCronSchedule } from "../validation/cron";
import { fieldProblems, type Fields } from "../validation/fields";
import type { Problem } from "../validation/problem";
import { AZURE, S3, s3Conflicts } from "./backup-stores";
import { mirrored } from "./images";

/** `backup` with its defaults applied. */
export interface Backup extends Pick<EtcdBackup, "volume" | "s3" | "azure"> {
    schedule: string;
    timeZone: string;
    image: string;
    keep: Required<EtcdBackupKeep>;
    beforeChange: EtcdBackupBeforeChange;
}

/** The rclone version that the tests use. */
const RCLONE = "docker.io/rclone/rclone:1.76.0";
const TIME_ZONE = "Etc/UTC";
const KEEP: Required<EtcdBackupKeep> = { last: 6, hourly: 24, daily: 7, weekly: 4 };
/** Limit per retention period. Listing thousands of backups is slow and adds little. */
const MAX_KEPT = 1000;

export function backupOption(args: Pick<EtcdClusterArgs, "backup" | "imageRegistry">): Backup | undefined {
    const { backup } = args;
    if (backup === undefined) {
        return undefined;
    }
    // Values in a `pulumi config` object arrive as strings.
    const keep = Object.entries(omitUndefined(backup.keep ?? {})).map(([span, count]) => [span, Number(count)]);
    const { Require: beforeChange } = EtcdBackupBeforeChange;
    const defaults = { timeZone: TIME_ZONE, image: mirrored(args, RCLONE), beforeChange };
    return { ...defaults, ...omitUndefined(backup), keep: { ...KEEP, ...Object.fromEntries(keep) } };
}

const isCount =
    (min: number): Check =>
    (value) => {
        const count = typeof value === "string" && /^\d{1,4}$/.test(value) ? Number(value) : value;
        return typeof count === "number" && Number.isInteger(count) && count >= min && count <= MAX_KEPT;
    };

const count = (min: number) => ({ check: isCount(min), allowed: `an integer from ${min} to ${MAX_KEPT}` });

const FIELDS: Fields = {
    schedule: {
        check: isCronSchedule,
        allowed: CRON_SCHEDULE,
        required: true,
    },
    timeZone: { check: isTimeZone, allowed: "a time zone name such as Europe/Berlin or Etc/UTC" },
    image: { check: isImage, allowed: `an image reference such as ${RCLONE}` },
    volume: { check: isObjectName, allowed: "the name of a PersistentVolumeClaim" },
    s3: { check: isRecord, allowed: "an object with bucket, secret, and region or endpoint" },
    azure: { check: isRecord, allowed: "an object with container, account and secret" },
    keep: { check: isRecord, allowed: "an object with last, hourly, daily or weekly" },
    beforeChange: { check: isOneOf(Object.values(EtcdBackupBeforeChange)), allowed: "require, try or off" },
};

const KEEP_FIELDS: Fields = { last: count(1), hourly: count(0), daily: count(0), weekly: count(0) };

/** Every problem in `backup`, by field. Values of unknown fields are hidden because they may be credentials. */
export function backupProblems(value: unknown): Problem[] {
    if (!isRecord(value)) {
        return [{ key: "backup", value, allowed: "an object with schedule and one of volume, s3 or azure" }];
    }
    const problems = (path: string, object: Record<string, unknown>, fields: Fields) =>
        fieldProblems(path, object, fields, " Store credentials belong in the Secret.");
    const nestedProblems = (key: string, fields: Fields) =>
        isRecord(value[key]) ? problems(`backup.${key}`, value[key], fields) : [];
    const destinations = ["volume", "s3", "azure"].filter((key) => value[key] !== undefined);
    return [
        ...problems("backup", value, FIELDS),
        ...nestedProblems("s3", S3),
        ...nestedProblems("azure", AZURE),
        ...nestedProblems("keep", KEEP_FIELDS),
        ...(destinations.length === 1
            ? []
            : [{ key: "backup", value: destinations, allowed: "exactly one destination: volume, s3 or azure" }]),
        ...(isRecord(value.s3) ? s3Conflicts(value.s3) : []),
    ];
}

function isTimeZone(value: unknown): boolean {
    if (!isText(/^[A-Za-z][A-Za-z0-9_+/-]*$/, 64)(value) || /^local$/i.test(String(value))) {
        return false;
    }
    try {
        return new Intl.DateTimeFormat("en", { timeZone: String(value) }) !== undefined;
    } catch {
        return false;
    }
}
