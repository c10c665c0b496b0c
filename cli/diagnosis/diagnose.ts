/** Lists what is wrong with a cluster. The doctor then checks the advice against the plans. */
import type { CoreV1Event } from "@kubernetes/client-node";

import { JOB_FAILURE, ordinalsOf, REFRESHING_UPDATE } from "../../components/etcd-cluster/for-cli";
import { findBackupResults, lastBackupFailure, NOT_SCHEDULED } from "../backups/results";
import type { Cluster } from "../cluster/cluster";
import { byQuorum, isHealthy, isUnseen } from "../cluster/evidence";
import { findPodFailure, oldestFirst } from "../cluster/pods";
import {
    desiredReplicas,
    findObject,
    findPvc,
    hasAlarm,
    jobEndCondition,
    podsOfJob,
    rolloutState,
    type View,
} from "../cluster/view";
import { printable } from "../terminal/output";
import { archiveFinding, overdueFinding } from "./backups";
import { dueCertificate, expiredElsewhere, expiredOnMembers } from "./certificates";
import { alarms, quotaLow } from "./database";
import { SAFE, type Finding, type Found } from "./finding";
import { explainMember } from "./members";
import { obstacleFinding } from "./obstacles";
import { oldMemberDown, withOldVoters } from "./old-members";
import { explainOtherVersion } from "./other-version";
import { quorumOnOneNode } from "./placement";
import { endlessJobs, missingProtection, suspendedSchedules } from "./protection";
import { explainQuorum } from "./quorum";
import { wrongPassword } from "./root-password";
import { scaledToZero } from "./scaled-to-zero";
import { slowFindings } from "./slow";
import { missingTemplates } from "./templates";
import { abandoned, halfReplaced, pending, unsavedSafetyCopy, unseen, volumeAtRisk } from "./unfinished";

export async function readWarnings(cluster: Cluster): Promise<CoreV1Event[]> {
    const events = await cluster.list<CoreV1Event>("events", "--field-selector=type=Warning");
    const isOwn = ({ involvedObject: { name = "" } }: CoreV1Event) =>
        `${name.replace(/^datadir-/, "")}-`.startsWith(`${cluster.name}-`);
    return oldestFirst(events.filter(isOwn));
}

export const diagnose = (view: View, warnings: CoreV1Event[], now = new Date()): Finding[] => [
    ...faults(view, warnings, now),
    ...risks(view, warnings, now),
];

const isFinding = (found: Found): found is Finding => found !== false && found !== undefined;

/** The findings that can block another repair. */
export function faults(view: View, warnings: CoreV1Event[], now: Date): Finding[] {
    if (view.otherVersion) {
        return explainOtherVersion(view, view.otherVersion, warnings);
    }
    const down = view.members.filter(
        (member) =>
            !isHealthy(member) &&
            (!isUnseen(member) || member.hasHungDisk) &&
            !(hasAlarm(view, "CORRUPT") && member.report?.hasQuorum),
    );
    const members = down.map((member) => explainMember(view, member, warnings, now));
    const causes = members.filter(({ outranksQuorum }) => outranksQuorum).map(({ finding }) => finding);
    const login = noLogin(view);
    const all: Found[] = [
        ...missingObjects(view),
        ...view.members.map((member) => volumeAtRisk(view, member)),
        expiredOnMembers(view, now) ?? obstacleFinding(view, "certificate"),
        login?.id === "wrong-root-password" && login,
        ...alarms(view),
        byQuorum(view, { serving: pending(view), down: abandoned(view), unknown: unseen(view) }),
        // A pod that waits to bootstrap is blocked by the other pods, so their causes come first.
        ...causes.filter(({ id }) => id !== "bootstrap-waiting"),
        ...causes.filter(({ id }) => id === "bootstrap-waiting"),
        byQuorum(view, { serving: undefined, down: pending(view), unknown: pending(view) }),
        byQuorum(view, { serving: false, down: desiredReplicas(view) > 0, unknown: false }) &&
            withOldVoters(view, explainQuorum(view)),
        ...members.map(({ finding, outranksQuorum }) => !outranksQuorum && finding),
        byQuorum(view, { serving: unseen(view), down: undefined, unknown: undefined }),
        ...view.members.map((member) => halfReplaced(view, member)),
        oldMemberDown(view),
        login?.id === "member-list-unreadable" && login,
    ];
    return all.filter(isFinding);
}

/** The findings whose repairs need healthy members. */
export function risks(view: View, warnings: CoreV1Event[], now: Date): Finding[] {
    if (view.otherVersion) {
        return [...missingObjects(view), ...jobs(view, warnings)].filter(isFinding);
    }
    const all: Found[] = [
        obstacleFinding(view, "admission"),
        obstacleFinding(view, "missing"),
        obstacleFinding(view, "common-name"),
        expiredElsewhere(view, now),
        unsavedSafetyCopy(view),
        staleLogins(view),
        unappliedChange(view),
        ...slowFindings(view),
        ...endlessJobs(view, now),
        ...jobs(view, warnings),
        missingTemplates(view),
        overdueFinding(view, warnings, now),
        byQuorum(view, { serving: true, down: false, unknown: false }) && archiveFinding(view, now),
        quotaLow(view),
        missingProtection(view),
        ...suspendedSchedules(view),
        dueCertificate(view, now),
        quorumOnOneNode(view),
    ];
    return all.filter(isFinding);
}

function missingObjects(view: View): Found[] {
    const { cluster, statefulSet, state } = view;
    const hasVolume = ordinalsOf().some((ordinal) => findPvc(view, ordinal));
    const recreate = {
        data: hasVolume
            ? SAFE
            : `No member has a PVC, so only a backup or a retained volume can have the data. After the update, run: ${cluster.command("doctor")}`,
        next: REFRESHING_UPDATE,
        manual: "docs/troubleshooting.md, 'Interrupted or failed pulumi up'",
    };
    return [
        !statefulSet && {
            id: "statefulset-missing",
            problem: `The StatefulSet ${cluster.name} does not exist in namespace ${cluster.namespace}, so nothing recreates a lost pod.`,
            ...recreate,
        },
        !state && {
            id: "cluster-state-missing",
            problem: `The ConfigMap ${cluster.names.clusterState} does not exist.`,
            ...recreate,
        },
        scaledToZero(view),
    ];
}

/** Ready pods keep serving after someone has changed root's password. Without a login, alarms stay hidden. */
function noLogin(view: View): Finding | undefined {
    const { problem, cluster } = view;
    if (problem === undefined || !byQuorum(view, { serving: true, down: false, unknown: false })) {
        return undefined;
    }
    return problem.includes("authentication failed")
        ? {
              id: "wrong-root-password",
              problem: "etcd rejects the root password in the Secret.",
              ...wrongPassword(view),
          }
        : {
              id: "member-list-unreadable",
              problem: `The member list and the alarms cannot be read, and the cause is unknown: ${printable(problem)}`,
              data: "A quorum serves.",
              next: cluster.command("etcdctl -- member list"),
              manual: "docs/troubleshooting.md, 'Slow disks and networks'",
          };
}

/** `pulumi up --target` and kubectl change the template without a rollout. Pulumi sees an edit by kubectl only in a refresh. */
function unappliedChange({ pendingChange }: View): Found {
    return (
        pendingChange && {
            id: "change-pending",
            problem: `A change to the StatefulSet has not reached ${pendingChange.members.join(", ")}, and no rollout is running: ${printable(pendingChange.fields.join(", "))}.`,
            data: SAFE,
            advice: "If pulumi up is running, wait for it. Otherwise this starts the rollout. Any pod that is recreated before then gets the change without the rollout's checks.",
            next: REFRESHING_UPDATE,
            manual: "docs/operations.md, 'Rolling changes'",
        }
    );
}

/** Reports users that a recovery has reverted. Only the rollout Job applies `clients`, and this command's recovery does not run it. */
export function staleLogins(view: View): Found {
    const { logins, "logins-revision": revision, recovered = "", "logins-recovered": applied = "" } = view.state ?? {};
    return (
        Boolean(logins || revision) &&
        recovered !== applied &&
        rolloutState(view) !== "running" && {
            id: "logins-outdated",
            problem:
                "The applications' users are those of the recovered data, so removed logins may work and newer ones may not.",
            data: SAFE,
            next: "pulumi up --replace '**:Job::*-rollout'",
            manual: "docs/disaster-recovery.md, 'After a recovery or restore'",
        }
    );
}

function jobs(view: View, warnings: CoreV1Event[]): Found[] {
    const { cluster } = view;
    const { names } = cluster;
    const results = findBackupResults(view);
    const backupFailure = results && lastBackupFailure(results);
    const defragmented = new Date(findObject(view, "CronJob", names.defragmentation)?.status?.lastSuccessfulTime ?? 0);
    const defragmentation = warnings
        .filter(
            ({ reason, lastTimestamp }) =>
                reason === "DefragmentationFailed" && new Date(lastTimestamp ?? 0) > defragmented,
        )
        .at(-1);
    return [
        rolloutState(view) === "failed" && {
            id: "rollout-failed",
            problem: `The last rollout failed: ${findJobFailure(view, names.rollout)}`,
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
            !findObject(view, "CronJob", names.backup) &&
            rolloutState(view) !== "running" && {
                id: "backup-not-scheduled",
                problem: `Backups are ${NOT_SCHEDULED}.`,
                data: "The data is safe, but no backups are taken.",
                next: REFRESHING_UPDATE,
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

function findJobFailure(view: View, name: string): string {
    const job = findObject(view, "Job", name);
    const messages = podsOfJob(view, name).map((pod) => findPodFailure(pod, "rollout"));
    const message =
        job?.metadata?.annotations?.[JOB_FAILURE] ?? messages.find(Boolean) ?? jobEndCondition(job)?.message;
    return printable(message ?? "its pod left no message");
}
