/** `restart`: recreates the members' pods one at a time, and keeps their data. */
import type { Command } from "commander";

import type { Cluster } from "../../cluster/cluster";
import { fetchObstacles } from "../../cluster/obstacles";
import { readView } from "../../cluster/view";
import { add, confirmed, ordinal } from "../../command-line";
import { carryOut, type SafetyOptions } from "../../terminal/plan";
import { planRestart } from "./plan";
import { restartInTurn } from "./restart";

export function addRestart(program: Command): void {
    confirmed(
        add(
            program,
            "restart",
            "Restarts the members one at a time, the leader last. No data is lost.",
            ["restart", "restart 1"],
            restart,
        ),
    ).argument("[ordinal]", "restart only this member, healthy or not", ordinal);
}

async function restart(cluster: Cluster, options: SafetyOptions, ordinal?: number): Promise<number> {
    const view = await fetchObstacles(await readView(cluster));
    const plan = planRestart(view, ordinal);
    return carryOut(cluster, options, plan, async () => {
        await restartInTurn(view, plan, ordinal === undefined);
        return { value: { restarted: plan.steps.map(({ member }) => member) }, text: "restarted, and Ready again" };
    });
}
