/** Validation and defaults for the fields of `backup`. */
import type * as pulumi from "@pulumi/pulumi";

import { omitUndefined } from "../../util/omit-undefined";
import { derive, isUnresolved, type Plain } from "../../util/unresolved";
import type { EtcdClusterArgs } from "../types";
import {
    EtcdBackupBeforeChange,
    EtcdBackupCheck,
    EtcdBackupCompression,
    EtcdBackupRetention,
    type EtcdBackup,
    type EtcdBackupKeep,
} from "../types/backup";
import { isImage, isInteger, isObjectName, isRecord, type Check } from "../values/checks";
import { CRON_SCHEDULE, isCronSchedule, schedule } from "../values/cron";
import { period } from "../values/durations";
import { fieldConflicts, fieldProblems, nested, oneOf, type Fields } from "../values/fields";
import { HIDDEN, type Problem } from "../values/problem";
import { parseQuantity } from "../values/quantity";
import { fieldsOf } from "../values/respell";
import { address, size } from "../values/scalar-spelling";
import { ANNOTATIONS, choiceOf, objectSetting } from "../values/setting";
import { AZURE, GCS, isServerUrl, S3, s3Conflicts } from "./backup-store";
import { DEFAULT_IMAGES, NODE_IMAGE } from "./default-images";
import { isTimeZone, timeZone, zoneMeantBy } from "./time-zone";

export const STORES = ["volume", "s3", "azure", "gcs"] as const;
export const KEEP = { last: 6, hourly: 24, daily: 7, weekly: 4 };
const DEFAULTS = {
    timeZone: "Etc/UTC",
    verifyInterval: "15m",
    beforeChange: EtcdBackupBeforeChange.Require as EtcdBackupBeforeChange,
    compression: EtcdBackupCompression.Gzip as EtcdBackupCompression,
    retention: EtcdBackupRetention.Job as EtcdBackupRetention,
    check: EtcdBackupCheck.Require as EtcdBackupCheck,
};
/** The most backups that one retention period may keep. Listing thousands of backups is slow and adds little. */
const MAX_KEPT = 1000;

export type Backup = Plain<EtcdBackup> & typeof DEFAULTS & { keep: typeof KEEP };

export const backupOption = (args: EtcdClusterArgs): Backup | pulumi.Output<Backup> | undefined =>
    args.backup &&
    derive(args.backup, (given) => ({
        ...DEFAULTS,
        ...omitUndefined(given),
        keep: { ...KEEP, ...omitUndefined(given.keep ?? {}) },
    }));

/** Whether the pods may log in to the cloud as their ServiceAccount. Keys in the Secret take precedence. */
export const hasIdentity = (store: Omit<EtcdBackup, "schedule">): boolean =>
    store.serviceAccountName !== undefined ||
    store.serviceAccountAnnotations !== undefined ||
    (store.volume === undefined && (store.s3 ?? store.azure ?? store.gcs)?.secret === undefined);

/** What decides which backup objects exist. */
export const backupLayout = ({ backup }: EtcdClusterArgs) =>
    backup && {
        store: STORES.find((store) => backup[store] !== undefined),
        check: backup.check ?? DEFAULTS.check,
        beforeChange: backup.beforeChange ?? DEFAULTS.beforeChange,
        isContinuous: backup.recoveryWindow !== undefined,
        hasIdentity: hasIdentity(backup),
        hasOwnAccount: backup.serviceAccountName !== undefined,
        hasAccountAnnotations: backup.serviceAccountAnnotations !== undefined,
    };

const count = (min: number) => ({ check: isInteger(min, MAX_KEPT), allowed: `an integer from ${min} to ${MAX_KEPT}` });

const isRequest: Check = (value) =>
    value === "0" || (typeof value === "string" && (parseQuantity(value) ?? 0) >= 2 ** 20);

const KEEP_FIELDS: Fields<EtcdBackupKeep> = { last: count(1), hourly: count(0), daily: count(0), weekly: count(0) };

export const FIELDS: Fields<EtcdBackup> = {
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
    image: { check: isImage, allowed: `an image reference such as ${DEFAULT_IMAGES.rclone}` },
    nodeImage: { check: isImage, allowed: `an image reference such as ${NODE_IMAGE}` },
    // The archiver lists every segment of the window once a day.
    recoveryWindow: period("1h", "35d", "7d"),
    verifyInterval: period("10s", "1d", "15m"),
    volume: { check: isObjectName, allowed: "the name of a PersistentVolumeClaim" },
    s3: nested("an object with bucket, and region or endpoint", S3),
    azure: nested("an object with container and account", AZURE),
    gcs: nested("an object with bucket", GCS),
    serviceAccountName: { check: isObjectName, allowed: "the name of a ServiceAccount in the cluster's namespace" },
    serviceAccountAnnotations: ANNOTATIONS,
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
    keep: nested("an object with last, hourly, daily or weekly", KEEP_FIELDS),
    beforeChange: choiceOf(EtcdBackupBeforeChange),
};

export const BACKUP_SETTING = objectSetting(
    "backup",
    "an object with schedule and one of volume, s3, azure or gcs",
    fieldsOf(FIELDS),
    problemsOf,
);

function problemsOf(value: Record<string, unknown>): Problem[] {
    return [...storeProblems("backup", value, FIELDS), ...conflicts(value)];
}

/** The problems that `backup` and `recoverStore` can both have. */
export function storeProblems(key: string, value: Record<string, unknown>, fields: Fields): Problem[] {
    const stores = STORES.filter((store) => value[store] !== undefined);
    return [
        ...fieldProblems(key, value, fields, " Store credentials belong in the Secret.").map(withoutSecrets),
        ...(stores.length === 1
            ? []
            : [{ key, value: stores, allowed: "exactly one destination: volume, s3, azure or gcs" }]),
        ...(isRecord(value.s3) && !isUnresolved(value.s3.encryption) ? s3Conflicts(`${key}.s3`, value.s3) : []),
    ];
}

/** A URL may hold a password, and a key may be given in place of its Secret's name. */
function withoutSecrets(problem: Problem): Problem {
    const { key, value } = problem;
    const hasCredentials = key.endsWith(".endpoint") && typeof value === "string" && /[@?]/.test(value);
    const mayBeSecret = hasCredentials || /[.](proxy|secret|encryptionKeySecret)$/.test(key);
    return mayBeSecret && !isUnresolved(value) ? { ...problem, value: HIDDEN } : problem;
}

function conflicts(backup: Record<string, unknown>): Problem[] {
    const isSet = (key: string): boolean => backup[key] !== undefined;
    const isLeftToBucket = backup.retention === EtcdBackupRetention.Bucket;
    return fieldConflicts("backup", backup, [
        [
            isSet("serviceAccountName") && isSet("serviceAccountAnnotations"),
            "serviceAccountAnnotations",
            "The program does not change the ServiceAccount that backup.serviceAccountName names. Annotate it yourself, or unset serviceAccountName.",
        ],
        [
            isSet("recoveryWindow") && isSet("volume"),
            "recoveryWindow",
            "Continuous backups need s3, azure or gcs: the archiver would keep the volume attached to its node, away from the backup and restore Jobs. Use a bucket, or unset it.",
        ],
        [
            isSet("verifyInterval") && !isSet("recoveryWindow"),
            "verifyInterval",
            "It has no effect without backup.recoveryWindow. Set that, or unset it.",
        ],
        [isLeftToBucket && isSet("keep"), "keep", "It has no effect with backup.retention bucket. Unset one of them."],
        [isLeftToBucket && isSet("volume"), "retention", "Nothing would delete the backups on a volume. Unset it."],
    ]);
}

function timeZoneFix(value: unknown): string | undefined {
    const zone = typeof value === "string" ? zoneMeantBy(value) : undefined;
    return zone && `Kubernetes accepts only IANA time zone names: did you mean ${zone}? If not, choose another.`;
}
