/** Volumes and database size. */
import { compaction } from "../config/spelling/durations";
import { annotations, labels } from "../config/spelling/maps";
import { orOff, size } from "../config/spelling/scalars";
import { schedule } from "../config/spelling/schedule";
import {
    isAnnotations,
    isBoolean,
    isCompaction,
    isLabels,
    isObjectName,
    isQuota,
    isStorageSize,
    isText,
} from "../config/checks";
import { CRON_SCHEDULE, isCronSchedule } from "../config/cron";
import { defaultQuota } from "./database-quota";
import { parseQuantity } from "../config/quantity";
import { ANNOTATIONS, LABELS, NO_RESTART, RESTARTS, type PlainArgs, type Settings } from "../config/setting";

const STORAGE_SIZE = "1Gi";

/** The database quota in bytes. */
export const quotaOf = ({ quotaBackendBytes, storageSize = STORAGE_SIZE }: PlainArgs): number =>
    quotaBackendBytes ? Math.floor(parseQuantity(quotaBackendBytes)!) : defaultQuota(parseQuantity(storageSize)!);

const MIGRATES =
    "[moves the members to new volumes](docs/operations.md#change-the-storage-class), after a confirmation";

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
        check: isStorageSize,
        spelling: size,
        allowed: "a positive Kubernetes quantity such as 1Gi, at least 256Mi",
        default: STORAGE_SIZE,
        description:
            "Size of each member's volume, at least 256Mi. The default suits a trial; 5Gi holds etcd's usual quota of 2Gi",
        change: "[expands the volumes](docs/operations.md#resize-volumes) in place, then restarts one member at a time if the quota or a flag derived from the size changes; shrinking needs `confirmStorageMigration`",
    },
    quotaBackendBytes: {
        kind: "text",
        check: isQuota,
        spelling: size,
        allowed: "a Kubernetes quantity such as 2Gi, at least 16Mi and less than `storageSize`",
        defaultText: "derived from `storageSize`: 256Mi for 1Gi, at most 2Gi",
        option: quotaOf,
        description:
            "Database size at which [etcd rejects writes](docs/troubleshooting.md#the-database-is-full); at least 16Mi and less than `storageSize`",
        change: RESTARTS,
    },
    autoCompaction: {
        kind: "text",
        check: isCompaction,
        spelling: compaction,
        allowed:
            "a whole number of minutes or hours from 5m to 168h such as 1h, a number of revisions such as '1000 revisions', or off",
        default: "1h",
        description:
            "How long etcd keeps [old revisions](docs/troubleshooting.md#the-database-is-full): `5m` to `168h`, a count such as `1000 revisions` (etcd's `revision` compaction mode), or `off`",
        change: RESTARTS,
    },
    defragmentation: {
        kind: "text",
        plain: "decides whether the CronJob is created",
        check: (value) => value === "off" || isCronSchedule(value),
        spelling: orOff(schedule),
        allowed: `${CRON_SCHEDULE}; or off`,
        default: "off",
        description:
            "Cron schedule in UTC, such as `47 * * * *`, for [defragmenting](docs/operations.md#defragmentation) the members that need it, or `off`",
        change: NO_RESTART,
    },
    storageSelector: {
        kind: "object",
        check: isLabels,
        spelling: labels,
        allowed: LABELS,
        defaultText: "none",
        option: ({ storageSelector = {} }) => storageSelector,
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
            "Confirms that the members [give up their volumes](docs/operations.md#change-the-storage-class) for ones with the current storage settings. The preview prints the value. Unset it afterwards",
        change: "replaces one member's volume at a time",
    },
    pvcLabels: {
        kind: "object",
        check: isLabels,
        spelling: labels,
        allowed: LABELS,
        defaultText: "none",
        option: ({ pvcLabels = {} }) => pvcLabels,
        description:
            "Additional labels of the members' PVCs. A PVC that replaces a lost one gets them with the next rollout",
        change: NO_RESTART,
    },
    pvcAnnotations: {
        kind: "object",
        check: isAnnotations,
        spelling: annotations,
        allowed: ANNOTATIONS,
        defaultText: "none",
        option: ({ pvcAnnotations = {} }) => pvcAnnotations,
        description: "Annotations of the members' PVCs, applied like `pvcLabels` after the volumes were provisioned",
        change: NO_RESTART,
    },
    deletePvcsOnDestroy: {
        kind: "boolean",
        check: isBoolean,
        allowed: "true or false",
        default: false,
        description:
            "[Delete the PVCs and their data](docs/operations.md#destroy-and-recreate) when the StatefulSet is deleted",
        change: NO_RESTART,
    },
} satisfies Partial<Settings>;
