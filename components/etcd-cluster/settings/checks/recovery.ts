import { isInStore } from "../formats/recovery-points";
import { conflict, type FeatureCheck } from "./findings";

export const RECOVERY_CHECKS: FeatureCheck[] = [
    conflict(["recoverFrom", "replicas"], ({ recoverFrom = 0, replicas }) => {
        const allowed = `an ordinal from 0 to ${replicas - 1}, because replicas is ${replicas}`;
        return recoverFrom >= replicas && { key: "recoverFrom", value: recoverFrom, allowed };
    }),
    conflict(
        ["recoverSnapshot", "backup"],
        ({ recoverSnapshot, backup }) =>
            isInStore(recoverSnapshot) &&
            backup === undefined &&
            "Restoring a backup requires the backup setting. Set backup, or name a snapshot file on the volume.",
    ),
    conflict(
        ["confirmRollback", "recoverSnapshot"],
        ({ recoverSnapshot, confirmRollback }) =>
            confirmRollback !== undefined &&
            !isInStore(recoverSnapshot) &&
            "It requires a recoverSnapshot that names a backup. Set that, or run pulumi config rm confirmRollback.",
    ),
];
