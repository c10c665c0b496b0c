/** Runs of scenarios, one after the other, each on the cluster that the one before has left. */
import assert from "assert";

import type { Scenario } from "./scenarios";
import { World } from "./world";

export class Lane {
    /** Only what a run has left that passed. */
    private world: World | undefined;

    /** One run of a scenario, killed at the point if one is named. Tells whether it was, and the points that were passed. */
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
                "a pod that was not killed has ended by itself",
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
