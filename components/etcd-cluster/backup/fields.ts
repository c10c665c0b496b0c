/** Validation and defaults for the fields of `backup`. */
import { omitUndefined } from "../util/omit-undefined";
import { isUnresolved, type Plain } from "../util/unresolved";
import {
    EtcdBackupBeforeChange,
    EtcdBackupCheck,
    EtcdBackupCompression,
    EtcdBackupRetention,
    type EtcdBackup,
    type EtcdBackupKeep,
} from "../args";
import { annotations } from "../config/spelling/maps";
import { fieldsOf } from "../config/spelling/respell";
import { address, size } from "../config/spelling/scalars";
import { schedule } from "../config/spelling/schedule";
import { isAnnotations, isImage, isObjectName, isOneOf, isRecord, type Check } from "../config/checks";
import { CRON_SCHEDULE, isCronSchedule } from "../config/cron";
import { fieldProblems, type Fields } from "../config/fields";
import { HIDDEN, type Problem } from "../config/problem";
import { parseQuantity } from "../config/quantity";
import { isTimeZone, timeZone, zoneMeantBy } from "./time-zone";
import { AZURE, GCS, isServerUrl, oneOf, S3, s3Conflicts } from "./store-fields";
import { mirrored } from "../images/settings";
import { ANNOTATIONS, type PlainArgs } from "../config/setting";

/** `backup` with its defaults applied. */
export interface Backup extends Plain<EtcdBackup> {
    timeZone: string;
    image: string;
    keep: Required<Plain<EtcdBackupKeep>>;
    beforeChange: EtcdBackupBeforeChange;
    compression: EtcdBackupCompression;
    retention: EtcdBackupRetention;
    check: EtcdBackupCheck;
}

/** The rclone version that the tests use. */
const RCLONE = "docker.io/rclone/rclone:1.76.0";
const TIME_ZONE = "Etc/UTC";
const KEEP: Backup["keep"] = { last: 6, hourly: 24, daily: 7, weekly: 4 };
/** Limit per retention period. Listing thousands of backups is slow and adds little. */
const MAX_KEPT = 1000;

export function backupOption(args: Pick<PlainArgs, "backup" | "imageRegistry">): Backup | undefined {
    const { backup } = args;
    if (backup === undefined) {
        return undefined;
    }
    // Values in a `pulumi config` object arrive as strings.
    const keep = Object.entries(omitUndefined(backup.keep ?? {})).map(([span, count]) => [span, Number(count)]);
    const defaults = {
        timeZone: TIME_ZONE,
        image: mirrored(args, RCLONE),
        beforeChange: EtcdBackupBeforeChange.Require,
        compression: EtcdBackupCompression.Gzip,
        retention: EtcdBackupRetention.Job,
        check: EtcdBackupCheck.Require,
    };
    return { ...defaults, ...omitUndefined(backup), keep: { ...KEEP, ...Object.fromEntries(keep) } };
}

const isCount =
    (min: number): Check =>
    (value) => {
        const count = typeof value === "string" && /^\d{1,4}$/.test(value) ? Number(value) : value;
        return typeof count === "number" && Number.isInteger(count) && count >= min && count <= MAX_KEPT;
    };

const count = (min: number) => ({ check: isCount(min), allowed: `an integer from ${min} to ${MAX_KEPT}` });

const isRequest: Check = (value) =>
    value === "0" || (typeof value === "string" && (parseQuantity(value) ?? 0) >= 2 ** 20);

const KEEP_FIELDS: Fields = { last: count(1), hourly: count(0), daily: count(0), weekly: count(0) };

const FIELDS: Fields = {
    schedule: {
        check: isCronSchedule,
        spelling: schedule,
        allowed: CRON_SCHEDULE,
        required: true,
    },
    timeZone: {
        check: isTimeZone,
        spelling: timeZone,
        fix: timeZoneFix,
        allowed: "an IANA time zone name such as Europe/Berlin or Etc/UTC",
    },
    image: { check: isImage, allowed: `an image reference such as ${RCLONE}` },
    volume: { check: isObjectName, allowed: "the name of a PersistentVolumeClaim" },
    s3: { check: isRecord, spelling: fieldsOf(S3), allowed: "an object with bucket, and region or endpoint" },
    azure: { check: isRecord, spelling: fieldsOf(AZURE), allowed: "an object with container and account" },
    gcs: { check: isRecord, spelling: fieldsOf(GCS), allowed: "an object with bucket" },
    serviceAccountName: { check: isObjectName, allowed: "the name of a ServiceAccount in the cluster's namespace" },
    serviceAccountAnnotations: { check: isAnnotations, spelling: annotations, allowed: ANNOTATIONS },
    proxy: {
        check: isServerUrl,
        spelling: address,
        allowed:
            "a URL such as http://proxy.example.org:3128. Put a URL with a password into the store's Secret, as proxy-url",
    },
    compression: oneOf(EtcdBackupCompression),
    encryptionKeySecret: { check: isObjectName, allowed: "the name of a Secret in the cluster's namespace" },
    retention: oneOf(EtcdBackupRetention),
    check: oneOf(EtcdBackupCheck),
    ephemeralStorage: { check: isRequest, spelling: size, allowed: "a size such as 5Gi, or 0 to request none" },
    keep: { check: isRecord, spelling: fieldsOf(KEEP_FIELDS), allowed: "an object with last, hourly, daily or weekly" },
    beforeChange: { check: isOneOf(Object.values(EtcdBackupBeforeChange)), allowed: "require, try or off" },
};

export const backupSpelling = fieldsOf(FIELDS);

/** Every problem in `backup`, by field. Values of unknown fields are hidden because they may be credentials. */
export function backupProblems(value: unknown): Problem[] {
    if (!isRecord(value)) {
        return [{ key: "backup", value, allowed: "an object with schedule and one of volume, s3, azure or gcs" }];
    }
    const problems = (path: string, object: Record<string, unknown>, fields: Fields) =>
        fieldProblems(path, object, fields, " Store credentials belong in the Secret.").map(withoutSecrets);
    const nestedProblems = (key: string, fields: Fields) =>
        isRecord(value[key]) ? problems(`backup.${key}`, value[key], fields) : [];
    const destinations = ["volume", "s3", "azure", "gcs"].filter((key) => value[key] !== undefined);
    return [
        ...problems("backup", value, FIELDS),
        ...nestedProblems("s3", S3),
        ...nestedProblems("azure", AZURE),
        ...nestedProblems("gcs", GCS),
        ...nestedProblems("keep", KEEP_FIELDS),
        ...(destinations.length === 1
            ? []
            : [{ key: "backup", value: destinations, allowed: "exactly one destination: volume, s3, azure or gcs" }]),
        ...(isRecord(value.s3) && !isUnresolved(value.s3.encryption) ? s3Conflicts(value.s3) : []),
        ...conflicts(value),
    ];
}

/** A URL may hold a password, and a key may be given in place of its Secret's name. */
function withoutSecrets(problem: Problem): Problem {
    const { key, value } = problem;
    const hasCredentials = key.endsWith(".endpoint") && typeof value === "string" && /[@?]/.test(value);
    const mayBeSecret = hasCredentials || /[.](proxy|secret|encryptionKeySecret)$/.test(key);
    return mayBeSecret && !isUnresolved(value) ? { ...problem, value: HIDDEN } : problem;
}

/** Fields that are valid alone but conflict with each other. */
function conflicts(backup: Record<string, unknown>): Problem[] {
    const isSet = (key: string): boolean => backup[key] !== undefined;
    const isLeftToBucket = backup.retention === EtcdBackupRetention.Bucket;
    const checks: [conflicts: boolean, key: string, fix: string][] = [
        [
            isSet("serviceAccountName") && isSet("serviceAccountAnnotations"),
            "serviceAccountAnnotations",
            "The program does not change the ServiceAccount that backup.serviceAccountName names. Annotate it yourself, or unset serviceAccountName.",
        ],
        [isLeftToBucket && isSet("keep"), "keep", "It has no effect with backup.retention bucket. Unset one of them."],
        [isLeftToBucket && isSet("volume"), "retention", "Nothing would delete the backups on a volume. Unset it."],
    ];
    return checks.filter(([found]) => found).map(([, key, fix]) => ({ key: `backup.${key}`, value: backup[key], fix }));
}

function timeZoneFix(value: unknown): string | undefined {
    const zone = typeof value === "string" ? zoneMeantBy(value) : undefined;
    return zone && `Kubernetes accepts only IANA time zone names: did you mean ${zone}? If not, choose another.`;
}
