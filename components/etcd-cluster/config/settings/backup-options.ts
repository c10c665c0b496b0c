/** What `backup` may be, and what it comes to with its defaults. */
import { given } from "../../util/omit-undefined";
import { EtcdBackupBeforeChange, type EtcdBackup, type EtcdBackupKeep, type EtcdClusterArgs } from "../../args";
import { isImage, isObjectName, isOneOf, isRecord, isText, type Check } from "../validation/checks";
import { CRON_SCHEDULE, isCronSchedule } from "../validation/cron";
import { brokenParts, type Parts } from "../validation/parts";
import type { Problem } from "../validation/problem";
import { AZURE, S3, s3Contradictions } from "./backup-stores";
import { mirrored } from "./images";

/** As the objects of Kubernetes are made of it. */
export interface Backup extends Pick<EtcdBackup, "volume" | "s3" | "azure"> {
    schedule: string;
    timeZone: string;
    image: string;
    keep: Required<EtcdBackupKeep>;
    beforeChange: EtcdBackupBeforeChange;
}

/** The client of the store, as the tests have it. */
const RCLONE = "docker.io/rclone/rclone:1.76.0";
const TIME_ZONE = "Etc/UTC";
const KEEP: Required<EtcdBackupKeep> = { last: 6, hourly: 24, daily: 7, weekly: 4 };
/** Of each kind: a list of thousands takes the store long, and says nothing more. */
const MOST_KEPT = 1000;

export function backupOption(args: Pick<EtcdClusterArgs, "backup" | "imageRegistry">): Backup | undefined {
    const { backup } = args;
    if (backup === undefined) {
        return undefined;
    }
    // `pulumi config` has texts in an object.
    const keep = Object.entries(given(backup.keep ?? {})).map(([span, count]) => [span, Number(count)]);
    const { Require: beforeChange } = EtcdBackupBeforeChange;
    const defaults = { timeZone: TIME_ZONE, image: mirrored(args, RCLONE), beforeChange };
    return { ...defaults, ...given(backup), keep: { ...KEEP, ...Object.fromEntries(keep) } };
}

const isCount =
    (least: number): Check =>
    (value) => {
        const count = typeof value === "string" && /^\d{1,4}$/.test(value) ? Number(value) : value;
        return typeof count === "number" && Number.isInteger(count) && count >= least && count <= MOST_KEPT;
    };

const count = (least: number) => ({ check: isCount(least), allowed: `an integer from ${least} to ${MOST_KEPT}` });

const TOP: Parts = {
    schedule: {
        check: isCronSchedule,
        allowed: CRON_SCHEDULE,
        required: true,
    },
    timeZone: { check: isTimeZone, allowed: "the name of a time zone such as Europe/Berlin, or Etc/UTC" },
    image: { check: isImage, allowed: `an image reference such as ${RCLONE}` },
    volume: { check: isObjectName, allowed: "the name of a PersistentVolumeClaim" },
    s3: { check: isRecord, allowed: "bucket, secret, region or endpoint, and what else the store needs" },
    azure: { check: isRecord, allowed: "container, account, secret, and endpoint or prefix" },
    keep: { check: isRecord, allowed: "last, hourly, daily, weekly" },
    beforeChange: { check: isOneOf(Object.values(EtcdBackupBeforeChange)), allowed: "require, try or off" },
};

const KEEP_RULES: Parts = { last: count(1), hourly: count(0), daily: count(0), weekly: count(0) };

/** All that is wrong with it, each under its own key. What has an unknown name is not shown: it may be a key of the store. */
export function backupProblems(value: unknown): Problem[] {
    if (!isRecord(value)) {
        return [{ key: "backup", value, allowed: "schedule, and volume, s3 or azure" }];
    }
    const problems = (path: string, part: Record<string, unknown>, parts: Parts) =>
        brokenParts(path, part, parts, ". Keys of a store belong into the Secret");
    const inside = (key: string, parts: Parts) =>
        isRecord(value[key]) ? problems(`backup.${key}`, value[key], parts) : [];
    const destinations = ["volume", "s3", "azure"].filter((key) => value[key] !== undefined);
    return [
        ...problems("backup", value, TOP),
        ...inside("s3", S3),
        ...inside("azure", AZURE),
        ...inside("keep", KEEP_RULES),
        ...(destinations.length === 1
            ? []
            : [{ key: "backup", value: destinations, allowed: "one destination: volume, s3 or azure" }]),
        ...(isRecord(value.s3) ? s3Contradictions(value.s3) : []),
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
