/** The advice for each reason code. The pods and Kubernetes have already found the cause; this adds the command. */
import { PVC_TEMPLATE, REFRESHING_UPDATE } from "../../components/etcd-cluster/for-cli";
import { quorumSurvives, quorumSurvivesForNow } from "../cluster/evidence";
import type { Code } from "../cluster/reason";
import { findUnsavedRollback, saveSafetyCopyCommand } from "../cluster/safety-copies";
import { desiredReplicas, findPvc, type Member, type View } from "../cluster/view";
import { newSnapshotName } from "../support/local-file";
import { wasNeverReady } from "./deadlines";
import { SAFE, UNCHANGED, type Advice } from "./finding";
import { otherCluster } from "./kept-volumes";
import { wrongPassword } from "./root-password";
import { adviseOnScheduling } from "./unschedulable";
import { acceptVolumes, raiseMemoryLimit, raiseStorageSize, recoverFromNewest, revertVersion } from "./values";

interface Case {
    view: View;
    member: Member;
    fields: Record<string, string>;
    command(words: string): string;
    kubectl(words: string): string;
}

/** Several codes may share a finding's ID, because programs rely on the IDs. */
type Rule = [id: string, advise: (found: Case) => Advice];

const CRASHES = "docs/troubleshooting.md, 'etcd keeps crashing'";
const DOWN = "docs/troubleshooting.md, 'A member is down'";
const NO_LEADER = "docs/troubleshooting.md, 'No leader'";
const PASSWORD = "docs/troubleshooting.md, 'Wrong root password'";
const QUORUM_LOST = "docs/disaster-recovery.md, 'Quorum lost'";
const FENCED = "docs/old-volumes.md, 'Fenced members after a recovery'";
const V2 = "docs/migration.md, 'The v2 API'";
const JOINING = "docs/migration.md, 'Migrate without downtime'";
const RESIZE = "docs/operations.md, 'Resize volumes'";
const LOSS = "The recovery loses the writes that its source lacks.";

const setting =
    (next: string | ((view: View) => string), manual: string, advice?: string, data = SAFE) =>
    ({ view }: Case): Advice => ({ data, advice, next: typeof next === "string" ? next : next(view), manual });

const inspect =
    (manual: string, advice?: string, data = UNCHANGED) =>
    ({ view, member, kubectl }: Case): Advice => ({
        data,
        advice,
        next: kubectl(member.pod ? `describe pod ${member.name}` : `describe statefulset ${view.cluster.name}`),
        manual,
    });

const run =
    (words: string, manual: string, advice: string, data = SAFE) =>
    ({ command }: Case): Advice => ({ data, advice, next: command(words), manual });

/** Advises a new volume if a quorum can fill it, and otherwise an inspection. */
const replace =
    (advice: string, manual: string) =>
    (found: Case): Advice =>
        (quorumSurvives(found.view, found.member) || quorumSurvivesForNow(found.view, found.member)
            ? run(
                  `member replace ${found.member.ordinal}`,
                  manual,
                  advice,
                  "The data is safe: the other members have a quorum.",
              )
            : inspect(manual, undefined, "Keep this volume: it may hold the only copy of some writes."))(found);

export const compareHashes = (command: Case["command"]): Advice => ({
    data: "One member's data is wrong, and clients may read it.",
    advice: "The member whose hash differs from the majority's, at the same revision, is the wrong one. Save a snapshot from a good member, then replace the wrong one.",
    next: command("etcdctl -- endpoint hashkv --cluster -w table"),
    manual: "docs/troubleshooting.md, 'Alarm CORRUPT'",
});

const patchState = ({ view, kubectl }: Case, data: object): string =>
    kubectl(`patch configmap ${view.cluster.names.clusterState} --type=merge -p '${JSON.stringify({ data })}'`);

/** Advises a fenced member. Only a person can know that the recovery never happened. The pod's values are untrusted, so must be plain words. */
function fenced(found: Case): Advice {
    const { clusterId = "", generation = null } = found.member.report ?? {};
    const correction = patchState(found, { formed: clusterId, recovered: generation, "recovery-begun": null });
    const advice = [
        "The pod rejoins once the recovered cluster serves.",
        `If that cluster has lost its disks, run: ${found.command(`recover --member ${found.member.ordinal}`)}`,
        /^[0-9a-f]+ [\w .-]*$/.test(`${clusterId} ${generation ?? ""}`) &&
            `Only if that recovery never happened, unset recoverFrom and run: ${correction}`,
    ];
    return inspect(FENCED, advice.filter(Boolean).join("\n"))(found);
}

/** The member's quarantined data may be the last copy of some writes, so only a person may discard it. */
function quarantineFull({ view, member, command }: Case): Advice {
    const isUnsaved = findUnsavedRollback(view) !== undefined;
    return {
        data: "The quarantined data is kept. It may hold writes that the cluster lacks.",
        advice: isUnsaved
            ? "The pod rejoins once the safety copy of the rollback is saved. A restore that still runs does that by itself."
            : `This discards that data. To keep it, run instead: ${raiseStorageSize(view)}`,
        next: isUnsaved ? saveSafetyCopyCommand(view.cluster) : command(`member replace ${member.ordinal}`),
        manual: "docs/troubleshooting.md, 'A member was replaced'",
    };
}

/** A surplus ordinal's report of data blocks the bootstrap even after its PVC was deleted, because no pod is left to withdraw it. */
function bootstrapWaiting(found: Case): Advice {
    const { view } = found;
    const stale = Object.entries(view.state ?? {}).filter(([key, report]) => {
        const ordinal = Number(/^member-(\d)$/.exec(key)?.[1]);
        return ordinal >= desiredReplicas(view) && /^(data|foreign) /.test(report) && !findPvc(view, ordinal);
    });
    const manual = "docs/troubleshooting.md, 'Bootstrap is waiting'";
    return stale.length === 0
        ? inspect(manual)(found)
        : {
              data: "The cluster then starts empty.",
              advice: "A surplus ordinal reported data, but its PVC is gone. Unless you can bring that volume back, remove its report.",
              next: patchState(found, Object.fromEntries(stale.map(([key]) => [key, null]))),
              manual,
          };
}

/** The advice for a state that has outlasted its usual duration: a repair replaces the advice to wait, and is added to any other. */
export function whenOverdue(found: Case, usual: Advice, hasWarning: boolean): Advice {
    const { member, command } = found;
    const restart = `restart ${member.ordinal}`;
    const isNewPod = wasNeverReady(member);
    if (usual.next !== command("status --watch")) {
        const repair = `If you find no cause, run: ${command(isNewPod ? `member replace ${member.ordinal}` : restart)}`;
        return { ...usual, advice: [usual.advice, repair].filter(Boolean).join("\n") };
    }
    if (member.pod?.metadata?.deletionTimestamp) {
        return replace(
            "The pod does not stop. Repair its node, or if that is gone for good, replace the member.",
            DOWN,
        )(found);
    }
    if (isNewPod && !hasWarning && quorumSurvives(found.view, member)) {
        return replace("This pod has never been Ready, so a restart is unlikely to help.", DOWN)(found);
    }
    const advice = `${hasWarning ? "Fix what the warning names first. " : ""}A new pod keeps the volume, and tries again.`;
    return run(restart, usual.manual, advice, usual.data)(found);
}

const volumeFull: Rule = ["volume-full", setting(raiseStorageSize, RESIZE)];
const wrongVersion: Rule = ["wrong-version", setting(revertVersion, CRASHES)];
const recovering: Rule = ["recovering", run("status --watch", QUORUM_LOST, "A recovery is pending.", LOSS)];
const transient: Rule = [
    "starting",
    run(
        "status --watch",
        DOWN,
        "This normally ends by itself within minutes. If it does not, the doctor names a repair.",
    ),
];

/** Causes that outrank a missing quorum, because a recovery would be the wrong remedy. */
export const CAUSES = {
    "crash-disk": volumeFull,
    "crash-flag": ["bad-flag", setting("pulumi up", CRASHES, "Correct etcdFlags first.")],
    "crash-inconsistent": ["inconsistent-member", ({ command }) => compareHashes(command)],
    "crash-memory": ["out-of-memory", setting(raiseMemoryLimit, CRASHES)],
    "crash-version": wrongVersion,
    "held-generation": ["fenced", fenced],
    "held-other-namespace": [
        "other-namespace",
        (found) =>
            run(
                `snapshot save ${newSnapshotName(found.view.cluster.name)} --member ${found.member.ordinal}`,
                "docs/old-volumes.md, 'Volumes from another namespace'",
                "Restore a backup. If you have none, save this volume's database, and restore that file.",
                UNCHANGED,
            )(found),
    ],
    "held-quarantine": ["quarantine-full", quarantineFull],
    "held-rolled-back": [
        "volume-rolled-back",
        setting(
            acceptVolumes,
            "docs/old-volumes.md, 'Volume rollback'",
            "Continue only if you rolled back all volumes on purpose.",
            "The writes since the volume snapshot are missing from this volume.",
        ),
    ],
    image: [
        "image",
        setting(
            "pulumi up",
            "docs/production.md, 'Private registries'",
            "Correct version, image or imageRegistry first.",
        ),
    ],
    "pod-refused": [
        "pod-refused",
        setting(
            "pulumi up",
            "docs/troubleshooting.md, 'Kubernetes refuses a pod'",
            "Fix what Kubernetes names first, or revert the setting.",
        ),
    ],
    "refused-clone": ["cloned-volume", inspect("docs/old-volumes.md, 'Cloned volume'")],
    "refused-other-cluster": ["other-cluster", (found) => otherCluster(found.view, found.member)],
    restoring: recovering,
    "unready-certificate": [
        "certificate-refused",
        setting(
            "pulumi up",
            "docs/tls-and-secrets.md, 'Expired certificates'",
            "Renew the certificate. Do not start a recovery.",
        ),
    ],
    "unready-generation": ["fenced", inspect(FENCED)],
    "unready-password": ["wrong-root-password", ({ view }) => wrongPassword(view)],
    "unready-scaled-down": [
        "scaled-down-too-far",
        ({ view, fields, kubectl }) => ({
            data: SAFE,
            advice: "Do not start a recovery: the stopped members may have newer writes.",
            next: kubectl(`scale statefulset ${view.cluster.name} --replicas=${Number(fields.members) || "SIZE"}`),
            manual: "docs/troubleshooting.md, 'No leader after a scale-down'",
        }),
    ],
    "unready-unknown-user": [
        "unknown-user",
        ({ fields, command }) => ({
            data: "Someone else may have written to the cluster while auth was off.",
            advice: "Find out who created the user before you delete it.",
            next: command(`etcdctl -- user delete ${/^\w[\w.@-]*$/.exec(fields.user ?? "")?.[0] ?? "USER"}`),
            manual: "docs/troubleshooting.md, 'Unknown users'",
        }),
    ],
    "unready-v2-password": [
        "wrong-root-password",
        inspect(V2, "Give the v2 API's root user the password from the Secret.", SAFE),
    ],
    "wait-api": [
        "member-down",
        setting(
            REFRESHING_UPDATE,
            "docs/troubleshooting.md, 'Interrupted or failed pulumi up'",
            "This recreates a deleted object or Role. If none is missing, check that the pod can reach the Kubernetes API server.",
            UNCHANGED,
        ),
    ],
    "wait-bootstrap": ["bootstrap-waiting", bootstrapWaiting],
    "wait-bootstrap-stuck": [
        "bootstrap-stuck",
        inspect("docs/troubleshooting.md, 'Bootstrap is stuck'", undefined, "No client has written anything yet."),
    ],
    "wait-existing-cluster": [
        "member-down",
        setting(
            "pulumi up",
            JOINING,
            "Correct joinExisting, or the network, version or password of that cluster, first.",
            UNCHANGED,
        ),
    ],
    "wait-name-conflict": [
        "member-down",
        run("migrate back", JOINING, "Afterwards, recreate this stack with another name.", UNCHANGED),
    ],
    "wait-recovery": recovering,
    "wait-recovery-blocked": [
        "recovering",
        run("status --watch", QUORUM_LOST, "Fix what blocks the recovery. It then continues by itself.", UNCHANGED),
    ],
    "wait-recovery-without-data": [
        "recovering",
        setting(
            recoverFromNewest,
            QUORUM_LOST,
            "This recovery can never begin. Choose an ordinal that has data, or restore a backup.",
            UNCHANGED,
        ),
    ],
    "wait-version": wrongVersion,
    "wait-volume-full": volumeFull,
    "wait-volume-unusable": [
        "volume-unusable",
        (found) =>
            run(
                `restart ${found.member.ordinal}`,
                "docs/troubleshooting.md, 'Unreadable or unwritable volume'",
                "A new pod mounts the volume again. If the disk is broken, replace the member instead.",
                UNCHANGED,
            )(found),
    ],
} satisfies Partial<Record<Code, Rule>>;

/** Causes that only matter once the cluster has a quorum. The type makes every code need a rule. */
export const LESSER_CAUSES: Record<Exclude<Code, keyof typeof CAUSES>, Rule> = {
    "crash-corrupt": [
        "corrupt-volume",
        replace(
            "It is rebuilt automatically, up to three times. After that, replace it.",
            "docs/troubleshooting.md, 'A corrupt WAL or database'",
        ),
    ],
    "crash-unknown": [
        "crashed",
        ({ member, kubectl }) => ({
            data: UNCHANGED,
            next: kubectl(`logs ${member.name} -c etcd --tail=50`),
            manual: CRASHES,
        }),
    ],
    leaving: transient,
    other: ["member-down", inspect(DOWN, "The doctor does not know the cause.")],
    queued: transient,
    silent: [
        "member-unreachable",
        replace("If the node returns, so does the member. If it is gone for good, replace the member.", DOWN),
    ],
    starting: transient,
    "unready-cannot-leave": [
        "member-down",
        run(
            "status --watch",
            "docs/operations.md, 'Scale'",
            "Bring back the members that are down, or scale up again.",
        ),
    ],
    unmountable: [
        "volume-unmountable",
        replace(
            "If the volume comes back, so does the member. If it is gone for good, replace the member.",
            "docs/troubleshooting.md, 'Unreadable or unwritable volume'",
        ),
    ],
    "unready-disk": [
        "disk-hung",
        replace(
            "If the storage recovers, so does the member. If it does not, replace the member.",
            "docs/troubleshooting.md, 'A disk hangs'",
        ),
    ],
    "unready-no-leader": [
        "member-down",
        inspect(NO_LEADER, "If the other members are up, check the network between them and this one."),
    ],
    "unready-password-unusable": [
        "member-down",
        setting("pulumi up", PASSWORD, "Correct the Secret or rootPasswordSecretKey first."),
    ],
    "unready-v2-user": ["member-down", inspect(V2, "Find out who created the user before you delete it.")],
    unschedulable: [
        "member-unschedulable",
        (found) => {
            const advice =
                "No node that fits can use its volume. If the volume or its node is gone for good, replace the member.";
            return adviseOnScheduling(found.view, found.member, replace(advice, DOWN)(found));
        },
    ],
    "wait-all-empty": [
        "member-down",
        run(
            "restore",
            "docs/disaster-recovery.md, 'The namespace was deleted'",
            "With config keys instead: pulumi config set recoverSnapshot backup:latest && pulumi up. If there is nothing to restore, pulumi up says how to start without data.",
            "No volume has data.",
        ),
    ],
    "wait-expansion": [
        "member-down",
        ({ member, kubectl }) => ({
            data: SAFE,
            advice: "The member joins once its volume has the new size.",
            next: kubectl(`describe pvc ${PVC_TEMPLATE}-${member.name}`),
            manual: RESIZE,
        }),
    ],
    "wait-quorum": ["member-down", inspect(NO_LEADER, "It joins once it reaches members that have a quorum.")],
    "wait-voters": ["join-blocked", inspect("docs/operations.md, 'Scale up while a member is down'", undefined, SAFE)],
};
