// Scheduled backups.

/** Whether members leave, or run another image of etcd, only after a backup was made and proven. */
export const EtcdBackupBeforeChange = {
    /** Without one `pulumi up` fails, and nothing of the cluster was changed. */
    Require: "require",
    /** Without one it warns and goes on. */
    Try: "try",
    /** None is made. */
    Off: "off",
} as const;
export type EtcdBackupBeforeChange = (typeof EtcdBackupBeforeChange)[keyof typeof EtcdBackupBeforeChange];

/** Backups by a schedule; `schedule` and one destination are needed. */
export interface EtcdBackup {
    /** When, as cron has it: `0 * * * *` is every hour. What was written after the last backup is lost with all volumes. */
    schedule: string;
    /** Time zone of the schedule. By default `Etc/UTC`. */
    timeZone?: string;
    /** An existing PersistentVolumeClaim of the namespace to keep them on. */
    volume?: string;
    /** An existing bucket to keep them in. */
    s3?: EtcdBackupS3;
    /** An existing container of Azure's Blob Storage to keep them in. */
    azure?: EtcdBackupAzure;
    /** How many are kept; those that were not restored and compared do not count. */
    keep?: EtcdBackupKeep;
    /**
     * Whether `pulumi up` has one made, and proven, before it lets members leave or run another image of etcd. More members, all other
     * settings, and a cluster without a quorum wait for none; nor does `kubectl scale`. By default `require`.
     */
    beforeChange?: EtcdBackupBeforeChange;
    /** Image with rclone on its path, which speaks to the store; needs no shell. By default `docker.io/rclone/rclone:1.76.0`, from the mirror `imageRegistry` if there is one. */
    image?: string;
}

/** Where the name of a bucket stands in a URL. */
export const EtcdS3Addressing = {
    /** `https://ENDPOINT/BUCKET`. */
    Path: "path",
    /** `https://BUCKET.ENDPOINT`. */
    VirtualHost: "virtual-host",
} as const;
export type EtcdS3Addressing = (typeof EtcdS3Addressing)[keyof typeof EtcdS3Addressing];

/** With which keys a store encrypts what it keeps. */
export const EtcdS3Encryption = {
    /** Its own. */
    AES256: "AES256",
    /** One of its key management. */
    KMS: "aws:kms",
} as const;
export type EtcdS3Encryption = (typeof EtcdS3Encryption)[keyof typeof EtcdS3Encryption];

/** A bucket of S3, or of anything that speaks like it. */
export interface EtcdBackupS3 {
    /** Its name; it must be there. */
    bucket: string;
    /** Name of a Secret with `access-key-id` and `secret-access-key`, and `session-token` or `ca.crt` where there are such. */
    secret: string;
    /** URL of the service. By default that of AWS in `region`. */
    endpoint?: string;
    /** Its region; needed without `endpoint`. */
    region?: string;
    /** Folder in the bucket. By default its root. */
    prefix?: string;
    /** With `endpoint`, where the name of the bucket stands in URLs. By default `path`; AWS always has it in the host. */
    addressing?: EtcdS3Addressing;
    /** How the store is asked to encrypt each object. By default not at all: then it does what the bucket is set to. */
    encryption?: EtcdS3Encryption;
    /** With `encryption: aws:kms`: ARN or ID of the key. By default the store's own. */
    kmsKey?: string;
}

/** A container of Azure's Blob Storage. */
export interface EtcdBackupAzure {
    /** Its name; it must be there. */
    container: string;
    /** Name of the storage account. */
    account: string;
    /** Name of a Secret with `account-key`, or with `sas-url`, that of the container; and `ca.crt` where there is such. */
    secret: string;
    /** URL of the account's Blob service. By default `https://ACCOUNT.blob.core.windows.net`. */
    endpoint?: string;
    /** Folder in the container. By default its root. */
    prefix?: string;
}

/** The newest of each of so many hours, days and weeks, in UTC, that have a backup, and so many beside them. */
export interface EtcdBackupKeep {
    /** The newest ones, at least 1. By default 6. */
    last?: number;
    /** By default 24. */
    hourly?: number;
    /** By default 7. */
    daily?: number;
    /** By default 4. */
    weekly?: number;
}

export interface BackupArgs {
    /**
     * Backups by a schedule, by a CronJob that members know nothing of. Each is uploaded, read back, restored into an etcd of its own and
     * compared with the living members; only then it counts, and older ones are deleted. What was written after the last one is lost
     * where all volumes are: the schedule is the answer to how much that may be.
     * Changing it is made in place and restarts nobody.
     * @default none
     */
    backup?: EtcdBackup;
}
