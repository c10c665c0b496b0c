// `migrate from` joins three members of the chart's newest release, goes back, joins again and finishes.
import assert from "node:assert/strict";

import { checkSnapshot } from "../../../cli/backups/snapshot-file";
import { Chart, FAILED, PAUSED, REFUSED, useChart } from "../../support/chart/chart";
import { NAME } from "../../support/chart/manifests";
import { cliOk } from "../../support/e2e/cli";
import { EtcdView } from "../../support/e2e/etcd";
import { base64 } from "../../support/shell/client";
import { sleep, waitFor } from "../../support/shell/wait";

describe("three members of etcd 3.6.4 with auth", function () {
    const variables = { ETCD_MAX_TXN_OPS: "256" };
    const chart = useChart(this, new Chart({ version: "3.6.4", replicas: 3, auth: true, variables }));
    const readConfig = async () => (await chart.run("pulumi config --json", 0)).stdout;
    let original: string;
    let pause: { endpoint: string; next: string; back: string; traffic: { requests: number } };

    async function join() {
        pause = JSON.parse((await chart.run(`${chart.command} -o json`, PAUSED)).stdout);
        assert.ok(pause.traffic.requests > 0);
        await chart.application.worksAt(pause.endpoint);
    }

    afterEach(() =>
        console.log(`      longest write gap so far: ${Math.round(chart.application.writer.longestGap)} ms`),
    );

    it("shows its plan without a change", async () => {
        original = await readConfig();
        const { changes, method } = JSON.parse((await chart.run(`${chart.command} --dry-run -o json`, 0)).stdout);
        assert.equal(method, "join");
        assert.deepEqual(
            [
                changes.storageSize,
                changes.quotaBackendBytes,
                changes.autoCompaction,
                changes['etcdFlags["max-txn-ops"]'],
            ],
            ["8Gi", "2Gi", "off", "256"],
        );
        assert.match((await chart.run(`${chart.command} --print`, PAUSED)).stdout, /authTokenType: "jwt"/);
        await chart.run(`${chart.command}-missing`, REFUSED);
        assert.equal(await readConfig(), original);
    });

    it("joins, and shows the old members as healthy", async () => {
        const { stack } = chart;
        await join();
        const { members } = JSON.parse(await cliOk(stack, "status -o json"));
        assert.deepEqual(
            members.map(({ health }: { health: string }) => health),
            Array(6).fill("healthy"),
        );
        assert.match(await cliOk(stack, "doctor"), /The old members still serve: shop-etcd-/);
        const table = await stack.kubectl("exec", `${stack.name}-0`, "--", "/toolbox/sh", "/scripts/members.sh");
        assert.equal(table.match(/ 3\.6\.4 .* healthy/g)?.length, 3, table);
    });

    it("refuses pulumi destroy before anything is deleted, even without a preview", async () => {
        const list = () => chart.stack.kubectl("get", "all,configmaps,secrets,networkpolicies,roles", "-o", "name");
        const before = await list();
        assert.match((await chart.stack.destroy()).text, /because it is protected/);
        assert.equal(await list(), before);
    });

    it("goes back, and leaves the stack as it was", async () => {
        await chart.application.worksAt(chart.endpoint);
        assert.match((await chart.run(`${pause.next} --yes`, REFUSED)).text, /STILL HAVE CLIENTS/);
        await chart.run(pause.back, 0);
        assert.deepEqual(
            await chart.memberNames(),
            [0, 1, 2].map((ordinal) => `${NAME}-${ordinal}`),
        );
        await chart.application.worksAt(chart.endpoint);
        assert.equal(await readConfig(), original);
    });

    it("joins again", join);

    it("stops when a controller scales the chart back up", async () => {
        const replicas = () => chart.kubectl("get", "statefulset", NAME, "-o", "jsonpath={.spec.replicas}");
        const controller = async () => {
            await waitFor("the scale-down", async () => (await replicas()) !== "3", { limit: 600, interval: 1000 });
            await chart.kubectl("scale", "statefulset", NAME, "--replicas=3");
        };
        const [{ text }] = await Promise.all([chart.run(pause.next, FAILED), controller()]);
        assert.match(text, /got no client request[^]*was scaled back up to 3/);
        await chart.run(pause.back, REFUSED);
    });

    it("finishes, and its rolling restart fails no request of a gateway client for auth", async () => {
        const headers = { authorization: (await chart.application.logIn())! };
        const body = JSON.stringify({ key: base64("/orders/lock") });
        const answers: string[] = [];
        let isRunning = true;
        const finished = chart.run(`${pause.next} -o json`, 0).finally(() => (isRunning = false));
        const ask = async () => {
            for (const end = Date.now() + 590_000; isRunning && Date.now() < end; await sleep(200)) {
                const request = { method: "POST", headers, body, signal: AbortSignal.timeout(3000) };
                answers.push(
                    await fetch(`${pause.endpoint}/v3/kv/range`, request)
                        .then((answer) => answer.text())
                        .catch(() => ""),
                );
            }
        };
        const [{ stdout }] = await Promise.all([finished, ask()]);
        assert.deepEqual(
            answers.filter((answer) => /auth|token|permission/.test(answer)),
            [],
        );
        assert.ok(answers.at(-1)!.includes(base64("held")));
        await checkSnapshot(JSON.parse(stdout).snapshot);
        await chart.isRetired();
        await (await EtcdView.of(chart.stack)).complete(3);
        await chart.application.worksAt(pause.endpoint);
        assert.doesNotMatch(await chart.stack.exported(), /"protect": true/);
    });

    it("has never stopped the writes for three seconds", () => {
        assert.ok(chart.application.writer.longestGap < 3000);
    });
});
