/** `recover`: restarts the cluster from one surviving member, after a quorum is lost for good. */
import type { Command } from "commander";

import type { Cluster } from "../../cluster/cluster";
import { disrupt } from "../../cluster/lock";
import { fetchObstacles } from "../../cluster/obstacles";
import { createRequest, newNonce } from "../../cluster/recovery-request";
import { readView, memberReason, type Member } from "../../cluster/view";
import { add, memberOption } from "../../command-line";
import { follow, resume } from "../../recovery/follow";
import { replacing } from "../../recovery/options";
import { RECOVER, resumable, type RecoveryOptions } from "../../recovery/plan";
import { log, table } from "../../terminal/output";
import { carryOut, refuseIfChanged } from "../../terminal/plan";
import { planRecovery } from "./plan";

export function addRecover(program: Command): void {
    replacing(
        add(
            program,
            "recover",
            "Restarts the cluster from one member after a quorum is lost for good. Writes that this member had not received are lost.",
            ["recover --dry-run", "recover --replace 0,1"],
            recover,
        ).addOption(memberOption("the newest voter")),
    );
}

async function recover(cluster: Cluster, options: RecoveryOptions): Promise<number> {
    const view = await readView(cluster);
    const earlier = resumable(view, RECOVER, options);
    if (earlier) {
        return resume(view, earlier, options);
    }
    const plan = planRecovery(await fetchObstacles(view), options);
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
