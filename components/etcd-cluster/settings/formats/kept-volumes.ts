/** The commands that keep or delete the volumes of a destroyed stack, as the preview and the doctor print them. */
import type { V1PersistentVolumeClaim } from "@kubernetes/client-node";

/** A PVC's part of `confirmKeptVolumes`. Must match scripts/lib/kept.sh. */
export const confirmationPart = ({ metadata }: V1PersistentVolumeClaim): string =>
    `${metadata!.name!.split("-").at(-1)}-${metadata!.uid!.slice(0, 8)}`;

export const confirmationCommand = (value: string): string =>
    `pulumi config set --plaintext confirmKeptVolumes ${value} && pulumi up`;

export const keepCommand = (pvcs: V1PersistentVolumeClaim[]): string =>
    confirmationCommand(pvcs.map(confirmationPart).join());

/** The arguments of kubectl. They name each PVC, because the backup volume may have the cluster's labels too. */
export const deletionArguments = (pvcs: V1PersistentVolumeClaim[]): string =>
    `delete pvc ${pvcs.map(({ metadata }) => metadata!.name).join(" ")}`;
