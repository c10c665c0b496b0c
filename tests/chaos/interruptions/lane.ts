/** Runs scenarios one after another, each on the cluster that the previous run left. */
import assert from "node:assert/strict";

import type { Scenario } from "./scenarios";
import { World } from "./world";

export class Lane {
    /** Kept only after a run that passed. */
    private world: World | undefined;

    /**
     * Runs a scenario once, with a kill at `point` if given. Returns whether the kill happened, and the points passed.
     */
    async goThrough(scenario: Scenario, point?: string): Promise<{ struck: boolean; points: string[] }> {
        const world = await this.worldOf(scenario);
        const { cluster, points } = world;
        try {
            await scenario.prepare(world);
            const writer = world.writer();
            if (scenario.quiet) {
                await cluster.waitFor("some writes", () => writer.acknowledged.size > 5);
                await world.collect(writer);
            }
            const restarts = new Map(cluster.pods.map((pod) => [pod, pod.restarts]));
            points.forget();
            const struck = await points.strike(point ?? "", scenario.struck, () => scenario.run(world));
            const passed = points.passed(scenario.struck);
            await world.judge(scenario.becomes ?? scenario.size, scenario.quiet ? world.writer() : writer);
            const again = cluster.pods.filter((pod) => pod !== struck && pod.restarts > (restarts.get(pod) ?? 0));
            assert.deepEqual(
                again.map(({ name }) => name),
                [],
                "a pod restarted without being killed",
            );
            return { struck: struck !== undefined, points: passed };
        } catch (error) {
            const report = cluster.report();
            await this.forget();
            await world.end();
            (error as Error).message += `\n${report}`;
            throw error;
        }
    }

    async forget(): Promise<void> {
        const { cluster } = this.world ?? {};
        this.world = undefined;
        await cluster?.destroy();
    }

    private async worldOf({ size }: Scenario): Promise<World> {
        if (this.world?.replicas !== size) {
            await this.forget();
            this.world = await World.make(size);
        }
        return this.world;
    }
}
