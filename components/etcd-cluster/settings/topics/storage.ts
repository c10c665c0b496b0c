/** Volumes and database size. */
import type * as pulumi from "@pulumi/pulumi";

import type { EtcdClusterArgs } from "../types";
import { atLeast, isObjectName, isText, type Check } from "../values/checks";
import { parseQuantity } from "../values/quantity";
import { ANNOTATIONS, BOOLEAN, LABELS, NO_RESTART, RESTARTS, type Settings } from "../values/setting";
import { duration } from "../values/durations";
import { orOff, rewritten, size } from "../values/scalar-spelling";
import { derive } from "../../util/unresolved";
import { defaultQuota, MIN_QUOTA } from "../formats/database-quota";

/** etcd keeps two 64 MB WAL files, plus the database and a snapshot. The minimum also catches a forgotten unit. */
const MIN_STORAGE = 256 * 2 ** 20;

/**
 * In minutes. The minimum lets a disconnected watcher resume. The maximum exists because a leader compacts only after a full
 * period.
 */
const MIN_RETENTION = 5;

const MAX_RETENTION = 168 * 60;

/** The count in "1000 revisions". Undefined for any other value. */
export const revisionsIn = (value: unknown): string | undefined =>
    typeof value === "string" ? /^([1-9]\d{0,8}) ?revisions?$/.exec(value)?.[1] : undefined;

/** A retention period that Go can parse, a number of revisions, or "off". */
const isCompaction: Check = (value) => {
    const [, count, unit] = (typeof value === "string" && /^([1-9]\d*)([mh])$/.exec(value)) || [];
    const minutes = Number(count) * (unit === "h" ? 60 : 1);
    return (
        value === "off" || revisionsIn(value) !== undefined || (minutes >= MIN_RETENTION && minutes <= MAX_RETENTION)
    );
};

const STORAGE_SIZE = "1Gi";

/** The database quota in bytes. */
export const quotaOf = ({
    quotaBackendBytes,
    storageSize = STORAGE_SIZE,
}: EtcdClusterArgs): number | pulumi.Output<number> =>
    quotaBackendBytes !== undefined
        ? derive(quotaBackendBytes, (quota) => Math.floor(parseQuantity(quota)!))
        : derive(storageSize, (volume) => defaultQuota(parseQuantity(volume)!));

const MIGRATES =
    "[moves the members to new volumes](docs/operations.md#change-the-storage-class), after a confirmation";

/** A duration, a number of revisions, or off. */
const compaction = orOff(rewritten((given) => duration(given) ?? given.toLowerCase().replace(/ +/g, " ")));

export const STORAGE = {
    storageClass: {
        kind: "text",
        check: isObjectName,
        allowed: "the name of a StorageClass",
        defaultText: "the Kubernetes cluster's default class, or no class with `storageSelector`",
        description: "StorageClass of the volumes",
        change: MIGRATES,
    },
    storageSize: {
        kind: "text",
        check: atLeast(MIN_STORAGE),
        spelling: size,
        allowed: "a positive Kubernetes quantity such as 1Gi, at least 256Mi",
        default: STORAGE_SIZE,
        description: "Size of each member's volume, at least 256Mi. 5Gi holds etcd's usual quota of 2Gi",
        change: "[expands the volumes](docs/operations.md#resize-volumes) in place, then restarts one member at a time if the quota or a flag derived from the size changes; shrinking needs `confirmStorageMigration`",
    },
    quotaBackendBytes: {
        kind: "text",
        check: atLeast(MIN_QUOTA),
        spelling: size,
        allowed: "a Kubernetes quantity such as 2Gi, at least 16Mi and less than `storageSize`",
        defaultText: "derived from `storageSize`: 256Mi for 1Gi, at most 2Gi",
        option: quotaOf,
        description: "Database size at which etcd rejects writes; at least 16Mi and less than `storageSize`",
        change: RESTARTS,
    },
    autoCompaction: {
        kind: "text",
        check: isCompaction,
        spelling: compaction,
        allowed:
            "a whole number of minutes or hours from 5m to 168h such as 1h, a number of revisions such as '1000 revisions', or off",
        default: "1h",
        description: "How long etcd keeps old revisions: `5m` to `168h`, a count such as `1000 revisions`, or `off`",
        change: RESTARTS,
    },
    storageSelector: {
        ...LABELS,
        description: "Labels of existing PersistentVolumes that the PVCs must bind to",
        example: { 'storageSelector["k8s.cloud/storage-type"]': "ceph-rbd" },
        change: MIGRATES,
    },
    confirmStorageMigration: {
        kind: "text",
        plain: "decides whether the migration's Jobs are created",
        check: isText(/^[\w.@+-]+$/, 300),
        allowed: "SIZE@CLASS, as the preview prints it when the storage settings change",
        defaultText: "none",
        description:
            "Confirms that the members give up their volumes for ones with the current storage settings. The preview prints the value. Unset it afterwards",
        change: "replaces one member's volume at a time",
    },
    pvcLabels: {
        ...LABELS,
        description: "Labels of the members' PVCs. A recreated PVC gets them with the next rollout",
        change: NO_RESTART,
    },
    pvcAnnotations: {
        ...ANNOTATIONS,
        description: "Annotations of the members' PVCs, applied like `pvcLabels` after the volumes were provisioned",
        change: NO_RESTART,
    },
    deletePvcsOnDestroy: {
        ...BOOLEAN,
        default: false,
        description:
            "[Delete the PVCs and their data](docs/operations.md#destroy-and-recreate) when the StatefulSet is deleted",
        change: NO_RESTART,
    },
} satisfies Partial<Settings>;
