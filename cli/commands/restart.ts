/** `restart`: recreates the members' pods one at a time, and keeps their data. */
import type { Cluster } from "../cluster/cluster";
import { readView } from "../cluster/view";
import { carryOut, type SafetyOptions } from "../plans/plan";
import { planRestart } from "../plans/repairs";
import { restartInTurn } from "../procedures/rolling-restart";

export async function restart(cluster: Cluster, options: SafetyOptions, ordinal?: number): Promise<number> {
    const view = await readView(cluster);
    const plan = planRestart(view, ordinal);
    return carryOut(cluster, options, plan, async () => {
        await restartInTurn(view, plan, ordinal === undefined);
        return { value: { restarted: plan.steps.map(({ member }) => member) }, text: "restarted, and Ready again" };
    });
}
