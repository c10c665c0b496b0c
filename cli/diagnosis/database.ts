/** The findings about the database: its alarms and its size. */
import { FULL_SHARE, RECOVER_FROM, RESERVE_BYTES } from "../../components/etcd-cluster/for-cli";
import { isHealthy, servingMembers } from "../cluster/evidence";
import { wrongMembers } from "../cluster/hashes";
import { liveBytes } from "../cluster/live-size";
import { isRollbackAlarm } from "../cluster/membership";
import { findRequest } from "../cluster/recovery-request";
import { findObject, hasAlarm, largestDbSize, quotaBytes, type View } from "../cluster/view";
import { newSnapshotName } from "../support/local-file";
import { compareHashes } from "./advice";
import { SAFE, type Advice, type Found } from "./finding";
import { resumingCommand } from "./unfinished";
import { raiseQuota, raiseStorageSize } from "./values";

/** The threshold of the alert EtcdQuotaLow. */
const QUOTA_LOW = 0.75;
const MANUAL = "docs/troubleshooting.md, 'The database is full'";

export function alarms(view: View): Found[] {
    const { membership } = view;
    const full = membership?.alarms.filter(({ type }) => type === "NOSPACE") ?? [];
    return [
        hasAlarm(view, "CORRUPT") && {
            id: "corrupt",
            problem: "Alarm CORRUPT: the members have different data, and refuse writes.",
            ...corruption(view),
        },
        full.some(isRollbackAlarm) && {
            id: "rollback",
            problem: "A rollback has stopped client writes.",
            data: SAFE,
            ...finishRollback(view),
            manual: "docs/disaster-recovery.md, 'Roll back'",
        },
        !full.every(isRollbackAlarm) && {
            id: "database-full",
            problem: "Alarm NOSPACE: the database is full, and all members refuse writes.",
            ...shrinkBelow(view, FULL_SHARE),
        },
    ];
}

function finishRollback(view: View): Pick<Advice, "advice" | "next"> {
    const { cluster, state } = view;
    const request = findRequest(view);
    if (request?.backup) {
        return { advice: "This follows the rollback to its end.", next: resumingCommand(view, request) };
    }
    const requested = findObject(view, "ConfigMap", cluster.names.recoveryRequest)?.metadata?.annotations?.[
        RECOVER_FROM
    ];
    if (requested === undefined || requested === state?.recovered) {
        return {
            advice: "No restore is requested any more, so this resumes the writes.",
            next: cluster.command("etcdctl -- alarm disarm"),
        };
    }
    return {
        advice: "If no pulumi up is running, this finishes the rollback. To abandon it, unset confirmRollback and recoverSnapshot first.",
        next: "pulumi up",
    };
}

function corruption(view: View): Advice {
    const { cluster, members } = view;
    const wrong = wrongMembers(view);
    const unknown = compareHashes((words) => cluster.command(words));
    if (!wrong || (wrong.length === 0 && members.some(({ report, hash }) => report?.hasQuorum && !hash))) {
        return unknown;
    }
    const member = members.find(({ name }) => name === wrong[0]);
    return member
        ? {
              data: `The data of ${member.name} differs from the majority's, and clients may read it.`,
              next: cluster.command(`member replace ${member.ordinal}`),
              manual: unknown.manual,
          }
        : {
              data: "All running members have the same data now.",
              advice: "Continue only if every member that is down has an empty volume.",
              next: cluster.command("etcdctl -- alarm disarm"),
              manual: unknown.manual,
          };
}

export function quotaLow(view: View): Found {
    const used = largestDbSize(view) / (quotaBytes(view) ?? Infinity);
    return (
        used >= QUOTA_LOW &&
        !hasAlarm(view, "NOSPACE") && {
            id: "quota-low",
            problem: `The database has ${Math.round(used * 100)}% of its quota.`,
            ...shrinkBelow(view, QUOTA_LOW),
        }
    );
}

/** The advice that brings the database below `share` of its quota. `reclaim` frees only history and unused pages. */
function shrinkBelow(view: View, share: number): Advice {
    const live = liveBytes(view);
    if (live >= share * (quotaBytes(view) ?? Infinity)) {
        return tooManyKeys(view);
    }
    if (live > 0 && servingMembers(view).some(({ report }) => report!.freeBytes < live + RESERVE_BYTES)) {
        const advice = "A volume cannot hold the second copy of the data that a defragmentation needs.";
        return { data: SAFE, advice, next: raiseStorageSize(view), manual: MANUAL };
    }
    const advice = `A reclaim discards the history, which would show any keys that are rewritten too often.\n${pointToUsage(view)}`;
    return { data: SAFE, advice, next: view.cluster.command("reclaim"), manual: MANUAL };
}

export const pointToUsage = ({ cluster }: View): string =>
    `First see which keys fill the database, and who writes them: ${cluster.command("usage")}`;

export function tooManyKeys(view: View): Advice {
    const { cluster, members } = view;
    const down = members.find((member) => !isHealthy(member));
    const deletion = [`snapshot save ${newSnapshotName(cluster.name)}`, "etcdctl -- del --prefix PREFIX", "reclaim"]
        .map((words) => cluster.command(words))
        .join(" && ");
    if (!down) {
        return {
            data: SAFE,
            advice: `The last reclaim freed too little. This doubles the quota.\n${pointToUsage(view)}\nTo delete keys instead: ${deletion}\nIf keys were deleted since: ${cluster.command("reclaim")}`,
            next: raiseQuota(view),
            manual: MANUAL,
        };
    }
    return {
        data: "The data is safe now. The keys that you delete remain only in the snapshot file.",
        advice: `The last reclaim freed too little, and a larger quota cannot roll out while ${down.name} is down. Delete keys that you do not need.\n${pointToUsage(view)}\nTo keep them all, first bring that member back, or run: ${cluster.command(`member replace ${down.ordinal}`)}`,
        next: deletion,
        manual: MANUAL,
    };
}
