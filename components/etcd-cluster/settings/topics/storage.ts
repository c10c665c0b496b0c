/** Volumes, the size of the database, and the CronJobs that maintain both. */
import type * as pulumi from "@pulumi/pulumi";

import { derive } from "../../util/unresolved";
import { defaultQuota, MIN_QUOTA } from "../formats/database-quota";
import type { EtcdClusterArgs } from "../types";
import { atLeast, isObjectName, isText, type Check } from "../values/checks";
import { CRON_SCHEDULE, isCronSchedule, schedule } from "../values/cron";
import { duration, period } from "../values/durations";
import { parseQuantity } from "../values/quantity";
import { orOff, rewritten, size } from "../values/scalar-spelling";
import { ANNOTATIONS, BOOLEAN, LABELS, NO_RESTART, RESTARTS, type Settings } from "../values/setting";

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

const compaction = orOff(rewritten((given) => duration(given) ?? given.toLowerCase().replace(/ +/g, " ")));

const REPLACEMENT_DELAY = period("1m", "7d", "15m");

export const STORAGE = {
    storageClass: {
        kind: "text",
        check: isObjectName,
        allowed: "the name of a StorageClass",
        defaultText: "the Kubernetes cluster's default class, or no class with `storageSelector`",
        description: "StorageClass of the volumes",
        examples: ["fast", "local"],
        change: MIGRATES,
    },
    storageSize: {
        kind: "text",
        check: atLeast(MIN_STORAGE),
        spelling: size,
        allowed: "a positive Kubernetes quantity such as 1Gi, at least 256Mi",
        default: STORAGE_SIZE,
        description: "Size of each member's volume, at least 256Mi. 5Gi holds etcd's usual quota of 2Gi",
        details: "It determines the default `quotaBackendBytes`: 256Mi for 1Gi, and 2Gi from 4608Mi up",
        examples: ["2Gi", "3Gi"],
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
        details:
            "A full volume crashes the member, so the volume needs 512Mi for the WAL plus twice the quota: defragmentation and snapshots from the leader write a second copy of the database. The default is the largest such quota, but at least a quarter of the volume. The preview warns if the volume is too small, or if the quota exceeds etcd's recommended maximum of 8Gi. A quota below the database size stops writes at once. After raising it, clear the NOSPACE alarm with `etcdctl alarm disarm`",
        examples: ["64Mi", "128Mi"],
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
        details:
            "With a duration, the leader compacts once per period and at least hourly, starting after it has run for one full period. With a count, it compacts every five minutes. With `off`, the database grows with every write. Watches and reads of a compacted revision fail, and the client must read the current state",
        examples: ["off", "1000 revisions"],
        change: RESTARTS,
    },
    storageSelector: {
        ...LABELS,
        description: "Labels of existing PersistentVolumes that the PVCs must bind to",
        examples: [{ "k8s.cloud/storage-type": "ceph-rbd" }, { disk: "ssd" }],
        change: MIGRATES,
    },
    confirmStorageMigration: {
        kind: "text",
        plain: "decides whether the migration's Jobs are created",
        check: isText(/^[\w.@+-]+$/, 300),
        allowed: "SIZE@CLASS, as the preview prints it when the storage settings change",
        description:
            "Confirms that the members give up their volumes for ones with the current storage settings. The preview prints the value. Unset it afterwards",
        details: "The StatefulSet is recreated without stopping its pods",
        examples: ["1Gi"],
        change: "replaces one member's volume at a time",
    },
    pvcLabels: {
        ...LABELS,
        description: "Labels of the members' PVCs. A recreated PVC gets them with the next rollout",
        details: "`app` and `k8s-app` are reserved",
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
        details: "That includes `pulumi destroy` and `kubectl delete`",
        change: NO_RESTART,
    },
    defragmentation: {
        kind: "text",
        plain: "decides whether the CronJob is created",
        check: (value) => value === "off" || isCronSchedule(value),
        spelling: orOff(schedule),
        allowed: `${CRON_SCHEDULE}; or off`,
        default: "off",
        description: "Cron schedule in UTC, such as `47 * * * *`, for defragmenting the members that need it, or `off`",
        details:
            "A CronJob defragments only databases that are large and mostly unused, or near their quota. It handles one member at a time and the leader last, after moving leadership, and does nothing while the cluster is unhealthy. It also clears a NOSPACE alarm that old revisions caused",
        examples: ["@hourly", "@daily"],
        change: NO_RESTART,
    },
    replaceLostMemberAfter: {
        kind: "text",
        plain: "decides whether the CronJob is created",
        check: (value) => value === "off" || REPLACEMENT_DELAY.check(value),
        spelling: orOff(REPLACEMENT_DELAY.spelling),
        allowed: `${REPLACEMENT_DELAY.allowed}; or off`,
        default: "off",
        description:
            "How long a member's node must be gone before that member gets a new volume, such as `15m`, or `off`",
        details:
            "A CronJob deletes that member's PVC and pod, but only while all other members serve. Use it with local volumes. See docs/operations.md, 'Replace lost members automatically'",
        examples: ["15m", "1h"],
        change: NO_RESTART,
    },
} satisfies Partial<Settings>;
