import { hasIdentity } from "../formats/backup";
import { isInStore } from "../formats/recovery-points";
import { conflict, type FeatureCheck } from "./findings";

export const RECOVERY_CHECKS: FeatureCheck[] = [
    conflict(["recoverFrom", "replicas"], ({ recoverFrom = 0, replicas }) => {
        const allowed = `an ordinal from 0 to ${replicas - 1}, because replicas is ${replicas}`;
        return recoverFrom >= replicas && { key: "recoverFrom", value: recoverFrom, allowed };
    }),
    conflict(
        ["recoverSnapshot", "backup", "recoverStore"],
        ({ recoverSnapshot, backup, recoverStore }) =>
            isInStore(recoverSnapshot) &&
            (backup ?? recoverStore) === undefined &&
            "Restoring a backup requires the setting backup or recoverStore. Set one, or name a snapshot file on the volume.",
    ),
    conflict(
        ["confirmRollback", "recoverSnapshot"],
        ({ recoverSnapshot, confirmRollback }) =>
            confirmRollback !== undefined &&
            recoverSnapshot === undefined &&
            "It requires recoverSnapshot. Set that, or run pulumi config rm confirmRollback.",
    ),
    conflict(
        ["recoverStore", "backup"],
        ({ recoverStore, backup }) =>
            recoverStore?.serviceAccountName !== undefined &&
            backup !== undefined &&
            hasIdentity(backup) && {
                key: "recoverStore.serviceAccountName",
                value: recoverStore.serviceAccountName,
                fix: "A restore reads both stores as one ServiceAccount, and backup uses a cloud identity already. Let that identity read this store, and unset this.",
            },
    ),
];
