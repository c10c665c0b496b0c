/** Recreates the members' pods one at a time, and keeps their data. */
import { poll } from "../../../components/etcd-cluster/for-cli";
import type { Cluster } from "../../cluster/cluster";
import { isHealthy, mayBeServing } from "../../cluster/evidence";
import { disrupt } from "../../cluster/lock";
import { fetchObstacles } from "../../cluster/obstacles";
import { memberNamed, type Member, type View } from "../../cluster/view";
import { awaitSuccessor, LIMIT_MINUTES } from "../../cluster/wait";
import { afterFirstChange } from "../../terminal/errors";
import { log, logOnce } from "../../terminal/output";
import { refuseIfChanged, type Plan, type Step } from "../../terminal/plan";
import { isSmall, planRestart } from "./plan";

/** Carries out a plan of `planRestart`. With `needsAll`, each restart waits until every member is healthy. */
export async function restartInTurn(view: View, plan: Plan, needsAll: boolean): Promise<void> {
    const { cluster } = view;
    for (const [index, step] of plan.steps.entries()) {
        log(`- restarting ${step.member}`);
        await stop(cluster, plan, step, needsAll).catch(afterFirstChange(index > 0));
        await awaitSuccessor(cluster, memberNamed(view, step.member!));
    }
}

/** Returns once the confirmed pod is being stopped or gone, even if another process has deleted it. */
async function stop(cluster: Cluster, plan: Plan, step: Step, needsAll: boolean): Promise<void> {
    const report = logOnce();
    const decide = async (view: View) => {
        const member = memberNamed(view, step.member!);
        if (member.pod?.metadata?.uid !== step.pod) {
            return async () => true;
        }
        if (needsAll && !view.members.every(isHealthy)) {
            return "every member must be healthy";
        }
        refuseIfChanged({ ...plan, steps: [step] }, planRestart(await fetchObstacles(view), member.ordinal));
        return () => stopNow(view, member, report);
    };
    const timing = { everyMs: 5000, limitMs: LIMIT_MINUTES * 60_000 };
    if (!(await poll(timing, () => disrupt(cluster, `restart ${step.member}`, decide)))) {
        throw new Error(
            `${step.member} could not be evicted within ${LIMIT_MINUTES} min. Next: ${cluster.command("doctor")}`,
        );
    }
}

/** Evicts a member that may be serving, so that the API server checks the disruption budget at that instant. */
async function stopNow(view: View, member: Member, report: (line: string) => void): Promise<boolean> {
    if (isSmall(view) || !mayBeServing(member)) {
        await view.cluster.remove("pods", member.pod!);
        return true;
    }
    const { status, stderr } = await view.cluster.evict(member.pod!);
    if (/\(Forbidden\)/.test(stderr)) {
        throw new Error(`cannot evict ${member.name}: ${stderr.trim()}`);
    }
    if (status !== 0) {
        report(`waiting: ${stderr.trim()}`);
    }
    return status === 0;
}
