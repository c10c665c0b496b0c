/** Scheduled backups. */
import { checkedByField, NO_RESTART, type Settings } from "./setting";
import { backupOption, backupProblems } from "./backup-options";

export const BACKUP = {
    backup: {
        kind: "object",
        ...checkedByField(backupProblems),
        allowed: "an object with schedule and one of volume, s3, azure or gcs",
        defaultText: "none",
        option: backupOption,
        description:
            "[Backups](docs/backups.md) on a `schedule` to an existing `volume`, `s3` or `gcs` bucket, or `azure` container. A backup counts only after it was restored and compared with the members",
        example: { "backup.schedule": "0 * * * *", "backup.volume": "etcd-backups" },
        change: NO_RESTART,
    },
} satisfies Partial<Settings>;
