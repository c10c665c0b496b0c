/** `recover`: restarts the cluster from one surviving member, after a quorum is lost for good. */
import type { Cluster } from "../cluster/cluster";
import { disrupt } from "../cluster/lock";
import { createRequest, newNonce } from "../cluster/recovery-request";
import { readView, memberReason, type Member } from "../cluster/view";
import { carryOut, refuseIfChanged } from "../plans/plan";
import { planRecovery, RECOVER, resumable, type RecoveryOptions } from "../plans/recoveries";
import { follow, resume } from "../recovery/follow";
import { log, table } from "../support/output";

export async function recover(cluster: Cluster, options: RecoveryOptions): Promise<number> {
    const view = await readView(cluster);
    const earlier = resumable(view, RECOVER, options);
    if (earlier) {
        return resume(view, earlier, options);
    }
    const plan = planRecovery(view, options);
    log(table([["NAME", "RAFT-INDEX", "REVISION", "STATE"], ...view.members.map(memberRow)]));
    return carryOut(cluster, options, plan, async () => {
        const request = { request: `${plan.target.ordinal} ${newNonce()}`, purpose: RECOVER };
        await disrupt(cluster, RECOVER, (current) => {
            refuseIfChanged(plan, planRecovery(current, options));
            return () => createRequest(current, request);
        });
        log("- requested. A quorum has one minute to veto. Ctrl-C does not stop the recovery.");
        return follow(cluster, request, plan);
    });
}

function memberRow(member: Member): string[] {
    const { name, report } = member;
    const state = report && !report.hasData ? "empty volume" : memberReason(member).text.split(/[.;] /)[0]!;
    return [name, String(report?.metrics?.raftIndex ?? "-"), String(report?.metrics?.revision ?? "-"), state];
}
