/** The data of the ConfigMap `NAME-backup`, which backup pods write through scripts/backup/lib/results.sh. */
export interface BackupResults {
    /** The UID of the Job that last started a step, and that step. */
    running?: string;
    /** The path of the newest verified backup, and the UID of the Job that took it. */
    proven?: string;
    "proven-run"?: string;
    /** When its snapshot was taken, in RFC 3339 format and as a Unix time. */
    "proven-taken"?: string;
    "proven-time"?: `${number}`;
    /** In bytes. */
    "proven-size"?: `${number}`;
    "proven-revision"?: `${number}`;
    /** The last failure as `CAUSE: TEXT`, the UID of its Job, and its Unix time. */
    failed?: string;
    "failed-run"?: string;
    "failed-time"?: `${number}`;
}
