/** `member replace N`: gives a member a new volume. Its new pod removes the old member ID and joins by itself. */
import type { Cluster } from "../cluster/cluster";
import { wrongMembers } from "../cluster/hashes";
import { hasAlarm, isHealthy, memberAt, quorumSurvives, readView, type Member, type View } from "../cluster/view";
import { awaitSuccessor, deleteVolume } from "../cluster/wait";
import { isCompleted, requestOf, withdraw } from "../recovery/request";
import { confirm, type SafetyOptions } from "../support/confirm";
import { EXIT, Refusal } from "../support/errors";
import { print, say } from "../support/output";

export async function replaceMember(cluster: Cluster, options: SafetyOptions, ordinal: number): Promise<number> {
    const { name, claim } = replaceable(await readView(cluster), ordinal);
    const plan = [
        `This deletes the pod ${name} and its PVC, and with it this member's copy of the data and any quarantined data.`,
        "The other members have a quorum, and the new member copies the data from them.",
    ];
    if (!(await confirm(cluster.name, options, plan))) {
        return EXIT.ok;
    }
    const view = await readView(cluster);
    const member = replaceable(view, ordinal);
    if (member.claim?.metadata?.uid !== claim?.metadata?.uid) {
        throw new Refusal(`${name} has just got another PVC. Next: ${cluster.command("status")}`);
    }
    const isCorrupt = hasAlarm(view, "CORRUPT");
    const wrong = isCorrupt ? await wrongMembers(view) : undefined;
    if (wrong?.length && !wrong.includes(name)) {
        throw new Refusal(
            `the wrong data is not on ${name}, but on ${wrong.join(" and ")}. Next: ${cluster.command("doctor")}`,
        );
    }
    say(`- replacing ${name}`);
    await deleteVolume(cluster, member);
    if (isCorrupt && !(await disarmed(await awaitSuccessor(cluster, member, ({ report }) => report !== undefined)))) {
        const next = cluster.command("doctor");
        print(
            options,
            { replaced: name, next },
            `${name} joins once alarm CORRUPT is off, but the other members do not agree. Next: ${next}`,
        );
        return EXIT.unhealthy;
    }
    const after = await awaitSuccessor(cluster, member, isHealthy);
    // A recovery keeps its request until the last member is back.
    const request = requestOf(after);
    if (request && isCompleted(after, request) && after.members.every(isHealthy)) {
        await withdraw(after, request);
    }
    print(options, { replaced: name }, `${name} has joined with a new volume, and is Ready`);
    return EXIT.ok;
}

/** The new member cannot join under alarm CORRUPT. Disarms it if every member that has data agrees. */
async function disarmed(view: View): Promise<boolean> {
    const withData = view.members.filter(({ report }) => report?.hasData !== false);
    if (!withData.every(({ report }) => report?.hasQuorum) || (await wrongMembers(view))?.length !== 0) {
        return false;
    }
    say("- the other members have the same data: disarming the alarm");
    await view.cluster.etcdctl(withData[0]!.name, ["alarm", "disarm"]);
    return true;
}

function replaceable(view: View, ordinal: number): Member {
    const member = memberAt(view, ordinal);
    if (!view.statefulSet) {
        throw new Refusal(
            "the StatefulSet does not exist, so nothing would recreate the pod. Run pulumi up --refresh.",
        );
    }
    if (!quorumSurvives(view, member)) {
        const why = view.problem
            ? `the other members cannot confirm a quorum (${view.problem})`
            : `the other members would have no quorum without ${member.name}`;
        throw new Refusal(
            `${why}, so this volume may hold the only copy of some writes. Next: ${view.cluster.command("doctor")}`,
        );
    }
    return member;
}
