/** Whether a restore fits on a member's volume. The member can check a file only after its upload. */
import { UPLOADED, parseQuantity, STORAGE_SIZE, RESERVE_BYTES } from "../../../components/etcd-cluster/for-cli";
import type { Member, View } from "../../cluster/view";
import { Refusal } from "../../terminal/errors";
import { formatSize } from "../../terminal/output";

/** Refuses unless the restore fits. A snapshot file needs twice its size, because it is unpacked on the volume; a backup arrives unpacked. */
export function refuseUnlessFitting(view: View, { name, report, claim }: Member, size: number, isFile: boolean): void {
    const desired = parseQuantity(view.statefulSet?.metadata?.annotations?.[STORAGE_SIZE] ?? "0") ?? 0;
    const willExpand = !isFile && desired > (parseQuantity(claim?.status?.capacity?.storage ?? "0") ?? 0);
    if (!report || willExpand) {
        return;
    }
    const { freeBytes, backupSpaceBytes, spareBytes = 0, uploadBytes = 0 } = report;
    const missing = isFile ? 2 * size + RESERVE_BYTES - freeBytes - spareBytes - uploadBytes : size - backupSpaceBytes;
    if (missing > 0 && !isFile && missing <= uploadBytes) {
        const deletion = view.cluster.callCommand(name, ["upload", "delete", UPLOADED]);
        throw new Refusal(
            `the snapshot file that was uploaded to ${name} takes the space for this restore. If you no longer need it: ${deletion}`,
        );
    }
    if (missing > 0) {
        throw new Refusal(
            `the volume of ${name} lacks ${formatSize(missing)} for this restore. Raise storageSize, or choose a member with more space by --member. See docs/disaster-recovery.md, 'The backup does not fit'.`,
        );
    }
}
