/** Backups by a schedule. */
import { byParts, type Settings } from "./setting";
import { backupOption, backupProblems } from "./backup-options";

export const BACKUP = {
    backup: {
        kind: "object",
        ...byParts(backupProblems),
        allowed: "schedule, and volume, s3 or azure",
        defaultText: "none",
        option: backupOption,
        description:
            "[Backups](docs/backups.md) by a `schedule` into an existing `volume`, an `s3` bucket or an `azure` container, each restored once and compared with the members before it counts (`pulumi config set --path backup.schedule '0 * * * *'`)",
        change: "is made in place; no member is touched",
    },
} satisfies Partial<Settings>;
