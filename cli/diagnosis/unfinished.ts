/** Findings about the command itself: what it cannot see, and what an earlier run has left unfinished. */
import { MAX_REPLICAS } from "../../components/etcd-cluster/for-cli";
import { byQuorum, cannotSee, isHealthy, isUnseen } from "../cluster/evidence";
import {
    describeRequest,
    findPendingRequest,
    findRequest,
    isCompleted,
    isRefused,
    type Request,
} from "../cluster/recovery-request";
import { hasSafetyCopy, saveSafetyCopyCommand } from "../cluster/safety-copies";
import { findObject, jobEndCondition, type Member, type View } from "../cluster/view";
import { newSnapshotName } from "../support/local-file";
import { quoted } from "../terminal/output";
import type { Advice, Found } from "./finding";

export const unseen = (view: View): Found =>
    view.members.some((member) => isUnseen(member) && !member.hasHungDisk) && {
        id: "cannot-see",
        problem: cannotSee(view),
        data: "Nothing shows that data is in danger.",
        advice: "Do not recover or restore. Repair kubectl exec first, or wait a minute if a node has just failed.",
        next: view.cluster.kubectlCommand(`exec ${view.members.find(isUnseen)!.name} -c etcd -- /toolbox/true`),
        manual: "docs/troubleshooting.md, 'Cannot see the members'",
    };

/** The command that created the request, and that continues it. */
export function resumingCommand({ cluster }: View, request: Request): string {
    const { backup, file } = request;
    return cluster.command(backup === undefined ? "recover" : restoreWords(request, file ?? `backup:${backup}`));
}

/** The words that restore `source`, and treat the users as that request did. */
export const restoreWords = ({ users }: Request, source: string): string =>
    `restore ${quoted(source)}${users === "source" ? " --users" : ""}`;

export function pending(view: View): Found {
    const request = findPendingRequest(view);
    return (
        request && {
            id: "request-pending",
            problem: `A request is pending: ${describeRequest(request)}.`,
            data: "It replaces all data, and later writes are lost.",
            advice: "This follows it to its end.",
            next: resumingCommand(view, request),
            manual: "docs/commands.md, 'Safety'",
        }
    );
}

/** Reports a restore request that the members wait for, but that no Job will run. */
export function abandoned(view: View): Found {
    const request = findRequest(view);
    return (
        request?.backup !== undefined &&
        !isCompleted(view, request) &&
        !isRefused(view, request) &&
        !findPendingRequest(view) && {
            id: "request-abandoned",
            problem: `A request was interrupted before it began: ${describeRequest(request)}.`,
            data: "It has changed nothing, and does not continue by itself.",
            next: resumingCommand(view, request),
            manual: "docs/commands.md, 'Safety'",
        }
    );
}

/** A restore Job that still runs is about to back the copy up. */
export function unsavedSafetyCopy(view: View): Found {
    const { restore, restoreNow } = view.cluster.names;
    const jobs = [restore, restoreNow].flatMap((name) => findObject(view, "Job", name) ?? []);
    const member = view.members.find(hasSafetyCopy);
    return (
        member &&
        jobs.every((job) => job.spec?.suspend === true || jobEndCondition(job)) && {
            id: "safety-copy-unsaved",
            problem: `The data from before a rollback is still on the volume of ${member.name}.`,
            data: "It may be the only copy of that data, and it takes space that the member needs for a defragmentation.",
            advice: "This moves it to a local file, unencrypted. To back it up instead, repeat the command that rolled back.",
            next: saveSafetyCopyCommand(view.cluster),
            manual: "docs/disaster-recovery.md, 'Roll back'",
        }
    );
}

const DELETED_PVC = "docs/troubleshooting.md, 'A PVC is being deleted'";

/** A PersistentVolume whose claimRef has no UID is never released, and binds to the next PVC of that name. */
const KEEP_VOLUME = JSON.stringify({ spec: { persistentVolumeReclaimPolicy: "Retain", claimRef: { uid: null } } });

/** Without a quorum, no member can copy the data from a volume that goes with its pod. Most repairs would restart that pod. */
export function volumeAtRisk(view: View, { name, pod, claim, report }: Member): Found {
    const volume = claim?.metadata?.deletionTimestamp && claim.spec?.volumeName;
    const isHeld = pod !== undefined && !pod.metadata?.deletionTimestamp && report?.hasData !== false;
    if (!volume || !isHeld || byQuorum(view, { serving: true, down: false, unknown: true })) {
        return undefined;
    }
    const keep = view.cluster.kubectlCommand(`patch persistentvolume ${volume} --type=merge -p ${quoted(KEEP_VOLUME)}`);
    return {
        id: "volume-at-risk",
        problem: `The PVC of ${name} is being deleted, and goes when that pod stops.`,
        data: "There is no quorum, so this volume may have the only copy of the data.",
        advice: "This keeps the volume for the next pod. It needs the permission to patch PersistentVolumes. To give up the volume instead, only delete the pod.",
        next: `${keep} && ${view.cluster.kubectlCommand(`delete pod ${name}`)}`,
        manual: DELETED_PVC,
    };
}

export const halfReplaced = (view: View, member: Member): Found =>
    isHealthy(member) &&
    member.claim?.metadata?.deletionTimestamp && {
        id: "volume-deleted",
        problem: `The PVC of ${member.name} is being deleted, and goes when that pod stops.`,
        data: "The data is safe while the other members have a quorum.",
        next: view.cluster.command(`member replace ${member.ordinal}`),
        manual: DELETED_PVC,
        ...withoutSpareQuorum(view),
    };

/** Extra advice if too many PVCs are being deleted. No member can be replaced until those that keep their volumes are a majority. */
function withoutSpareQuorum({ members, cluster }: View): Partial<Advice> {
    const needed = 2 * members.filter(({ claim }) => claim?.metadata?.deletionTimestamp).length + 1;
    if (needed <= members.length) {
        return {};
    }
    const data = "Too few volumes would be left for a quorum. Do not stop any pod.";
    const save = cluster.command(`snapshot save ${newSnapshotName(cluster.name)}`);
    return needed > MAX_REPLICAS
        ? {
              data,
              advice: "Stop the applications, and save the data. Then delete the pods, and restore that file.",
              next: save,
          }
        : {
              data,
              advice: "This saves the data, and adds members. The others can then be replaced, and you can scale down again.",
              next: `${save} && pulumi config set replicas ${needed} && pulumi up`,
          };
}
