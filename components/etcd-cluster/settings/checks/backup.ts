import { namesOf } from "../../names";
import { revisionsIn } from "../topics/storage";
import { conflict, warning, type FeatureCheck } from "./findings";

/** The number of revisions that a busy cluster writes in about five minutes. */
const SAFE_REVISIONS = 100_000;

export const BACKUP_CHECKS: FeatureCheck[] = [
    conflict(
        ["name", "backup"],
        ({ name, backup }) =>
            backup?.serviceAccountName === namesOf(name).backup && {
                key: "backup.serviceAccountName",
                value: backup.serviceAccountName,
                fix: "The program creates that ServiceAccount. Unset this and use backup.serviceAccountAnnotations, or choose another name.",
            },
    ),
    conflict(
        ["version", "backup"],
        ({ version, backup }) =>
            version.startsWith("3.4.") &&
            backup?.recoveryWindow !== undefined && {
                key: "backup.recoveryWindow",
                value: backup.recoveryWindow,
                fix: "Continuous backups need etcd 3.5 or later, which reports changes to users and roles. Upgrade etcd first, or unset it.",
            },
    ),
    conflict(
        ["allowDowngrade", "backup"],
        ({ allowDowngrade, backup }) =>
            allowDowngrade &&
            backup?.beforeChange === "require" && {
                key: "backup.beforeChange",
                value: backup.beforeChange,
                fix: "With allowDowngrade, the older etcd cannot verify a backup of the newer one. Run a backup first, then set this to try or off. See docs/operations.md, 'Downgrade etcd'.",
            },
    ),
    warning(
        ["autoCompaction"],
        ({ autoCompaction, layout }) =>
            layout.backup?.isContinuous &&
            Number(revisionsIn(autoCompaction)) < SAFE_REVISIONS &&
            `autoCompaction is ${autoCompaction} with backup.recoveryWindow: if more are written while the archiver restarts, the archive can get a gap. Set autoCompaction to a duration, such as 1h.`,
    ),
];
