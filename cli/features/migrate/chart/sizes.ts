/** The quota decides how large the new members' volumes and memory limit are. Many charts set one that their volumes cannot hold. */
import {
    canonicalSize,
    formatMi,
    largestQuota,
    parseQuantity,
    size,
    volumeSizeFor,
    type EtcdOptions,
} from "../../../../components/etcd-cluster/for-cli";
import { formatSize } from "../../../terminal/output";
import type { Method } from "./method";
import type { OwnSettings } from "./own-settings";
import { etcdContainer, type Source } from "./source";

/** A smaller quota is rarely useful, and saves no memory. */
const SMALLEST_SUGGESTION = 256 * 2 ** 20;

const rounded = (bytes: number, round = Math.ceil): string => canonicalSize(formatMi(bytes, round));
const parseSize = (text?: string): number | undefined => (text ? parseQuantity(String(size(text))) : undefined);
const volumeOf = ({ claim }: Source): number | undefined => parseSize(claim?.spec?.resources?.requests?.storage);

/** Derives the volume size and the quota. If the user has set one of them, the other follows it. */
export function deriveSizes(source: Source, own: OwnSettings): { storageSize: string; quotaBackendBytes: string } {
    const ownVolume = parseSize(own.storageSize);
    const fitting = ownVolume === undefined ? Infinity : largestQuota(ownVolume);
    const quotaBackendBytes = fitting < source.quota ? rounded(fitting, Math.floor) : rounded(source.quota);
    const quota = parseSize(own.quotaBackendBytes) ?? parseSize(quotaBackendBytes)!;
    return { storageSize: rounded(Math.max(volumeOf(source) ?? 0, volumeSizeFor(quota))), quotaBackendBytes };
}

/** During a join, a new member that reaches its quota stops the writes of the old ones too, so the data must have space to grow. */
const smallestQuota = ({ quota, dbSize }: Source, method: Method): number =>
    Math.min(quota, method === "join" ? 2 * dbSize : dbSize + 1);

export function quotaProblems(source: Source, method: Method, own: OwnSettings, stackFlag: string): string[] {
    const key = own.quotaBackendBytes === undefined ? "storageSize" : "quotaBackendBytes";
    const quota = parseSize(own.quotaBackendBytes ?? deriveSizes(source, own).quotaBackendBytes) ?? Infinity;
    const needed = smallestQuota(source, method);
    const enough = rounded(key === "storageSize" ? volumeSizeFor(parseSize(rounded(needed))!) : needed);
    return quota < needed
        ? [
              `${key} is ${own[key]}, but a ${method} of ${formatSize(source.dbSize)} needs a quota of ${rounded(needed)}. Run: pulumi config set ${key} ${enough}${stackFlag}`,
          ]
        : [];
}

/** Compares each new member's volume and memory with the chart's, and explains how to use less. */
export function describeSizes(source: Source, options: EtcdOptions, own: OwnSettings, stackFlag: string): string[] {
    const { storageSize, quotaBackendBytes: quota, resources } = options;
    const chartMemory = etcdContainer(source.statefulSet)!.resources?.limits?.memory;
    const chartVolume = volumeOf(source);
    const fitting = chartVolume === undefined ? 0 : largestQuota(chartVolume);
    const smaller = Math.max(fitting < quota ? fitting : 0, 4 * source.dbSize, SMALLEST_SUGGESTION);
    return [
        `For a quota of ${rounded(quota)}, each new member gets a volume of ${storageSize} and a memory limit of ${resources.limits.memory}. It requests ${resources.requests.memory}.`,
        `  The chart has ${chartVolume ? `volumes of ${rounded(chartVolume)}` : "no volumes"} and ${chartMemory ? `a memory limit of ${chartMemory}` : "no memory limit"}.`,
        ...(smaller < quota && own.quotaBackendBytes === undefined
            ? [
                  `  To use less, first lower the quota: pulumi config set quotaBackendBytes ${rounded(smaller, Math.floor)}${stackFlag}`,
              ]
            : []),
    ];
}
