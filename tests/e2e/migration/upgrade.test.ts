// A migration that version 0.4.0 has paused can be undone and finished. Needs the history of the repository.
import assert from "node:assert/strict";

import { Chart, PAUSED, useChart } from "../../support/chart/chart";
import { NAME } from "../../support/chart/manifests";
import { FORMATS, programOf } from "../../support/e2e/earlier-programs";

for (const [method, version] of Object.entries({ join: "3.6.4", copy: "3.5.14" })) {
    describe(`a ${method} that format 6 has paused`, function () {
        const values = { version, replicas: 1, auth: false, leaseSeconds: 3600 };
        const chart = useChart(this, new Chart(values, { replicas: 1 }));

        async function pause(): Promise<{ endpoint: string; next: string; back: string }> {
            const line = `cd ${await programOf(FORMATS[6])} && cli/bin/${chart.command} -o json`;
            return JSON.parse((await chart.run(line, PAUSED)).stdout);
        }

        it("is undone, after the update that the refusal names", async () => {
            const { back } = await pause();
            assert.match((await chart.run(back, 3)).text, /Run pulumi up .*with this version/);
            await chart.stack.upped();
            await chart.run(back, 0);
            assert.deepEqual(await chart.memberNames(), [`${NAME}-0`]);
            await chart.application.worksAt(chart.endpoint);
        });

        it("is finished, after the update that the new version needs", async () => {
            const { endpoint, next } = await pause();
            await chart.application.worksAt(endpoint);
            await chart.stack.upped();
            await chart.run(next, 0);
            await chart.isRetired();
            await chart.application.worksAt(endpoint);
        });
    });
}
