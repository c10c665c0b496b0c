/** `member replace N`: gives a member a new volume. Its new pod removes the old member ID and joins by itself. */
import type { Command } from "commander";

import type { Cluster } from "../../cluster/cluster";
import { isHealthy } from "../../cluster/evidence";
import { fetchHashes, wrongMembers } from "../../cluster/hashes";
import { disrupt } from "../../cluster/lock";
import { fetchObstacles } from "../../cluster/obstacles";
import { isCompleted, findRequest, withdraw } from "../../cluster/recovery-request";
import { hasAlarm, memberAt, readView, type View } from "../../cluster/view";
import { awaitSuccessor, deleteVolume } from "../../cluster/wait";
import { add, confirmed, ordinal } from "../../command-line";
import { EXIT } from "../../terminal/errors";
import { log } from "../../terminal/output";
import { carryOut, refuseIfChanged, type Result, type SafetyOptions } from "../../terminal/plan";
import { planReplacement } from "./plan";

export function addMember(program: Command): void {
    const member = program.command("member").description("Replaces a member");
    confirmed(
        add(
            member,
            "replace",
            "Deletes a member's volume and pod, and waits until it has joined again. It refuses unless the other members keep a quorum.",
            ["member replace 1"],
            replaceMember,
        ),
    ).argument("<ordinal>", "the number at the end of the pod's name", ordinal);
}

async function replaceMember(cluster: Cluster, options: SafetyOptions, ordinal: number): Promise<number> {
    const planFor = async (view: View) => planReplacement(await fetchObstacles(await fetchHashes(view)), ordinal);
    const plan = await planFor(await readView(cluster));
    return carryOut(cluster, options, plan, async () => {
        const before = await disrupt(cluster, `member replace ${ordinal}`, async (view) => {
            refuseIfChanged(plan, await planFor(view));
            return async () => {
                log(`- replacing ${memberAt(view, ordinal).name}`);
                await deleteVolume(cluster, memberAt(view, ordinal));
                return view;
            };
        });
        return awaitReplacement(before, ordinal);
    });
}

async function awaitReplacement(before: View, ordinal: number): Promise<Result> {
    const { cluster } = before;
    const member = memberAt(before, ordinal);
    const value = { replaced: member.name };
    const started = () => awaitSuccessor(cluster, member, ({ report }) => report !== undefined);
    if (hasAlarm(before, "CORRUPT") && !(await tryDisarm(await fetchHashes(await started())))) {
        const next = cluster.command("doctor");
        const text = `${member.name} joins once alarm CORRUPT is off, but the other members do not agree. Next: ${next}`;
        return { value: { ...value, next }, text, code: EXIT.unhealthy };
    }
    const after = await awaitSuccessor(cluster, member);
    // A recovery keeps its request until the last member is back.
    const request = findRequest(after);
    if (request && isCompleted(after, request) && after.members.every(isHealthy)) {
        await withdraw(after, request);
    }
    return { value, text: `${member.name} has joined with a new volume, and is Ready` };
}

/** Disarms alarm CORRUPT, which blocks the new member's join, if all members with data have the same hash. Returns whether it is off. */
async function tryDisarm(view: View): Promise<boolean> {
    if (view.membership && !hasAlarm(view, "CORRUPT")) {
        return true;
    }
    const withData = view.members.filter(({ report }) => report?.hasData !== false);
    if (!withData.every(({ hash }) => hash) || wrongMembers(view)?.length !== 0) {
        return false;
    }
    log("- the other members have the same data: disarming the alarm");
    await view.cluster.etcdctl(withData[0]!.name, ["alarm", "disarm"]);
    return true;
}
