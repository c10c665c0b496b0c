/** The values in the doctor's commands, so that they can be pasted. A word in capitals remains if the cluster does not show the value. */
import { formatStamp } from "../../backup-restore/contract";
import {
    canonicalSize,
    formatMi,
    memoryFor,
    parseQuantity,
    STORAGE_SIZE,
    volumeSizeFor,
} from "../../components/etcd-cluster/for-cli";
import { clusterTime, etcdTemplate, quotaBytes, type View } from "../cluster/view";
import { findSurvivors } from "./quorum";

const MEBI = 2 ** 20;

const asSize = (bytes: number): string => (bytes > 0 ? canonicalSize(formatMi(bytes, Math.ceil)) : "SIZE");

/** The largest requested volume size, or 0. The PVC template keeps its first size, and a PVC may have been expanded by hand. */
function volumeBytes({ statefulSet, members }: View): number {
    const claims = [statefulSet?.spec?.volumeClaimTemplates?.[0], ...members.map(({ claim }) => claim)];
    const sizes = claims.map((claim) => claim?.spec?.resources?.requests?.storage);
    const all = [statefulSet?.metadata?.annotations?.[STORAGE_SIZE], ...sizes];
    return Math.max(...all.map((size) => parseQuantity(size ?? "") ?? 0));
}

export function raiseStorageSize(view: View): string {
    const current = volumeBytes(view);
    const size = asSize(current && Math.max(2 * current, volumeSizeFor(quotaBytes(view) ?? 0)));
    return `pulumi config set storageSize ${size} && pulumi up`;
}

export function raiseMemoryLimit(view: View): string {
    const current = parseQuantity(etcdTemplate(view)?.resources?.limits?.memory ?? "") ?? 0;
    const size = asSize(current && Math.max(2 * current, memoryFor(quotaBytes(view) ?? 0)));
    return `pulumi config set --path resources.limits.memory ${size} && pulumi up`;
}

/** The command that doubles the quota. It also raises `storageSize` if the volumes are too small for the new quota. */
export function raiseQuota(view: View): string {
    const quota = Math.ceil((2 * (quotaBytes(view) ?? 0)) / MEBI) * MEBI;
    const needed = volumeSizeFor(quota);
    const resize = needed > volumeBytes(view) ? `pulumi config set storageSize ${asSize(needed)} && ` : "";
    return `${resize}pulumi config set quotaBackendBytes ${asSize(quota)} && pulumi up`;
}

/** The command that returns to the version of the members that were not updated yet. */
export function revertVersion(view: View): string {
    const image = etcdTemplate(view)?.image ?? "";
    const versions = view.members.map(({ report }) => report?.metrics?.version ?? "");
    const previous = versions.find((version) => /^\d+\.\d+\.\d+$/.test(version) && !image.includes(version));
    return `pulumi config set version ${previous ?? "VERSION"} && pulumi up`;
}

/** `acceptVolumes` needs a value that was not used before, so the command uses the time. */
export const acceptVolumes = (view: View): string =>
    `pulumi config set acceptVolumes ${formatStamp(1000 * (clusterTime(view) ?? Date.now() / 1000))} && pulumi up`;

export const recoverFromNewest = (view: View): string =>
    `pulumi config set recoverFrom ${findSurvivors(view)[0]?.ordinal ?? "ORDINAL"} && pulumi up`;
