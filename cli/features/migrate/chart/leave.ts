/** Removes the new members from a cluster that they have joined. It works through their pods, so the old cluster may be of any kind. */
import type { Cluster } from "../../../cluster/cluster";
import { succeeding } from "../../../cluster/kubectl";
import { disrupt } from "../../../cluster/lock";
import { parseMembership, type ListedMember } from "../../../cluster/membership";
import { askOldMembers, isOwnMember, type OldMember } from "../../../cluster/old-members";
import { etcdContainerStatus, joinedUrls, readView, type Member, type View } from "../../../cluster/view";
import { afterFirstChange, Refusal } from "../../../terminal/errors";
import { printable, log } from "../../../terminal/output";
import { removeMember } from "./removal";

interface Joined {
    /** A new pod that reaches `voter`, an old member that serves. */
    pod: string;
    voter: OldMember;
    own: ListedMember[];
}

/** The cluster's ID and revision, which need a quorum, and then its members. */
async function askThrough(
    cluster: Cluster,
    pod: string,
    url: string,
): Promise<{ clusterId: string; revision: number; listed: ListedMember[] }> {
    const header = await cluster.etcdctl(pod, ["get", "--keys-only", "-w", "fields", "/", `--endpoints=${url}`]);
    return {
        clusterId: BigInt(/"ClusterID" : (\d+)/.exec(header)?.[1] ?? 0).toString(16),
        revision: Number(/"Revision" : (\d+)/.exec(header)?.[1]),
        listed: parseMembership(await cluster.etcdctl(pod, ["member", "list", `--endpoints=${url}`])).members,
    };
}

/** A pod that has never started etcd cannot have a vote. */
function hasNeverJoined(member: Member): boolean {
    const { state, restartCount = 0 } = etcdContainerStatus(member) ?? {};
    return member.report ? !member.report.hasData : restartCount === 0 && !state?.running && !state?.terminated;
}

/** Reads the state of the join. Undefined if no new member has joined. Refuses unless the old members can continue alone. */
export async function readJoined(view: View): Promise<Joined | undefined> {
    const { cluster, members, state } = view;
    const pod = members.find(({ report }) => report)?.name;
    let cause = "no new pod answers";
    for (const url of pod === undefined ? [] : joinedUrls(view)) {
        const answer = await askThrough(cluster, pod!, url).catch((error: Error) => error);
        if (answer instanceof Error || (state?.formed ?? answer.clusterId) !== answer.clusterId) {
            cause = printable(`${url}: ${answer instanceof Error ? answer.message : "it is another cluster"}`);
            continue;
        }
        const { listed, revision } = answer;
        // A chart that has lost its volumes starts empty, under the same cluster ID.
        if (!members.every(({ report }) => (report?.metrics?.revision ?? 0) <= revision)) {
            cause = `${url} lacks writes that the new members have`;
            continue;
        }
        const voters = (await askOldMembers(cluster, pod!, listed)).filter(({ isLearner }) => !isLearner);
        const serving = voters.filter(({ hasQuorum }) => hasQuorum);
        if (serving.length > voters.length / 2) {
            return { pod: pod!, voter: serving[0]!, own: listed.filter((member) => isOwnMember(cluster, member)) };
        }
        cause = `${serving.length} of ${voters.length} serve`;
    }
    if (!state?.formed && members.every(hasNeverJoined)) {
        return undefined;
    }
    throw new Refusal(`cannot confirm that the old members can go on alone: ${cause}.`, cluster.command("doctor"));
}

/** Deletes only the StatefulSet. Its pods keep running, but never join again. */
export async function stopJoining({ name, kubectl }: Cluster): Promise<void> {
    const orphan = ["delete", "statefulset", name, "--cascade=orphan", "--ignore-not-found"];
    await succeeding(kubectl.run(orphan, { seconds: 300 }), `delete the StatefulSet ${name}`);
}

export async function leave(cluster: Cluster): Promise<void> {
    await disrupt(cluster, "migrate back", async (view) => {
        await readJoined(view);
        return () =>
            stopJoining(cluster)
                .then(() => removeOwnMembers(cluster))
                .catch(afterFirstChange());
    });
}

async function removeOwnMembers(cluster: Cluster): Promise<void> {
    for (;;) {
        const view = await readView(cluster);
        const joined = await readJoined(view);
        if (!joined?.own[0]) {
            return;
        }
        const { pod, voter, own } = joined;
        const serving = view.members.filter(({ report }) => report?.hasQuorum);
        const leader = serving.find(({ report }) => report?.metrics?.role === "leader");
        if (leader) {
            await cluster.etcdctl(leader.name, ["move-leader", voter.id]);
        }
        // A member that is down goes first, because it only raises the quorum.
        const next = own.find(({ id }) => !serving.some(({ report }) => report?.metrics?.id === id)) ?? own[0]!;
        log(`- removing ${next.name || next.id}`);
        await removeMember(cluster, pod, next.id, `--endpoints=${voter.url}`);
    }
}
