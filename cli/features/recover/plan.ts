/** The plan of `recover`. */
import { refusal } from "../../cluster/refusals";
import { isFromOtherNamespace, memberAt, type Member, type View } from "../../cluster/view";
import { expiredOnMembers } from "../../diagnosis/certificates";
import { diagnose } from "../../diagnosis/diagnose";
import { findSurvivors, isLost } from "../../diagnosis/quorum";
import {
    completePlan,
    hasQuorum,
    joinNames,
    newerWritesOn,
    refuseForeignVolumes,
    refuseMissingObjects,
    type RecoveryOptions,
} from "../../recovery/plan";
import { Refusal, UsageError } from "../../terminal/errors";
import type { Plan } from "../../terminal/plan";

/** These findings look like a lost quorum, but their remedies lose nothing. */
const HARMLESS = ["certificate-refused", "certificate-unusable", "scaled-down-too-far", "scaled-to-zero"];
/** With these findings, a member's data is intact, but its etcd cannot report how new the data is. */
const REPAIRABLE = ["out-of-memory", "volume-full", "bad-flag", "wrong-version"];

export function planRecovery(view: View, options: RecoveryOptions): Plan & { target: Member } {
    if (hasQuorum(view)) {
        throw refusal(view, "the cluster has a quorum, so a recovery could only lose writes.");
    }
    const findings = diagnose(view, []);
    const harmless = expiredOnMembers(view, new Date()) ?? findings.find(({ id }) => HARMLESS.includes(id));
    if (harmless) {
        throw new Refusal(`no recovery is needed. ${harmless.problem}`, harmless.next);
    }
    // Volumes that wait for their confirmation may be a quorum.
    refuseForeignVolumes(view, view.state?.formed ? [] : view.members);
    const repair = findings.find(({ id }) => REPAIRABLE.includes(id));
    if (repair && options.member === undefined) {
        throw new Refusal(
            `a member that may have the newest writes can be repaired. ${repair.problem} Next: ${repair.next}\nTo give up its writes instead, name the member to recover from with --member.`,
        );
    }
    refuseMissingObjects(view);
    refuseCopiedVolumes(view, options);
    const target = chooseRecoverySource(view, options);
    refuseForeignVolumes(view, [target]);
    const memberRaftIndex = ({ report }: Member) => report?.metrics?.raftIndex;
    const newer = view.members.filter(
        (each) =>
            each !== target && !isLost(each) && (memberRaftIndex(each) ?? Infinity) > (memberRaftIndex(target) ?? 0),
    );
    const text = [
        `This restarts the cluster from ${target.name}. Every write that it had not received is lost.`,
        "Revisions jump ahead, so watchers read all keys again. Applications that log in with a password need a restart.",
        ...newerWritesOn(newer),
    ];
    return {
        ...completePlan(view, options, text, [
            { action: "recover", member: target.name, claim: target.claim?.metadata?.uid },
        ]),
        target,
    };
}

function chooseRecoverySource(view: View, { member, replace }: RecoveryOptions): Member {
    const source = member === undefined ? findSurvivors(view)[0] : memberAt(view, member);
    if (!source) {
        const silent = view.members.filter(({ report }) => !report);
        const choice = view.members.some(({ report }) => report?.hasData)
            ? "choose a member with data by --member ORDINAL, or "
            : "";
        const remedy = `${choice}restore a backup: ${view.cluster.command("restore backup:latest")}`;
        throw new Refusal(
            silent.length > 0
                ? `no voter with data answers, but there may still be data on ${joinNames(silent)}. Next: ${view.cluster.command("doctor")}\nOnly if that data is gone for good, ${remedy}`
                : `no running voter has data. To go on, ${remedy}`,
        );
    }
    if (!source.report?.hasData || source.report.isJoining) {
        throw new Refusal(
            `${source.name} does not answer, has no data, or never became a voter. Choose another member.`,
        );
    }
    if (replace?.includes(source.ordinal)) {
        throw new UsageError(`--replace names ${source.name}, which is the member to recover from`);
    }
    return source;
}

/** Refuses if all the data that a recovery could use comes from another namespace. */
function refuseCopiedVolumes(view: View, { member }: RecoveryOptions): void {
    const candidates = member === undefined ? view.members : [memberAt(view, member)];
    const withData = candidates.filter(({ report }) => report?.hasData);
    if (withData.length > 0 && withData.every(isFromOtherNamespace)) {
        throw refusal(
            view,
            `the data of ${joinNames(withData)} comes from another namespace, so it needs a restore. See docs/old-volumes.md, 'Volumes from another namespace'.`,
        );
    }
}
