/** The plan of `restore`. */
import { BARE_DATABASE } from "../../backups/snapshot-forms";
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
import {
    completePlan,
    hasQuorum,
    newerWritesOn,
    refuseForeignVolumes,
    refuseMissingObjects,
    type RecoveryOptions,
} from "../../recovery/plan";
import { Refusal } from "../../terminal/errors";
import type { Plan, Step } from "../../terminal/plan";
import { refuseUnlessFitting } from "./space";

/** A backup, a point of the continuous backups, or the hash of a local file. */
export interface Source {
    name: string;
    text: string;
    isFile: boolean;
    isBareDatabase?: boolean;
    /** In bytes. A point's size is known only after its replay. */
    size?: number;
}

/** Runs the checks that do not need the store. Returns whether the restore is a rollback. */
export function checkRestore(view: View, isFile: boolean): boolean {
    const { names } = view.cluster;
    const isRollback = hasQuorum(view);
    refuseMissingObjects(view);
    const pulumis = findObject(view, "Job", names.restore);
    if (pulumis && !jobEndCondition(pulumis)) {
        throw new Refusal(`pulumi up has started a restore, in Job ${names.restore}. Wait for it, or delete that Job.`);
    }
    if (isFile && isRollback) {
        throw new Refusal(
            "the cluster has a quorum, and only a backup can replace a serving cluster's data. Restore the file into a new stack.",
        );
    }
    if (!isFile) {
        refuseWithoutTemplates(view);
    }
    if (!isFile && !findObject(view, "Job", names.restoreTemplate)) {
        throw new Refusal("backups are not enabled for this cluster. See docs/backups.md, 'Enable backups'.");
    }
    if (hasAlarm(view, "CORRUPT")) {
        throw new Refusal(
            "under alarm CORRUPT no safety backup is possible. See docs/troubleshooting.md, 'Alarm CORRUPT'.",
        );
    }
    return isRollback;
}

export function planRestore(
    view: View,
    source: Source,
    options: RecoveryOptions,
): Plan & { target: Member; isRollback: boolean } {
    const isRollback = checkRestore(view, source.isFile);
    const target = chooseRestoreTarget(view, options);
    refuseForeignVolumes(view, view.state?.formed ? [target] : view.members);
    if (source.size !== undefined) {
        refuseUnlessFitting(view, target, source.size, source.isFile);
    }
    const survivor = view.members.find((member) => member.report && !isLost(member) && !isFromOtherNamespace(member));
    const silent = view.members.filter(
        (member) => !member.report && member !== target && !options.replace?.includes(member.ordinal),
    );
    const text = [
        `This replaces all data with ${source.text}. All later writes are lost.`,
        source.isBareDatabase && BARE_DATABASE,
        isRollback
            ? "The cluster is serving. Client writes are stopped and a safety backup is taken, and then all members restart."
            : survivor &&
              `${survivor.name} still has data, which is probably newer. To use that instead: ${view.cluster.command("recover")}`,
        ...(isRollback ? [] : newerWritesOn(silent)),
        !target.report && `No pod answers, so the PVC of ${target.name} is deleted first, with any newer writes on it.`,
    ].filter((line) => typeof line === "string");
    const steps: Step[] = [
        ...(target.report ? [] : [volumeDeletion(target)]),
        {
            action: isRollback ? "roll-back" : "restore",
            member: target.name,
            source: source.name,
            clusterId: view.state?.formed,
        },
    ];
    const replace = options.replace?.filter((ordinal) => ordinal !== target.ordinal);
    return { ...completePlan(view, { replace }, text, steps), target, isRollback };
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
