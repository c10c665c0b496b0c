/** The plan of `restore`. The Job has checked the source; this checks the cluster. */
import type { PreparedRestore } from "../../../backup-restore/contract";
import { IN_SAME_POD, refuseIfCannotReturn } from "../../cluster/obstacles";
import { describeRequest, findPendingRequest, findRequest, findRestoreJob } from "../../cluster/recovery-request";
import { isSafetyCopyUnsaved } from "../../cluster/safety-copies";
import {
    findObject,
    hasAlarm,
    isFromOtherNamespace,
    jobEndCondition,
    memberAt,
    type Member,
    type View,
} from "../../cluster/view";
import { volumeDeletion } from "../../cluster/wait";
import { isLost } from "../../diagnosis/quorum";
import { refuseWithoutTemplates } from "../../diagnosis/templates";
import { resumingCommand } from "../../diagnosis/unfinished";
import {
    completePlan,
    hasQuorum,
    joinNames,
    newerWritesOn,
    refuseForeignVolumes,
    refuseMissingObjects,
    type RecoveryOptions,
} from "../../recovery/plan";
import { safetyCopyName } from "../../recovery/safety-copy";
import { Refusal } from "../../terminal/errors";
import { quoted } from "../../terminal/output";
import type { Plan, Step } from "../../terminal/plan";
import { describeRestore } from "./description";
import type { Source } from "./source";

/** Runs the checks that do not need the source's data. Returns the member to restore on. */
export function checkRestore(view: View, source: Pick<Source, "given" | "isFile">, options: RecoveryOptions): Member {
    const { cluster } = view;
    const serves = hasQuorum(view);
    refuseMissingObjects(view);
    refuseIfRestoring(view);
    refuseWithoutTemplates(view);
    refuseIfCannotReturn(view, view.members, IN_SAME_POD);
    if (!source.isFile && !findObject(view, "Job", cluster.names.replayTemplate)) {
        throw new Refusal(
            "this cluster has neither backup nor recoverStore set, so it can restore only a snapshot file. See docs/disaster-recovery.md, 'Restore a snapshot file'.",
        );
    }
    if (hasAlarm(view, "CORRUPT")) {
        throw new Refusal(
            "under alarm CORRUPT no safety backup is possible. See docs/troubleshooting.md, 'Alarm CORRUPT'.",
        );
    }
    if (source.given === undefined) {
        refuseUnlessLost(view, serves, options);
    }
    const target = chooseRestoreTarget(view, options);
    refuseForeignVolumes(view, view.state?.formed ? [target] : view.members);
    // Refuses a wrong --replace before the Job starts.
    completePlan(view, options, [], []);
    return target;
}

/** Two restores cannot share the Job's name, and a dry run must not end the one that runs. */
export function refuseIfRestoring(view: View, { dryRun }: RecoveryOptions = {}): void {
    const { cluster } = view;
    const { restore, restoreNow } = cluster.names;
    const pulumis = findObject(view, "Job", restore);
    if (pulumis && !jobEndCondition(pulumis)) {
        throw new Refusal(`pulumi up has started a restore, in Job ${restore}. Wait for it, or delete that Job.`);
    }
    const other = findObject(view, "Job", restoreNow);
    if (dryRun && other && !other.spec?.suspend && !jobEndCondition(other)) {
        throw new Refusal(
            `another restore is using Job ${restoreNow}, and a dry run would end it. Try again once that restore has ended. If its command was killed, the Job ends by itself.`,
        );
    }
    const last = findRequest(view);
    const pending = last && isSafetyCopyUnsaved(view, last) ? last : findPendingRequest(view);
    const job = pending && findRestoreJob(view, pending);
    if (job?.spec?.suspend === false && !jobEndCondition(job)) {
        const cancel = cluster.kubectlCommand(`patch job ${restoreNow} -p ${quoted('{"spec":{"suspend":true}}')}`);
        throw new Refusal(
            `another request is running: ${describeRequest(pending!)}.\nTo follow it: ${resumingCommand(view, pending!)}\nTo stop it: ${cancel}`,
        );
    }
}

const findSurvivor = ({ members }: View): Member | undefined =>
    members.find((member) => member.report && !isLost(member) && !isFromOtherNamespace(member));

const findSilent = ({ members }: View, { replace = [] }: RecoveryOptions): Member[] =>
    members.filter(({ report, claim, ordinal }) => !report && claim && !replace.includes(ordinal));

/** Without a source, the user means the newest data. That is in the store only if no member can have any. */
function refuseUnlessLost(view: View, serves: boolean, options: RecoveryOptions): void {
    const { cluster } = view;
    if (serves) {
        throw new Refusal(
            `the cluster serves, so name the source that is to replace its data: a snapshot file, backup:TIME, or a backup's name.`,
            cluster.command("backup list"),
        );
    }
    const survivor = findSurvivor(view);
    if (survivor) {
        throw new Refusal(
            `${survivor.name} still has data, which may be newer than the store's. Only if that data is unusable, name the source backup:latest.`,
            cluster.command("recover"),
        );
    }
    const silent = findSilent(view, options);
    if (silent.length > 0) {
        const ordinals = [...(options.replace ?? []), ...silent.map(({ ordinal }) => ordinal)].sort().join();
        throw new Refusal(
            `no pod answers for ${joinNames(silent)}, whose disk may hold newer data than the store. If a pod returns with data, use recover instead.\nIf the disks are gone for good, run: ${cluster.command(`restore --replace ${ordinals}`)}`,
        );
    }
}

/** `request` is the one that the Job has prepared the data for. */
export function planRestore(
    view: View,
    source: Source,
    prepared: PreparedRestore,
    request: string,
    options: RecoveryOptions,
): Plan & { target: Member } {
    const { cluster } = view;
    const target = checkRestore(view, source, options);
    const isRollback = prepared.current !== undefined;
    const job = findRestoreJob(view, { request });
    if (!job || jobEndCondition(job)) {
        throw new Refusal("the plan has expired, or another restore has replaced it. Run the command again.");
    }
    if (isRollback !== hasQuorum(view)) {
        throw new Refusal(
            `the cluster has ${isRollback ? "lost" : "gained"} its quorum meanwhile. Run the command again.`,
        );
    }
    const survivor = findSurvivor(view);
    const text = [
        ...describeRestore(view, source, prepared),
        isRollback
            ? describeStop(prepared, safetyCopyName(cluster, request))
            : survivor &&
              `${survivor.name} still has data, which is probably newer. To use that instead: ${cluster.command("recover")}`,
        ...(isRollback ? [] : newerWritesOn(findSilent(view, options).filter((member) => member !== target))),
        !target.report && `No pod answers, so the PVC of ${target.name} is deleted first, with any newer writes on it.`,
    ].filter((line) => typeof line === "string");
    const steps: Step[] = [
        ...(target.report ? [] : [volumeDeletion(target)]),
        {
            action: isRollback ? "roll-back" : "restore",
            member: target.name,
            source: prepared.name,
            clusterId: view.state?.formed,
        },
    ];
    const replace = options.replace?.filter((ordinal) => ordinal !== target.ordinal);
    return { ...completePlan(view, { replace }, text, steps), target };
}

function describeStop({ safety }: PreparedRestore, file: string): string {
    const kept = {
        store: "Its current data then becomes a safety backup.",
        file: `Its current data is then saved to ${file}, unencrypted.`,
        none: "That happens only if it still has no key.",
    };
    return `The cluster is serving. Client writes are stopped, and all members restart. ${kept[safety]}`;
}

/** A running member, by preference one with an empty volume. A pod that cannot run must get a new volume first. */
function chooseRestoreTarget(view: View, { member, replace = [] }: RecoveryOptions): Member {
    const running = view.members.filter(({ report }) => report);
    const chosen =
        member === undefined ? (running.find(({ report }) => !report!.hasData) ?? running[0]) : memberAt(view, member);
    if (chosen?.report) {
        return chosen;
    }
    const ordinal = member ?? replace[0];
    if (running.length > 0 || ordinal === undefined || !replace.includes(ordinal)) {
        throw new Refusal(
            "a restore needs a pod that answers. If the volumes or their nodes are lost for good, name them with --replace, such as --replace 0,1,2.",
        );
    }
    return memberAt(view, ordinal);
}
