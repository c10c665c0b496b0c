/** The plans that replace the cluster's data: `recover` and `restore`. */
import { REFRESHING_UPDATE } from "../../components/etcd-cluster/for-cli";
import { relativeSelector } from "../archive/pod";
import { byQuorum, cannotSee, isHealthy, isUnseen } from "../cluster/evidence";
import {
    describeRequest,
    exactPurpose,
    findPendingRequest,
    findRequest,
    hasExpired,
    isCompleted,
    requestedOrdinal,
    type Request,
} from "../cluster/recovery-request";
import { takesRequests } from "../cluster/versions";
import {
    findObject,
    hasAlarm,
    isFromOtherNamespace,
    jobEndCondition,
    memberAt,
    memberReason,
    type Member,
    type View,
} from "../cluster/view";
import { expiredOnMembers } from "../doctor/certificates";
import { diagnose } from "../doctor/diagnose";
import { otherCluster } from "../doctor/kept-volumes";
import { findSurvivors, isLost } from "../doctor/quorum";
import { refuseWithoutTemplates } from "../doctor/templates";
import { Refusal, UsageError } from "../support/errors";
import { volumeDeletion, type Plan, type SafetyOptions, type Step } from "./plan";
import { refusal } from "./repairs";
import { refuseUnlessFitting } from "./space";

export interface RecoveryOptions extends SafetyOptions {
    member?: number;
    /** The members whose volumes are permanently lost. */
    replace?: number[];
}

export const RECOVER = "recover";

/** These findings look like a lost quorum, but their remedies lose nothing. */
const HARMLESS = ["certificate-refused", "scaled-down-too-far", "scaled-to-zero"];
/** With these findings, a member's data is intact, but its etcd cannot report how new the data is. */
const REPAIRABLE = ["out-of-memory", "volume-full", "bad-flag", "wrong-version"];

const joinNames = (members: Member[]): string => members.map(({ name }) => name).join(" and ");

const newerWritesOn = (members: Member[]): string[] =>
    members.length > 0
        ? [`Newer writes may be on ${joinNames(members)}, so make sure that they are gone for good, and stopped.`]
        : [];

/** Whether the cluster serves. Refuses if that is unknown, because the cluster may be taking writes. */
export function hasQuorum(view: View): boolean {
    const answer = byQuorum(view, { serving: true, down: false, unknown: undefined });
    if (answer === undefined) {
        throw refusal(view, cannotSee(view));
    }
    return answer;
}

function refuseUnlessSupported(view: View, manual: string): void {
    if (!view.statefulSet || !view.state || !findObject(view, "ConfigMap", view.cluster.names.recoveryRequest)) {
        throw new Refusal("the StatefulSet or one of its ConfigMaps does not exist.", REFRESHING_UPDATE);
    }
    if (!takesRequests(view)) {
        throw new Refusal(
            `this command needs an upgrade of the cluster's Pulumi program. Until then, use the config keys: see ${manual}.`,
        );
    }
}

/** Refuses if a member's volume belongs to another cluster, because its pod then ignores every request. */
function refuseForeignVolumes(view: View, members: Member[]): void {
    const member = members.find((each) => memberReason(each).code === "refused-other-cluster");
    if (member) {
        const { advice, next } = otherCluster(view, member);
        throw new Refusal(`the volume of ${member.name} holds data of another cluster. ${advice}`, next);
    }
}

/** Refuses if all the data that a recovery could use comes from another namespace. */
function refuseCopiedVolumes(view: View, { member }: RecoveryOptions): void {
    const candidates = member === undefined ? view.members : [memberAt(view, member)];
    const withData = candidates.filter(({ report }) => report?.hasData);
    if (withData.length > 0 && withData.every(isFromOtherNamespace)) {
        throw refusal(
            view,
            `the data of ${joinNames(withData)} comes from another namespace, so it needs a restore. See docs/disaster-recovery.md, 'Volumes from another namespace'.`,
        );
    }
}

/** Completes a plan with the volumes that --replace names, and with any other request that the plan cancels. */
function completePlan(view: View, { replace = [] }: RecoveryOptions, text: string[], steps: Step[]): Plan {
    const named = replace.map((ordinal) => memberAt(view, ordinal));
    const ready = named.filter(isUnseen);
    if (ready.length > 0) {
        throw new Refusal(`--replace names ${joinNames(ready)}, whose pod is Ready and may be serving.`);
    }
    const pending = findPendingRequest(view);
    const other = steps[0]?.action === "continue" ? undefined : pending;
    return {
        text: [
            ...text,
            ...(other ? [`It cancels this request: ${describeRequest(other)}.`] : []),
            ...(named.length > 0
                ? [
                      `Once the cluster serves, the PVCs of ${joinNames(named)} are deleted, with any newer writes on them.`,
                  ]
                : []),
        ],
        steps: [
            ...(other ? [{ action: "cancel" as const, source: other.request }] : []),
            ...steps,
            ...named.map(volumeDeletion),
        ],
        risks: ["outage", "data-loss"],
    };
}

/** The earlier request of the same command, if that command has not finished. */
export function resumable(view: View, purpose: string, { member }: RecoveryOptions): Request | undefined {
    const last = findRequest(view);
    const isRejoining =
        last?.purpose === RECOVER &&
        isCompleted(view, last) &&
        byQuorum(view, { serving: true, down: false, unknown: false });
    const request = isRejoining ? last : (findPendingRequest(view) ?? unfinishedRestore(view, purpose));
    return request &&
        isSameCommand(request, purpose) &&
        (member ?? requestedOrdinal(request)) === requestedOrdinal(request)
        ? request
        : undefined;
}

const isSameCommand = (request: Request, purpose: string): boolean =>
    [request.purpose, exactPurpose(request)].includes(purpose);

/** After this time, the same command means a new restore, not the cleanup of the earlier one. */
const CLEANUP_SECONDS = 7200;

/** The request of the same restore, if it has replaced the data recently and its command did not clean up. */
export function awaitsCleanup(view: View, purpose: string): Request | undefined {
    const request = findRequest(view);
    const isRecent = request && isCompleted(view, request) && !hasExpired(view, request, CLEANUP_SECONDS);
    if (!isRecent || !isSameCommand(request, purpose)) {
        return undefined;
    }
    // There is no quorum until the restored member has started.
    const isStarting = view.members.some(
        (each) => each.report?.generation === request.request && /^(starting|restoring)$/.test(memberReason(each).code),
    );
    return isStarting || hasQuorum(view) ? request : undefined;
}

/** The restore to clean up after. Once all members have rejoined, "latest" or "10m" means other data, and so a new restore. */
function unfinishedRestore(view: View, purpose: string): Request | undefined {
    const [, kind, selector = ""] = /^restore (?:(backup|archive):)?(.*)/s.exec(purpose) ?? [];
    const isMoving =
        /^latest$/i.test(selector.trim()) ||
        (kind === "archive" && !/^\d+$/.test(selector.trim()) && relativeSelector(selector.trim()) !== undefined);
    const mayResume = purpose !== RECOVER && !(isMoving && view.members.every(isHealthy));
    return mayResume ? awaitsCleanup(view, purpose) : undefined;
}

export function planContinuation(view: View, request: Request, options: RecoveryOptions): Plan {
    const isDone = isCompleted(view, request);
    const text = isDone
        ? `This waits for the members to rejoin after the finished request: ${describeRequest(request)}. It does not replace the data again.${request.backup ? " To restore once more, repeat the command when this one has finished." : ""}`
        : `This continues an earlier request: ${describeRequest(request)}. All later writes are lost.`;
    const plan = completePlan(view, options, [text], [{ action: "continue", source: request.request }]);
    return { ...plan, isHarmless: isDone && !options.replace };
}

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
    refuseUnlessSupported(view, "docs/config-procedures.md, 'Recover from one member'");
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

/** A backup, a point of the continuous backups, or the hash of a local file. */
export interface Source {
    name: string;
    text: string;
    isFile: boolean;
    /** In bytes. A point's size is known only after its replay. */
    size?: number;
}

/** Runs the checks that do not need the store. Returns whether the restore is a rollback. */
export function checkRestore(view: View, isFile: boolean): boolean {
    const { names } = view.cluster;
    const isRollback = hasQuorum(view);
    refuseUnlessSupported(view, "docs/config-procedures.md, 'Restore a backup'");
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
