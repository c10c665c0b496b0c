/** Stops the old members and removes them, one at a time. Each step follows from the cluster's state, so it can be repeated. */
import { poll } from "../../../../components/etcd-cluster/for-cli";
import type { Cluster } from "../../../cluster/cluster";
import { isHealthy, isLeaving } from "../../../cluster/evidence";
import { succeeding } from "../../../cluster/kubectl";
import { disrupt } from "../../../cluster/lock";
import type { OldMember } from "../../../cluster/old-members";
import { readView, type View } from "../../../cluster/view";
import { awaitView } from "../../../cluster/wait";
import { log } from "../../../terminal/output";
import { readBoundSource } from "./binding";
import { volumeProblems } from "./chart-changes";
import type { Migration } from "./progress";

const STOP_MINUTES = 10;
/** Longer than one call of kubectl may hang. */
const REMOVAL_MS = 90_000;

const readReplicas = async (migration: Migration): Promise<number> =>
    (await readBoundSource(migration))?.spec?.replicas ?? 0;

export async function failIfScaledUp(migration: Migration, expected: number): Promise<void> {
    const { old, next } = migration;
    const replicas = await readReplicas(migration);
    if (replicas > expected) {
        throw new Error(
            `${old.name} was scaled back up to ${replicas}, probably by Argo CD, Flux or another controller. Suspend that, and run: ${next}`,
        );
    }
}

export async function removeOldMembers(migration: Migration): Promise<void> {
    const { cluster, old, progress } = migration;
    const listed = (await readView(cluster)).oldMembers ?? [];
    const count = Math.max(
        await readReplicas(migration),
        ...listed.map((member) => (oldOrdinal(old, member) ?? -1) + 1),
    );
    for (let ordinal = count - 1; ordinal >= 0; ordinal--) {
        await disrupt(cluster, "migrate from", (view) => {
            if (!view.membership || view.members.some((member) => !isHealthy(member) || isLeaving(member))) {
                return `all new members must be healthy. See: ${cluster.command("doctor")}`;
            }
            return () => retire(migration, view, ordinal);
        });
    }
    if (progress.method === "join") {
        await awaitView(cluster, "the record that no old member remains", async ({ state, oldMembers = [] }) => {
            await failIfScaledUp(migration, 0);
            if (oldMembers[0]) {
                const remove = cluster.command(`etcdctl -- member remove ${oldMembers[0].id}`);
                throw new Error(`an unknown member remains. If it is not needed, run: ${remove} && ${migration.next}`);
            }
            return state?.["old-members"] === "0";
        });
    }
}

/** Reads an old member's ordinal from its peer URL, because an unstarted member has no name. */
function oldOrdinal({ name }: Cluster, { peerUrls = [] }: OldMember): number | undefined {
    const [, set, ordinal] = /\/\/([^.]+)-(\d+)\./.exec(peerUrls[0] ?? "") ?? [];
    return set === name ? Number(ordinal) : undefined;
}

/** Stops an old pod and removes its member. A running pod would add it again, so the pod stops first, unless the quorum needs its vote. */
async function retire(migration: Migration, view: View, ordinal: number): Promise<void> {
    const { cluster, old } = migration;
    const { oldMembers = [], members, membership } = view;
    const via = members[0]!;
    const member = oldMembers.find((each) => oldOrdinal(old, each) === ordinal);
    const leader = oldMembers.find(({ metrics }) => metrics?.role === "leader");
    const serving = members.length + oldMembers.filter((each) => each !== member && each.hasQuorum).length;
    await failIfScaledUp(migration, ordinal + 1);
    log(`- removing ${old.name}-${ordinal}`);
    if (leader) {
        await cluster.etcdctl(via.name, ["move-leader", via.report!.metrics!.id, `--endpoints=${leader.url}`]);
    }
    if (member && serving <= membership!.members.length / 2) {
        await removeMember(cluster, via.name, member.id);
    }
    await stopPod(migration, ordinal);
    if (member) {
        await removeMember(cluster, via.name, member.id);
    }
}

/** Removes a member, unless the chart's hook already has. It retries, because etcd refuses for a few seconds after a connection changes. */
export async function removeMember(cluster: Cluster, pod: string, id: string, ...flags: string[]): Promise<void> {
    let failure: unknown;
    const isRemoved = await poll({ limitMs: REMOVAL_MS }, () =>
        cluster.etcdctl(pod, ["member", "remove", id, ...flags]).then(
            () => true,
            (error: Error) => {
                failure = error;
                return error.message.includes("member not found");
            },
        ),
    );
    if (!isRemoved) {
        throw failure;
    }
}

async function stopPod(migration: Migration, ordinal: number): Promise<void> {
    const { old, next } = migration;
    const statefulSet = await readBoundSource(migration);
    if (statefulSet && statefulSet.spec!.replicas! > ordinal) {
        const [problem] = volumeProblems(old, statefulSet);
        if (problem) {
            throw new Error(`${old.name} has changed. ${problem} && ${next}`);
        }
        const flags = [`--current-replicas=${ordinal + 1}`, `--replicas=${ordinal}`];
        await succeeding(old.kubectl.run(["scale", "statefulset", old.name, ...flags]), `scale ${old.name}`);
    }
    const pod = `${old.name}-${ordinal}`;
    const hasStopped = await poll({ limitMs: STOP_MINUTES * 60_000 }, async () => {
        const isGone = !(await old.get("pod", pod));
        await failIfScaledUp(migration, ordinal);
        return isGone;
    });
    if (!hasStopped) {
        throw new Error(`${pod} has not stopped within ${STOP_MINUTES} min. Delete it, and run: ${next}`);
    }
}
