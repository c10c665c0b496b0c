import type * as pulumi from "@pulumi/pulumi";

/** Whether a scale-down, a storage migration or a change of the etcd image waits for a verified backup. */
export const EtcdBackupBeforeChange = {
    /** If the backup fails, `pulumi up` fails without changing the cluster. */
    Require: "require",
    /** If the backup fails, `pulumi up` warns and continues. */
    Try: "try",
    /** No backup is taken. */
    Off: "off",
} as const;
export type EtcdBackupBeforeChange = (typeof EtcdBackupBeforeChange)[keyof typeof EtcdBackupBeforeChange];

/** How snapshots are compressed. */
export const EtcdBackupCompression = {
    /** With gzip. */
    Gzip: "gzip",
    /** Not at all. Faster if the values are already compressed or encrypted. */
    None: "none",
} as const;
export type EtcdBackupCompression = (typeof EtcdBackupCompression)[keyof typeof EtcdBackupCompression];

/** What deletes old backups. */
export const EtcdBackupRetention = {
    /** The backup Job, according to `keep`. */
    Job: "job",
    /** The bucket's lifecycle rules. No pod deletes anything, so the credentials need no permission to delete. */
    Bucket: "bucket",
} as const;
export type EtcdBackupRetention = (typeof EtcdBackupRetention)[keyof typeof EtcdBackupRetention];

/** Whether `pulumi up` tests the store when the backup settings are new or changed. */
export const EtcdBackupCheck = {
    /** It writes and reads a small file after the members are Ready, and fails if that does not work. */
    Require: "require",
    /** The store is not tested, and a new stack starts even if the store cannot be read. */
    Off: "off",
} as const;
export type EtcdBackupCheck = (typeof EtcdBackupCheck)[keyof typeof EtcdBackupCheck];

/** Scheduled backups. `schedule` and exactly one destination are required. */
export interface EtcdBackup {
    /** Cron schedule; `0 * * * *` or `@hourly` is hourly. */
    schedule: pulumi.Input<string>;
    /** Time zone of the schedule; names and retention always use UTC. Defaults to `Etc/UTC`. */
    timeZone?: pulumi.Input<string>;
    /**
     * Turns on continuous backups: any revision or time within this period can be restored, such as `7d`. It needs a bucket.
     * Without it, losing all volumes loses the writes since the last scheduled backup.
     * It cannot be an Output, because it decides whether the archiver is created.
     */
    recoveryWindow?: string;
    /** How often the archiver replays its uploads and compares them with the members. Defaults to `15m`. */
    verifyInterval?: pulumi.Input<string>;
    /** Store backups on this existing PVC in the cluster's namespace. */
    volume?: pulumi.Input<string>;
    /**
     * Store backups in an existing S3 bucket.
     * Its fields may be Outputs, but not the object itself, which decides which ServiceAccounts are created.
     */
    s3?: EtcdBackupS3;
    /**
     * Store backups in an existing Azure Blob Storage container.
     * Its fields may be Outputs, but not the object itself, which decides which ServiceAccounts are created.
     */
    azure?: EtcdBackupAzure;
    /**
     * Store backups in an existing Google Cloud Storage bucket.
     * Its fields may be Outputs, but not the object itself, which decides which ServiceAccounts are created.
     */
    gcs?: EtcdBackupGcs;
    /** Run the backup and restore pods as this existing ServiceAccount, for example one with a workload identity. */
    serviceAccountName?: pulumi.Input<string>;
    /** Annotations of the ServiceAccount `NAME-backup`, such as `eks.amazonaws.com/role-arn`. */
    serviceAccountAnnotations?: pulumi.Input<Record<string, pulumi.Input<string>>>;
    /** URL of an HTTP proxy for the store, such as `http://proxy.example.org:3128`. */
    proxy?: pulumi.Input<string>;
    /** Defaults to `gzip`. A snapshot whose samples hardly shrink is stored as it is. */
    compression?: pulumi.Input<EtcdBackupCompression>;
    /**
     * Name of a Secret whose entry `key` encrypts the snapshots before they are uploaded. Its other entries are previous keys,
     * which only decrypt. Keep a copy of the keys outside the cluster: no backup can be restored without its key.
     */
    encryptionKeySecret?: pulumi.Input<string>;
    /** What deletes old backups: the backup Job, or the lifecycle rules of the bucket. Defaults to `job`. */
    retention?: pulumi.Input<EtcdBackupRetention>;
    /** How many backups to keep. Only verified backups count. */
    keep?: pulumi.Input<EtcdBackupKeep>;
    /**
     * Whether `pulumi up` tests the store when these settings change, and whether a store that cannot be read stops a new stack. Defaults to `require`.
     * It cannot be an Output, because it decides whether the Job that tests the store is created.
     */
    check?: EtcdBackupCheck;
    /**
     * The ephemeral storage that backup and restore pods request, or `0` for none. Defaults to twice the database quota plus
     * 256Mi. If you set it, it is also the `sizeLimit` of their work directory, but that limit is never below the default.
     */
    ephemeralStorage?: pulumi.Input<string>;
    /**
     * Whether `pulumi up` takes and verifies a backup before a scale-down, a storage migration or a change of the etcd image.
     * Other changes, an image change without a quorum, and `kubectl scale` never wait for a backup. Defaults to `require`.
     * It cannot be an Output, because it decides whether the Jobs for that backup are created.
     */
    beforeChange?: EtcdBackupBeforeChange;
    /**
     * Image with rclone on its PATH; it needs no shell. A new stack defaults to `docker.io/rclone/rclone:1.76.1`, from `imageRegistry` if
     * that is set. Its rclone runs in `nodeImage`, so it must be statically linked, as the official one is.
     */
    image?: pulumi.Input<string>;
    /**
     * Image with Node.js 26 or later on its PATH, for backups and restores. Defaults to
     * `docker.io/library/node:26.15.1-alpine`, from `imageRegistry` if that is set. That default follows the package.
     */
    nodeImage?: pulumi.Input<string>;
}

/** Where the bucket name goes in a URL. */
export const EtcdS3Addressing = {
    /** `https://ENDPOINT/BUCKET`. */
    Path: "path",
    /** `https://BUCKET.ENDPOINT`. */
    VirtualHost: "virtual-host",
} as const;
export type EtcdS3Addressing = (typeof EtcdS3Addressing)[keyof typeof EtcdS3Addressing];

/** Server-side encryption of the backups. */
export const EtcdS3Encryption = {
    /** With keys that the store manages. */
    AES256: "AES256",
    /** With a KMS key. */
    KMS: "aws:kms",
} as const;
export type EtcdS3Encryption = (typeof EtcdS3Encryption)[keyof typeof EtcdS3Encryption];

/** A bucket in S3 or an S3-compatible store. */
export interface EtcdBackupS3 {
    /** Name of an existing bucket. */
    bucket: pulumi.Input<string>;
    /**
     * Name of a Secret with `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY` (or `access-key-id` and `secret-access-key`), and
     * optionally `ca.crt`. Without it, the pods use the identity of their ServiceAccount.
     */
    secret?: pulumi.Input<string>;
    /** URL of the service. Defaults to the AWS endpoint for `region`. */
    endpoint?: pulumi.Input<string>;
    /** Region of the bucket. Required unless `endpoint` is set. */
    region?: pulumi.Input<string>;
    /** Directory in the bucket. Defaults to the root. */
    prefix?: pulumi.Input<string>;
    /** Addressing style for `endpoint`. Defaults to `path`; AWS always uses `virtual-host`. */
    addressing?: pulumi.Input<EtcdS3Addressing>;
    /** Server-side encryption to request for each object. By default the bucket's own setting applies. */
    encryption?: pulumi.Input<EtcdS3Encryption>;
    /** With `encryption: aws:kms`: the key's ARN or ID. Defaults to the store's own key. */
    kmsKey?: pulumi.Input<string>;
}

/** An Azure Blob Storage container. */
export interface EtcdBackupAzure {
    /** Name of an existing container. */
    container: pulumi.Input<string>;
    /** Name of the storage account. */
    account: pulumi.Input<string>;
    /**
     * Name of a Secret with `account-key` or the container's `sas-url`, and optionally `ca.crt`. Without it, the pods use the
     * identity of their ServiceAccount.
     */
    secret?: pulumi.Input<string>;
    /** URL of the account's Blob service. Defaults to `https://ACCOUNT.blob.core.windows.net`. */
    endpoint?: pulumi.Input<string>;
    /** Directory in the container. Defaults to the root. */
    prefix?: pulumi.Input<string>;
}

/** A Google Cloud Storage bucket. */
export interface EtcdBackupGcs {
    /** Name of an existing bucket. */
    bucket: pulumi.Input<string>;
    /** Name of a Secret with `service-account.json`. Without it, the pods use the identity of their ServiceAccount. */
    secret?: pulumi.Input<string>;
    /** URL of the JSON API, such as that of a private endpoint. Defaults to `https://storage.googleapis.com/storage/v1/`. */
    endpoint?: pulumi.Input<string>;
    /** Directory in the bucket. Defaults to the root. */
    prefix?: pulumi.Input<string>;
}

/** Retention. Periods are in UTC, and only periods that have a backup count. */
export interface EtcdBackupKeep {
    /** Number of most recent backups to keep, at least 1. Defaults to 6. */
    last?: pulumi.Input<number>;
    /** Number of hours for which the newest backup is kept. Defaults to 24. */
    hourly?: pulumi.Input<number>;
    /** Number of days for which the newest backup is kept. Defaults to 7. */
    daily?: pulumi.Input<number>;
    /** Number of weeks for which the newest backup is kept. Defaults to 4. */
    weekly?: pulumi.Input<number>;
}

/** A store that restores read instead of the one in `backup`. Exactly one of `volume`, `s3`, `azure` and `gcs` is required. */
export interface EtcdRecoverStore {
    /** The `name` of the cluster whose backups to read. Defaults to this cluster's. */
    name?: pulumi.Input<string>;
    /** An existing PVC in the cluster's namespace. It is mounted read-only. */
    volume?: pulumi.Input<string>;
    /**
     * An S3 bucket, with the same fields as in `backup`.
     * Its fields may be Outputs, but not the object itself, which decides which ServiceAccounts are created.
     */
    s3?: EtcdBackupS3;
    /**
     * An Azure container, with the same fields as in `backup`.
     * Its fields may be Outputs, but not the object itself, which decides which ServiceAccounts are created.
     */
    azure?: EtcdBackupAzure;
    /**
     * A Google Cloud Storage bucket, with the same fields as in `backup`.
     * Its fields may be Outputs, but not the object itself, which decides which ServiceAccounts are created.
     */
    gcs?: EtcdBackupGcs;
    /** Run the restore pods as this existing ServiceAccount. Defaults to that of `backup`, if it uses a cloud identity. */
    serviceAccountName?: pulumi.Input<string>;
    /** URL of an HTTP proxy for this store. */
    proxy?: pulumi.Input<string>;
    /** Name of a Secret whose entries are the keys that decrypt this store's backups. */
    encryptionKeySecret?: pulumi.Input<string>;
}
