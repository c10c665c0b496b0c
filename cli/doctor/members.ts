/** Explains one unhealthy member. The pods and Kubernetes have already found the cause; this adds the command. */
import type { CoreV1Event } from "@kubernetes/client-node";

import { byQuorum, quorumSurvives } from "../cluster/evidence";
import { containerOf, reasonOf, type Member, type View } from "../cluster/view";
import { printable } from "../support/output";
import { SAFE, UNCHANGED, type Advice, type Finding } from "./finding";

interface Case {
    view: View;
    member: Member;
    reason: string;
    command(words: string): string;
    kubectl(words: string): string;
}

type Rule = [id: string, pattern: RegExp, advise: (found: Case) => Advice];

const CRASHES = "docs/troubleshooting.md, 'etcd keeps crashing'";
const DOWN = "docs/troubleshooting.md, 'A member is down'";

const setting =
    (next: string, manual: string, advice?: string, data = SAFE) =>
    (): Advice => ({ data, advice, next, manual });

const inspect =
    (manual: string, data = UNCHANGED) =>
    ({ member, kubectl }: Case): Advice => ({
        data,
        next: kubectl(`describe pod ${member.name}`),
        manual,
    });

const watch =
    (advice: string, manual: string) =>
    ({ command }: Case): Advice => ({ data: SAFE, advice, next: command("status --watch"), manual });

/** A new volume repairs the member, but only a quorum can fill it. */
const replace =
    (advice: string, manual: string) =>
    (found: Case): Advice =>
        quorumSurvives(found.view, found.member)
            ? {
                  data: "The data is safe: the other members have a quorum.",
                  advice,
                  next: found.command(`member replace ${found.member.ordinal}`),
                  manual,
              }
            : inspect(manual, "Keep this volume: it may hold the only copy of some writes.")(found);

/** Causes that outrank a missing quorum, because a recovery would be the wrong remedy. The first match counts. */
const CAUSES: Rule[] = [
    [
        "certificate-refused",
        /members refuse certificates/,
        setting(
            "pulumi up",
            "docs/tls-and-secrets.md, 'Expired certificates'",
            "Renew the certificate. Do not start a recovery.",
        ),
    ],
    [
        "scaled-down-too-far",
        /has no leader: the cluster has \d+ members/,
        ({ view, reason, kubectl }) => ({
            data: SAFE,
            advice: "Do not start a recovery: the stopped members may have newer writes.",
            next: kubectl(`scale statefulset ${view.cluster.name} --replicas=${/has (\d+) members/.exec(reason)![1]}`),
            manual: "docs/troubleshooting.md, 'No leader after a scale-down'",
        }),
    ],
    [
        "wrong-root-password",
        /root user does not accept/,
        setting(
            "pulumi config set --secret previousRootPassword && pulumi up",
            "docs/troubleshooting.md, 'Wrong root password'",
            "Enter the password that etcd knows.",
        ),
    ],
    [
        "unknown-user",
        /^NOT READY: auth is off and there is a user '.*' that/,
        ({ reason, command }) => ({
            data: "Someone else may have written to the cluster while auth was off.",
            advice: "Find out who created the user before you delete it.",
            next: command(`etcdctl -- user delete ${/a user '(\w[\w.@-]*)' that/.exec(reason)?.[1] ?? "USER"}`),
            manual: "docs/troubleshooting.md, 'Unknown users'",
        }),
    ],
    [
        "out-of-memory",
        /^CRASHED: (etcd was killed|the container ran out)/,
        setting("pulumi config set --path resources.limits.memory SIZE && pulumi up", CRASHES),
    ],
    [
        "volume-full",
        /^CRASHED: the volume is full|^WAITING: the volume at/,
        setting("pulumi config set storageSize SIZE && pulumi up", "docs/operations.md, 'Resize volumes'"),
    ],
    ["bad-flag", /^CRASHED: etcd rejects a flag/, setting("pulumi up", CRASHES, "Correct etcdFlags first.")],
    [
        "wrong-version",
        /^CRASHED: this etcd version|^WAITING: this is etcd/,
        setting("pulumi config set version VERSION && pulumi up", CRASHES),
    ],
    ["inconsistent-member", /^CRASHED: etcd found data inconsistency/, ({ command }) => compareHashes(command)],
    [
        "volume-unusable",
        /^WAITING: (the volume of \S+ cannot be read|cannot write to the volume)/,
        ({ member, command }) => ({
            data: UNCHANGED,
            advice: "A new pod mounts the volume again. If the disk is broken, replace the member instead.",
            next: command(`restart ${member.ordinal}`),
            manual: "docs/troubleshooting.md, 'Unreadable or unwritable volume'",
        }),
    ],
    [
        "image",
        /^(ImagePullBackOff|ErrImage|InvalidImageName)/,
        setting(
            "pulumi up",
            "docs/production.md, 'Private registries'",
            "Correct version, image or imageRegistry first.",
        ),
    ],
    [
        "pod-refused",
        /^FailedCreate/,
        setting(
            "pulumi up",
            "docs/troubleshooting.md, 'Kubernetes refuses a pod'",
            "Fix what Kubernetes names first, or revert the setting.",
        ),
    ],
    [
        "other-cluster",
        /^REFUSED: .* holds data of another cluster/,
        inspect("docs/operations.md, 'Destroy and recreate'"),
    ],
    ["cloned-volume", /^REFUSED: .* holds a copy/, inspect("docs/disaster-recovery.md, 'Cloned volume'")],
    [
        "other-namespace",
        /^HELD: .* (copied from|comes from another) namespace/,
        inspect("docs/disaster-recovery.md, 'Volumes from another namespace'"),
    ],
    [
        "volume-rolled-back",
        /^HELD: .* was rolled back/,
        setting(
            "pulumi config set acceptVolumes NEW-VALUE && pulumi up",
            "docs/disaster-recovery.md, 'Volume rollback'",
            "Continue only if you rolled back all volumes on purpose.",
            "The writes since the volume snapshot are missing from this volume.",
        ),
    ],
    [
        "fenced",
        /^HELD: |was recovered from another member/,
        inspect("docs/disaster-recovery.md, 'Fenced members after a recovery'"),
    ],
    [
        "recovering",
        /^RECOVERY |^WAITING: a recovery from|^(checking|restoring) the snapshot/,
        (found) => ({
            ...watch("A recovery is pending.", "docs/disaster-recovery.md, 'Quorum lost'")(found),
            data: "The recovery loses the writes that its source lacks.",
        }),
    ],
    [
        "bootstrap-stuck",
        /was replaced after the bootstrap began/,
        inspect("docs/troubleshooting.md, 'Bootstrap is stuck'", "No client has written anything yet."),
    ],
    [
        "bootstrap-waiting",
        /^WAITING to (bootstrap|restore)/,
        inspect("docs/troubleshooting.md, 'Bootstrap is waiting'"),
    ],
];

/** Causes that only matter once the cluster has a quorum. */
const LESSER: Rule[] = [
    [
        "corrupt-volume",
        /^CRASHED: the WAL or database/,
        replace(
            "It is rebuilt automatically, up to three times. After that, replace it.",
            "docs/troubleshooting.md, 'A corrupt WAL or database'",
        ),
    ],
    [
        "crashed",
        /^CRASHED: |^CrashLoopBackOff/,
        ({ member, kubectl }) => ({
            data: UNCHANGED,
            next: kubectl(`logs ${member.name} -c etcd --tail=50`),
            manual: CRASHES,
        }),
    ],
    [
        "member-unreachable",
        /^the pod on node .* does not answer/,
        replace("If the node returns, so does the member. If it is gone for good, replace the member.", DOWN),
    ],
    [
        "member-unschedulable",
        /^Unschedulable/,
        replace("Add or uncordon a node that fits. If the volume's node is gone for good, replace the member.", DOWN),
    ],
    [
        "join-blocked",
        /^WAITING to join: too many voters/,
        inspect("docs/operations.md, 'Scale up while a member is down'", SAFE),
    ],
    [
        "starting",
        /^(waiting for|NOT READY: waiting until|the pod is (starting|being deleted)|joining|leaving|bootstrapping|member \S+ is )/,
        watch("This normally ends by itself within minutes.", DOWN),
    ],
    ["member-down", /^/, inspect(DOWN)],
];

export const compareHashes = (command: Case["command"]): Advice => ({
    data: "One member's data is wrong, and clients may read it.",
    advice: "The member whose hash differs from the majority's, at the same revision, is the wrong one. Save a snapshot from a good member, then replace the wrong one.",
    next: command("etcdctl -- endpoint hashkv --cluster -w table"),
    manual: "docs/troubleshooting.md, 'Alarm CORRUPT'",
});

/** `outranksQuorum` is set if the cause also explains a missing quorum. */
export function explainMember(
    view: View,
    member: Member,
    warnings: CoreV1Event[],
): { finding: Finding; outranksQuorum: boolean } {
    const reason = causeOf(view, member, warnings);
    const rule = [...CAUSES, ...LESSER].find(([, pattern]) => pattern.test(reason))!;
    const { cluster } = view;
    const advice = rule[2]({
        view,
        member,
        reason,
        command: (words) => cluster.command(words),
        kubectl: (words) => cluster.kubectlCommand(words),
    });
    const problem = `${member.name}: ${reason.replace(/ See docs\/.*/, "")}`;
    return {
        finding: { id: rule[0], problem, ...advice },
        outranksQuorum: CAUSES.includes(rule) && byQuorum(view, { serving: false, down: true, unknown: false }),
    };
}

/** Adds what only Kubernetes knows: why a pod was not created, and how a container ended that is not running. */
function causeOf({ cluster }: View, member: Member, warnings: CoreV1Event[]): string {
    const refusal = warnings
        .filter(
            ({ involvedObject, reason, message }) =>
                involvedObject.name === cluster.name && reason === "FailedCreate" && message?.includes(member.name),
        )
        .at(-1);
    if (!member.pod && refusal) {
        return printable(`FailedCreate: ${refusal.message}`);
    }
    const container = containerOf(member);
    const ended = member.report?.metrics
        ? undefined
        : (container?.state?.terminated ?? container?.lastState?.terminated);
    const isWaiting = /^(WAITING|HELD|REFUSED|RECOVERY|CRASHED)/.test(member.report?.status ?? "");
    if (isWaiting || member.silence !== undefined) {
        return reasonOf(member);
    }
    if (ended?.message?.startsWith("CRASHED")) {
        return printable(ended.message.trim());
    }
    return ended?.reason === "OOMKilled"
        ? "CRASHED: the container ran out of memory and was killed."
        : reasonOf(member);
}
