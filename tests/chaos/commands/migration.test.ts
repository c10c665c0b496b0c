// Takes `migrate from` and `migrate back` through the situations of commands.test.ts. A migration uses up its source, so each gets a new one.
import assert from "node:assert/strict";

import { Chart, PAUSED, useChart } from "../../support/chart/chart";
import { NAME } from "../../support/chart/manifests";
import { shell } from "../../support/e2e/cli";
import { killedAfterChange, withoutExec } from "../../support/e2e/faulty-kubectl";
import type { EtcdStack } from "../../support/e2e/stack";

const BACK = "etcd-cluster migrate back";
const MOST_CHANGES = 20;

/** Runs the command line in some way, which need not bring it to its end. */
type Situation = (chart: Chart, line: string, isDone: () => Promise<boolean>) => Promise<unknown>;

const run = (stack: EtcdStack, line: string) => shell(stack, `${line} --yes`);

async function readStage({ stack }: Chart): Promise<string | undefined> {
    const { stdout } = await shell(stack, "pulumi config get stack:procedure");
    return /"stage":"(\w+)"/.exec(stdout)?.[1];
}

const SITUATIONS: Record<string, Situation> = {
    // Each run gets one call further than the last. The count starts again at a new stage, where a run skips the earlier calls.
    "is killed after each changing call": async (chart, line, isDone) => {
        for (let changes = 1; !(await isDone());) {
            const before = await readStage(chart);
            const killer = killedAfterChange(chart.stack, changes);
            const { stdout, stderr } = await run(killer.stack, line);
            // A run that skips finished steps may need fewer calls than that.
            assert.ok(killer.hasKilled() ? changes < MOST_CHANGES : await isDone(), stderr + stdout);
            changes = before === (await readStage(chart)) ? changes + 1 : 1;
        }
    },
    "runs twice at once": ({ stack }, line) => Promise.all([run(stack, line), run(stack, line)]),
    // Before the first run, an update would create an ordinary cluster.
    "runs beside pulumi up": async (chart, line) =>
        Promise.all([(await readStage(chart)) && chart.stack.up(), run(chart.stack, line)]),
    "runs while exec fails for the old members": ({ stack }, line) => run(withoutExec(stack, NAME, 120), line),
    "runs while exec fails for the new members": ({ stack }, line) => run(withoutExec(stack, stack.name, 120), line),
};

for (const [method, version] of Object.entries({ join: "3.6.4", copy: "3.5.14" })) {
    for (const [title, situation] of Object.entries(SITUATIONS)) {
        describe(`etcd-cluster: migrate from, as a ${method} that ${title}`, function () {
            const chart = useChart(
                this,
                new Chart({ version, replicas: 1, auth: true, leaseSeconds: 3600 }, { replicas: 1 }),
            );

            async function reach(stage: string | undefined, line: string) {
                const isDone = async () => (await readStage(chart)) === stage;
                await situation(chart, line, isDone);
                if (!(await isDone())) {
                    await chart.run(line, stage ? PAUSED : 0);
                }
            }

            it("pauses", () => reach("paused", chart.command));

            it("goes back", async () => {
                await reach(undefined, BACK);
                assert.deepEqual(await chart.memberNames(), [`${NAME}-0`]);
                await chart.application.worksAt(chart.endpoint);
            });

            it("finishes", async () => {
                const { endpoint } = JSON.parse((await chart.run(`${chart.command} -o json`, PAUSED)).stdout);
                await chart.application.worksAt(endpoint);
                await reach(undefined, chart.command);
                await chart.isRetired();
                await chart.application.worksAt(endpoint);
            });
        });
    }
}
