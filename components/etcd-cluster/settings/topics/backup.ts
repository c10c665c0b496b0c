/** Scheduled backups. */
import { NO_RESTART, type Settings } from "../values/setting";
import { BACKUP_SETTING, backupLayout, backupOption } from "../formats/backup";

const STORE = "decides which ServiceAccounts are created; its fields may be Outputs";

export const BACKUP = {
    backup: {
        ...BACKUP_SETTING,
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
        example: { "backup.schedule": "0 * * * *", "backup.volume": "etcd-backups" },
        change: NO_RESTART,
    },
} satisfies Partial<Settings>;
