/** Volumes and database size. */
import { compaction } from "../normalize/durations";
import { labels } from "../normalize/maps";
import { orOff, size } from "../normalize/scalars";
import { schedule } from "../normalize/schedule";
import { isCompaction, isLabels, isObjectName, isQuota, isStorageSize } from "../validation/checks";
import { CRON_SCHEDULE, isCronSchedule } from "../validation/cron";
import { defaultQuota } from "../validation/database-quota";
import { parseQuantity } from "../validation/quantity";
import { LABELS, NO_RESTART, REFUSED, RESTARTS, type PlainArgs, type Settings } from "./setting";

const STORAGE_SIZE = "1Gi";

/** The database quota in bytes. */
export const quotaOf = ({ quotaBackendBytes, storageSize = STORAGE_SIZE }: PlainArgs): number =>
    quotaBackendBytes ? Math.floor(parseQuantity(quotaBackendBytes)!) : defaultQuota(parseQuantity(storageSize)!);

const IMMUTABLE_PVC_TEMPLATE =
    "Kubernetes cannot change the PVC template of a StatefulSet. Keep the value, or create a new stack and move the data";

export const STORAGE = {
    storageClass: {
        kind: "text",
        check: isObjectName,
        allowed: "the name of a StorageClass",
        defaultText: "the Kubernetes cluster's default class, or no class with `storageSelector`",
        description: "StorageClass of the volumes",
        change: REFUSED,
        refusal: IMMUTABLE_PVC_TEMPLATE,
    },
    storageSize: {
        kind: "text",
        check: isStorageSize,
        spelling: size,
        allowed: "a positive Kubernetes quantity such as 1Gi, at least 256Mi",
        default: STORAGE_SIZE,
        description:
            "Size of each member's volume, at least 256Mi. The default suits a trial; 5Gi holds etcd's usual quota of 2Gi",
        change: "[expands the volumes](docs/operations.md#resize-volumes) in place, then restarts one member at a time if the quota changes; shrinking is refused",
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
        change: REFUSED,
        refusal: IMMUTABLE_PVC_TEMPLATE,
    },
} satisfies Partial<Settings>;
