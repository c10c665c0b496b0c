import { BACKUP_SETTING, backupLayout, backupOption } from "../formats/backup";
import { NO_RESTART, type Settings } from "../values/setting";

const STORE = "decides which ServiceAccounts are created; its fields may be Outputs";

export const BACKUP = {
    backup: {
        ...BACKUP_SETTING,
        type: "EtcdBackup",
        option: backupOption,
        layout: {
            plain: {
                backup: "decides whether the backup objects are created; its fields may be Outputs",
                "backup.s3": STORE,
                "backup.azure": STORE,
                "backup.gcs": STORE,
                "backup.recoveryWindow": "decides whether the archiver is created",
                "backup.check": "decides whether the Job that tests the store is created",
                "backup.beforeChange": "decides whether the Jobs for that backup are created",
            },
            facts: backupLayout,
        },
        description:
            "[Backups](docs/backups.md) on a `schedule` to an existing `volume`, `s3` or `gcs` bucket, or `azure` container",
        details:
            "A CronJob uploads each backup, downloads it again, restores it into a temporary etcd and compares it with the live cluster. Only then does it count, and older backups are deleted. The schedule determines how many writes you lose if all volumes are lost",
        examples: [{ schedule: "0 * * * *", volume: "etcd-backups" }],
        change: NO_RESTART,
    },
} satisfies Partial<Settings>;
