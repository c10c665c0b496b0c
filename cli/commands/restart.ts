/** `restart`: recreates the members' pods one at a time, and keeps their data. */
import { CONTAINER } from "../../components/etcd-cluster/names";
import type { Cluster } from "../cluster/cluster";
import {
    isHealthy,
    memberAt,
    quorumSurvives,
    readView,
    reasonOf,
    rolloutOf,
    type Member,
    type View,
} from "../cluster/view";
import { awaitSuccessor, awaitView } from "../cluster/wait";
import { confirm, type SafetyOptions } from "../support/confirm";
import { EXIT, Refusal } from "../support/errors";
import { print, say, sayOnce } from "../support/output";

export async function restart(cluster: Cluster, options: SafetyOptions, ordinal?: number): Promise<number> {
    const view = await readView(cluster);
    const chosen = ordinal === undefined ? everyMember(view) : [memberAt(view, ordinal)];
    chosen.forEach((member) => refuseUnsafe(view, member));
    const plan = [`This restarts ${chosen.map(({ name }) => name).join(", then ")}. No data is lost.`];
    const interrupts = isSmall(view) && chosen.some(({ report }) => report?.hasQuorum);
    if (interrupts) {
        plan.push("With fewer than three members, each restart interrupts service.");
    }
    if (!(await confirm(cluster.name, { ...options, yes: options.yes || !interrupts }, plan))) {
        return EXIT.ok;
    }
    for (const member of chosen) {
        say(`- restarting ${member.name}`);
        await stop(cluster, member, ordinal === undefined);
        await awaitSuccessor(cluster, member);
    }
    print(options, { restarted: chosen.map(({ name }) => name) }, "restarted, and Ready again");
    return EXIT.ok;
}

const isSmall = ({ members }: View): boolean => members.length <= 2;

/** The followers, highest ordinal first, and then the leader. */
function everyMember(view: View): Member[] {
    if (rolloutOf(view) === "running") {
        throw new Refusal("a rollout is running. Wait until it has finished, or restart one member by its ordinal.");
    }
    const unhealthy = view.members.find((member) => !isHealthy(member));
    if (unhealthy || view.members.length === 0) {
        const why = unhealthy ? `${unhealthy.name} is not healthy (${reasonOf(unhealthy)})` : "there are no pods";
        throw new Refusal(`${why}. Next: ${view.cluster.command("doctor")}`);
    }
    const leads = ({ report }: Member) => Number(report?.metrics?.role === "leader");
    return [...view.members].sort((a, b) => leads(a) - leads(b) || b.ordinal - a.ordinal);
}

function refuseUnsafe(view: View, member: Member): void {
    const imageOf = (spec?: { containers: { name: string; image?: string }[] }) =>
        spec?.containers.find(({ name }) => name === CONTAINER)?.image;
    const { name, pod, report } = member;
    if (!pod || !view.statefulSet) {
        throw new Refusal(`the pod ${name} or its StatefulSet does not exist. Next: ${view.cluster.command("doctor")}`);
    }
    const isOutdated = pod.metadata?.labels?.["controller-revision-hash"] !== view.statefulSet.status?.updateRevision;
    if (isOutdated && imageOf(pod.spec) !== imageOf(view.statefulSet.spec?.template.spec)) {
        throw new Refusal(
            `${name} would return with another etcd image, without the rollout's checks. Finish or revert that change with pulumi up.`,
        );
    }
    if (report?.hasQuorum && !isSmall(view) && !quorumSurvives(view, member)) {
        throw new Refusal(
            `the other members would have no quorum without ${name}. Next: ${view.cluster.command("doctor")}`,
        );
    }
}

/** Evicts a serving member, so that the API server checks the disruption budget at that instant. */
async function stop(cluster: Cluster, { ordinal, pod }: Member, needsAll: boolean): Promise<void> {
    const report = sayOnce();
    await awaitView(cluster, "a safe moment for the restart", async (view) => {
        const member = memberAt(view, ordinal);
        if (member.pod?.metadata?.uid !== pod!.metadata!.uid) {
            return true;
        }
        if (needsAll && !view.members.every(isHealthy)) {
            return false;
        }
        if (!member.report?.hasQuorum || isSmall(view)) {
            await cluster.remove("pods", pod!);
            return true;
        }
        if (!quorumSurvives(view, member)) {
            return false;
        }
        const { status, stderr } = await cluster.evict(pod!);
        if (/\(Forbidden\)/.test(stderr)) {
            throw new Error(`cannot evict ${member.name}: ${stderr.trim()}`);
        }
        if (status !== 0) {
            report(`waiting: ${stderr.trim()}`);
        }
        return status === 0;
    });
}
