/** Lists what is wrong with a cluster. The first finding is the one to act on. */
import type { CoreV1Event, V1Pod } from "@kubernetes/client-node";

import { archiveFinding } from "../archive/state";
import { PREVIOUS_CA } from "../../components/etcd-cluster/names";
import { overdueFinding } from "../backup/overdue";
import { failureOf, NOT_SCHEDULED } from "../backup/results";
import { firstExpiryOf } from "../cluster/certificates";
import type { Cluster } from "../cluster/cluster";
import { byQuorum, isHealthy, isUnseen } from "../cluster/evidence";
import { wrongMembers } from "../cluster/hashes";
import { isRollbackAlarm } from "../cluster/membership";
import { failureOf as failureOfPod, oldestFirst } from "../cluster/pods";
import { hasAlarm, objectOf, quotaOf, replicasOf, rolloutOf, type View } from "../cluster/view";
import { requestOf } from "../recovery/request";
import { ageOf, printable } from "../support/output";
import { compareHashes } from "./advice";
import { SAFE, type Advice, type Finding, type Found } from "./finding";
import { explainMember } from "./members";
import { explainQuorum } from "./quorum";
import { abandoned, commandOf, halfReplaced, pending, unseen } from "./unfinished";

/** The thresholds of the alerts EtcdQuotaLow and EtcdCertificateEnds. */
const QUOTA_LOW = 0.75;
const EXPIRY_DAYS = 30;

/** The Warning events of the cluster's objects, oldest first. */
export async function readWarnings(cluster: Cluster): Promise<CoreV1Event[]> {
    const events = await cluster.list<CoreV1Event>("events", "--field-selector=type=Warning");
    const isOwn = ({ involvedObject: { name = "" } }: CoreV1Event) =>
        `${name.replace(/^datadir-/, "")}-`.startsWith(`${cluster.name}-`);
    return oldestFirst(events.filter(isOwn));
}

export function diagnose(view: View, warnings: CoreV1Event[], now = new Date()): Finding[] {
    const down = view.members.filter(
        (member) => !isHealthy(member) && !isUnseen(member) && !(hasAlarm(view, "CORRUPT") && member.report?.hasQuorum),
    );
    const members = down.map((member) => explainMember(view, member, warnings));
    const causes = members.filter(({ outranksQuorum }) => outranksQuorum).map(({ finding }) => finding);
    const all: Found[] = [
        ...missingObjects(view),
        certificate(view, now, 0),
        ...alarms(view),
        byQuorum(view, { serving: pending(view), down: abandoned(view), unknown: unseen(view) }),
        // A pod that waits to bootstrap is waiting for the other pods' causes.
        ...causes.filter(({ id }) => id !== "bootstrap-waiting"),
        ...causes.filter(({ id }) => id === "bootstrap-waiting"),
        byQuorum(view, { serving: undefined, down: pending(view), unknown: pending(view) }),
        byQuorum(view, { serving: false, down: replicasOf(view) > 0, unknown: false }) && explainQuorum(view),
        ...members.map(({ finding, outranksQuorum }) => !outranksQuorum && finding),
        byQuorum(view, { serving: unseen(view), down: undefined, unknown: undefined }),
        ...view.members.map((member) => halfReplaced(view, member)),
        staleLogins(view),
        ...jobs(view, warnings),
        overdueFinding(view, warnings, now),
        byQuorum(view, { serving: true, down: false, unknown: false }) && archiveFinding(view, now),
        quotaLow(view),
        certificate(view, now, EXPIRY_DAYS),
    ];
    return all.filter((found) => found !== false && found !== undefined);
}

function missingObjects(view: View): Found[] {
    const { cluster, statefulSet, state, objects } = view;
    const recreate = {
        data: SAFE,
        next: "pulumi up --refresh",
        manual: "docs/troubleshooting.md, 'Interrupted or failed pulumi up'",
    };
    const claims = objects.filter(({ kind }) => kind === "PersistentVolumeClaim").length;
    return [
        !statefulSet && {
            id: "statefulset-missing",
            problem: `The StatefulSet ${cluster.name} does not exist, so nothing recreates a lost pod.`,
            ...recreate,
        },
        !state && {
            id: "cluster-state-missing",
            problem: `The ConfigMap ${cluster.names.clusterState} does not exist.`,
            ...recreate,
        },
        statefulSet?.spec?.replicas === 0 && {
            id: "scaled-to-zero",
            problem: "The StatefulSet is scaled to 0.",
            data: SAFE,
            advice: `Scale back to the previous size. There are ${claims} PVCs.`,
            next: cluster.kubectlCommand(`scale statefulset ${cluster.name} --replicas=${claims}`),
            manual: "docs/operations.md, 'Scale'",
        },
    ];
}

/** With `days` 0, reports an expired certificate. Otherwise reports one that is valid for fewer days. */
function certificate(view: View, now: Date, days: number): Found {
    const { certificate: name = "", ends = Infinity } = firstExpiryOf(view, now) ?? {};
    const seconds = (+ends - +now) / 1000;
    return (
        (days === 0 ? seconds <= 0 : seconds > 0 && seconds < days * 86_400) && {
            id: days === 0 ? "certificate-expired" : "certificate-expires",
            problem: `T${name.slice(1)} ${days === 0 ? "has expired, so new connections fail" : `expires in ${ageOf(seconds)}`}.`,
            data: SAFE,
            ...(name === PREVIOUS_CA
                ? {
                      advice: "Give every client that has its own copy the current one.",
                      next: "pulumi stack output caCert",
                  }
                : {
                      advice: "Do not start a recovery. This command renews a generated certificate; renew any other at its source.",
                      next: "pulumi up",
                  }),
            manual: "docs/tls-and-secrets.md, 'Expired certificates'",
        }
    );
}

function alarms(view: View): Found[] {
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
            ...(requestOf(view)?.backup
                ? {
                      advice: "This follows the rollback to its end.",
                      next: commandOf(view, requestOf(view)!),
                  }
                : {
                      advice: "If no pulumi up is running, this finishes the rollback. To abandon it, unset confirmRollback, recoverSnapshot and recoverFrom first.",
                      next: "pulumi up",
                  }),
            manual: "docs/disaster-recovery.md, 'Roll back to an earlier backup'",
        },
        !full.every(isRollbackAlarm) && {
            id: "database-full",
            problem: "Alarm NOSPACE: the database is full, and all members refuse writes.",
            ...reclaim(view),
        },
    ];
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

const reclaim = ({ cluster }: View) => ({
    data: SAFE,
    next: cluster.command("reclaim"),
    manual: "docs/troubleshooting.md, 'The database is full'",
});

/** Only the rollout Job applies `clients`, and a recovery by this command does not run it. */
function staleLogins(view: View): Found {
    const { logins, recovered = "", "logins-recovered": applied = "" } = view.state ?? {};
    return (
        Boolean(logins) &&
        recovered !== applied &&
        rolloutOf(view) !== "running" && {
            id: "logins-outdated",
            problem:
                "The applications' users are those of the recovered data, so removed logins may work and newer ones may not.",
            data: SAFE,
            next: "pulumi up --replace '**:Job::*-rollout'",
            manual: "docs/disaster-recovery.md, 'After a restore'",
        }
    );
}

function quotaLow(view: View): Found {
    const used =
        Math.max(...view.members.map(({ report }) => report?.metrics?.dbSize ?? 0)) / (quotaOf(view) ?? Infinity);
    return (
        used >= QUOTA_LOW &&
        !hasAlarm(view, "NOSPACE") && {
            id: "quota-low",
            problem: `The database has ${Math.round(used * 100)}% of its quota.`,
            ...reclaim(view),
        }
    );
}

function jobs(view: View, warnings: CoreV1Event[]): Found[] {
    const { cluster } = view;
    const { names } = cluster;
    const results = objectOf(view, "ConfigMap", names.backup);
    const backupFailure = results?.data && failureOf(results.data);
    const defragmented = new Date(objectOf(view, "CronJob", names.defragmentation)?.status?.lastSuccessfulTime ?? 0);
    const defragmentation = warnings
        .filter(
            ({ reason, lastTimestamp }) =>
                reason === "DefragmentationFailed" && new Date(lastTimestamp ?? 0) > defragmented,
        )
        .at(-1);
    return [
        rolloutOf(view) === "failed" && {
            id: "rollout-failed",
            problem: `The last rollout failed: ${lastWords(view, names.rollout)}`,
            data: SAFE,
            next: "pulumi up",
            advice: "Fix the cause or revert the change first.",
            manual: "docs/operations.md, 'Rolling changes'",
        },
        backupFailure !== undefined && {
            id: "backup-failed",
            problem: `The last backup failed: ${backupFailure}`,
            data: "The data is safe, but the newest backup is older than planned.",
            advice: "Fix the cause first.",
            next: cluster.command("backup now"),
            manual: "docs/backups.md, 'When a backup fails'",
        },
        results &&
            !objectOf(view, "CronJob", names.backup) &&
            rolloutOf(view) !== "running" && {
                id: "backup-not-scheduled",
                problem: `Backups are ${NOT_SCHEDULED}.`,
                data: "The data is safe, but no backups are taken.",
                next: "pulumi up --refresh",
                manual: "docs/backups.md, 'When the check of the store fails'",
            },
        defragmentation && {
            id: "defragmentation-failed",
            problem: `The last defragmentation failed: ${printable(defragmentation.message ?? "")}`,
            data: SAFE,
            next: cluster.kubectlCommand(`describe statefulset ${cluster.name}`),
            manual: "docs/operations.md, 'Defragmentation'",
        },
    ];
}

/** The termination message of a Job's failed container. */
function lastWords({ objects }: View, job: string): string {
    const pods = objects.filter(
        ({ kind, metadata }) => kind === "Pod" && metadata?.labels?.["job-name"] === job,
    ) as V1Pod[];
    return printable(pods.map((pod) => failureOfPod(pod, "rollout")).find(Boolean) ?? "its pod left no message");
}
