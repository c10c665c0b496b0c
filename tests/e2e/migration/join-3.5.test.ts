// The chart's last release with etcd 3.5 can be joined: the result survives the upgrade to 3.6, which reads the members differently.
import assert from "node:assert/strict";

import { PREVIOUS_ETCD } from "../../../tools/toolchain/pins";
import { Chart, PAUSED, useChart } from "../../support/chart/chart";
import { cliOk } from "../../support/e2e/cli";
import { waitFor } from "../../support/shell/wait";

describe("one member of etcd 3.5.21 without auth", function () {
    // With a short log, the new members get the old member's database instead of replaying its entries.
    const variables = { ETCD_SNAPSHOT_COUNT: "100", ETCD_EXPERIMENTAL_SNAPSHOT_CATCHUP_ENTRIES: "100" };
    const chart = useChart(this, new Chart({ version: "3.5.21", replicas: 1, auth: false, variables }));
    const states = async (): Promise<string[]> =>
        JSON.parse(await cliOk(chart.stack, "status -o json")).members.map(
            ({ version, health }: never) => `${version} ${health}`,
        );
    let pause: { endpoint: string; next: string };

    it("is joined by three members", async () => {
        pause = JSON.parse((await chart.run(`${chart.command} -o json`, PAUSED)).stdout);
        assert.deepEqual(await states(), [...Array(3).fill("3.5.37 healthy"), "3.5.21 healthy"]);
    });

    it("is joined again after the chart's hook for helm upgrade has removed the new members", async () => {
        await chart.inPod(
            `for id in $(etcdctl member list | grep -v ", shop-etcd-" | cut -d , -f 1); do etcdctl member remove "$id"; done`,
        );
        const haveRejoined = async () => (await states()).every((state) => state.endsWith(" healthy"));
        await waitFor("the new members", haveRejoined, { limit: 600, interval: 10_000 });
        await chart.stack.kubectl("wait", "--for=condition=Ready", "pods", "-l", "app=etcd", "--timeout=2m");
        await chart.application.worksAt(pause.endpoint);
    });

    it("is removed", async () => {
        assert.match((await chart.run(pause.next, 0)).stdout, /migrate tls generated[^]*Enable backups/);
        await chart.isRetired();
        console.log(`      longest write gap: ${Math.round(chart.application.writer.longestGap)} ms`);
    });

    it("does not return in an upgrade to 3.6, and no member becomes a learner again", async () => {
        await chart.stack.configure({ version: PREVIOUS_ETCD });
        await chart.stack.upped();
        assert.deepEqual(await states(), Array(3).fill(`${PREVIOUS_ETCD} healthy`));
        for (const ordinal of [0, 1, 2]) {
            assert.match(await cliOk(chart.stack, `etcdctl --member ${ordinal} -- member list`), /^(.*, false\n){3}$/);
        }
        await chart.application.worksAt(pause.endpoint);
    });
});
