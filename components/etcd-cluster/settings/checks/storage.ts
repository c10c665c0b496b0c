import { defaultQuota, formatMi, MAX_RECOMMENDED_QUOTA, volumeSizeFor } from "../formats/database-quota";
import { confirmationOf, TARGET_KEYS } from "../formats/storage-target";
import type { Options } from "../options";
import { parseQuantity } from "../values/quantity";
import type { PlainArgs } from "../values/setting";
import { conflict, reservedLabels, warning, type FeatureCheck } from "./findings";

export const STORAGE_CHECKS: FeatureCheck[] = [
    // The quota must fit `storageSize` even if existing volumes were expanded by hand, because a new volume gets that size.
    conflict(
        ["quotaBackendBytes", "storageSize"],
        ({ storageSize, quotaBackendBytes }, args) =>
            args.quotaBackendBytes !== undefined &&
            quotaBackendBytes >= parseQuantity(storageSize)! &&
            `It must be less than storageSize (${storageSize}), the size of every new volume. Lower it, or raise storageSize.`,
    ),
    conflict(["pvcLabels"], ({ pvcLabels }) => reservedLabels("pvcLabels", pvcLabels)),
    conflict(
        ["confirmStorageMigration", ...TARGET_KEYS, "replicas", "adopt", "joinExisting"],
        (options) =>
            options.confirmStorageMigration !== undefined && [
                options.confirmStorageMigration !== confirmationOf(options) &&
                    `It does not match the storage settings. Unset it if its migration has finished. To move to these settings, set it to ${confirmationOf(options)}.`,
                options.replicas < 3 &&
                    `With ${options.replicas} replicas, replacing a volume loses the quorum or the data. Set replicas to 3 for the migration, and scale down afterwards.`,
                (options.adopt || options.joinExisting.length > 0) &&
                    "Finish the adoption or the join first, and unset adopt and joinExisting.",
            ],
    ),
    warning(["storageSize", "quotaBackendBytes"], sizeWarnings),
    warning(
        ["confirmStorageMigration"],
        ({ confirmStorageMigration }) =>
            confirmStorageMigration !== undefined &&
            "confirmStorageMigration is set: unset it once pulumi up has succeeded. Until then a test volume exists, and the rollout may change PersistentVolumes.",
    ),
    warning(["affinity", "memberAffinity", "pod"], ({ replaceLostMemberAfter, affinity, memberAffinity, pod }) => {
        const isRequired = [memberAffinity, pod.affinity].some(
            (own) => own?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.length,
        );
        return (
            replaceLostMemberAfter !== "off" &&
            affinity !== "hard" &&
            !isRequired &&
            `replaceLostMemberAfter is set, but affinity is ${affinity}: a replaced member may get its volume on a node that has one already, and the loss of that node would then destroy the quorum. Set affinity to hard.`
        );
    }),
];

/** A full volume is worse than a full database: the member crashes, and deleting keys does not help. */
function sizeWarnings(
    { storageSize, quotaBackendBytes }: Options<"storageSize" | "quotaBackendBytes">,
    args: Pick<PlainArgs, "quotaBackendBytes">,
): string[] {
    const storage = parseQuantity(storageSize)!;
    const warnings = [];
    if (volumeSizeFor(quotaBackendBytes) > storage) {
        const full = "so the volume may fill up before the quota stops writes, and the member would crash";
        const max = defaultQuota(storage);
        warnings.push(
            quotaBackendBytes > max
                ? `quotaBackendBytes is ${args.quotaBackendBytes}: with the WAL and a second copy of the database, it needs a volume of ${formatMi(volumeSizeFor(quotaBackendBytes), Math.ceil)}. storageSize is ${storageSize}, ${full}. Raise storageSize, or lower the quota to ${formatMi(max)}.`
                : `storageSize is ${storageSize}: the WAL and the file system use up to 512Mi in addition to the database, ${full}. Use at least 1Gi, or 5Gi if the data will grow.`,
        );
    }
    if (quotaBackendBytes > MAX_RECOMMENDED_QUOTA) {
        warnings.push(
            `quotaBackendBytes is ${args.quotaBackendBytes}: etcd recommends at most 8Gi. A larger database slows down restarts and joins, and must fit in memory.`,
        );
    }
    return warnings;
}
