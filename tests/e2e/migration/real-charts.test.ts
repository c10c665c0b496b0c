// `migrate from` with values that real installations of the chart use, and with users who do not wait for its pause.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { ETCD } from "../../../tools/toolchain/pins";
import { Chart, FAILED, PAUSED, REFUSED, useChart } from "../../support/chart/chart";
import { NAME } from "../../support/chart/manifests";
import { readValues } from "../../support/chart/values";
import { cliOk, diagnosed, killedWhen } from "../../support/e2e/cli";
import { failingAt } from "../../support/e2e/faulty-kubectl";
import { sleep, waitFor } from "../../support/shell/wait";

describe("a chart with long election timeouts", function () {
    const chart = useChart(this, new Chart({ ...readValues("slow-network"), leaseSeconds: 900 }, { replicas: 1 }));

    it("is refused by a dry run for what only the preview finds", async () => {
        const before = (await chart.run("pulumi config --json", 0)).stdout;
        const { text } = await chart.run(`pulumi config set replcas 3 && ${chart.command} --dry-run`, REFUSED);
        assert.match(text, /replcas[^]*The preview refuses the settings/);
        assert.equal((await chart.run("pulumi config rm replcas && pulumi config --json", 0)).stdout, before);
    });

    it("is joined and removed, and keeps both flags", async () => {
        const { endpoint, next } = JSON.parse((await chart.run(`${chart.command} -o json`, PAUSED)).stdout);
        await chart.application.worksAt(endpoint);
        await chart.run(next, 0);
        await chart.application.worksAt(endpoint);
        const variables = await chart.stack.kubectl("exec", `${chart.stack.name}-0`, "-c", "etcd", "--", "env");
        assert.match(variables, /^ETCD_ELECTION_TIMEOUT=25000$/m);
        assert.match(variables, /^ETCD_HEARTBEAT_INTERVAL=500$/m);
    });
});

describe("a chart with small volumes and a member that is down, copied to the newest etcd", function () {
    const values = { ...readValues("small-volumes"), leaseSeconds: 900 };
    const chart = useChart(this, new Chart(values, { version: ETCD }));
    const etcdctl = (words: string) => cliOk(chart.stack, `etcdctl -- ${words}`);
    const assertFrozen = () => assert.rejects(chart.inPod("etcdctl put late x"), /database space exceeded/);
    let lease: string;
    let pause: { endpoint: string; next: string; back: string; verified: string[] };

    it("shows what it will use, and uses less after the command that it prints", async () => {
        await chart.kubectl("set", "image", `pod/${NAME}-2`, "etcd=localhost/missing:1");
        await chart.kubectl("wait", "--for=condition=Ready=false", `pod/${NAME}-2`, "--timeout=3m");
        const { text } = await chart.run(`${chart.command} --dry-run`, 0);
        assert.match(text, /Method: a copy .* repair shop-etcd-2 first[^]*16896Mi and a memory limit of 41216Mi/);
        await chart.run(/pulumi config set quotaBackendBytes .*/.exec(text)![0], 0);
    });

    it("stays frozen when a run fails after the applications have moved", async () => {
        const { stack, namespace } = chart;
        lease = (await chart.inPod("etcdctl lease grant 3600")).split(" ")[1]!;
        await chart.inPod(`etcdctl put /lock held --lease=${lease}; etcdctl put /done x`);
        const isReady = async () => {
            await sleep(1000);
            return stack.kubectl("get", "statefulset", stack.name, "-o", "jsonpath={.status.readyReplicas}");
        };
        await killedWhen(stack, `migrate from ${namespace}/${NAME} --yes`, isReady);
        await waitFor("the copy to serve", () => etcdctl("del /done"), { interval: 2000 });
        // The lease's application has moved, so it ends on the old cluster.
        await chart.inPod(`etcdctl lease revoke ${lease}`);

        const { text } = await chart.run(chart.command, FAILED, failingAt(stack, '" pulumi up "*'));
        assert.match(text, /WRITES STAY STOPPED/);
        await assertFrozen();
    });

    it("goes forward, and keeps the deletion and the lease", async () => {
        pause = JSON.parse((await chart.run(`${chart.command} -o json`, PAUSED)).stdout);
        assert.match(pause.verified.join(), /in use already.*: .done/);
        assert.equal(await etcdctl("get /done"), "");
        assert.match(await etcdctl(`lease timetolive ${lease} --keys`), /remaining.*.lock/);
        await assertFrozen();
        await chart.application.worksAt(pause.endpoint);
        assert.match(await cliOk(chart.stack, "doctor"), /A copy of etcd-cluster migrate from is unfinished/);
    });

    it("has the chart's placement, and volumes of the chart's size", async () => {
        const { spec } = JSON.parse(await chart.stack.kubectl("get", "statefulset", chart.stack.name, "-o", "json"));
        const { nodeSelector, tolerations, affinity, imagePullSecrets } = spec.template.spec;
        assert.deepEqual(
            { nodeSelector, tolerations, affinity: { nodeAffinity: affinity.nodeAffinity }, imagePullSecrets },
            values.pod,
        );
        assert.equal(spec.volumeClaimTemplates[0].spec.resources.requests.storage, "2Gi");
    });

    it("refuses a kubeconfig that the provider does not use", async () => {
        const { stack } = chart;
        const elsewhere = path.join(path.dirname(stack.kubeconfig), "elsewhere");
        const text = fs.readFileSync(stack.kubeconfig, "utf8");
        fs.writeFileSync(elsewhere, text.replace(/https:\/\/[^"\s]+/, "$&/another-cluster"));
        for (const line of [pause.back, pause.next, "etcd-cluster rotate root-password"]) {
            assert.match((await chart.run(`${line} --kubeconfig ${elsewhere}`, REFUSED)).text, /but the provider/);
        }
    });

    it("refuses objects that only have the names of those that it began on", async () => {
        const { stack } = chart;
        const state = await stack.exported();
        const uid = await stack.kubectl(
            "get",
            "configmap",
            `${stack.name}-formation`,
            "-o",
            "jsonpath={.metadata.uid}",
        );
        await stack.imported(state.replaceAll(uid, "uid-on-another-cluster"));
        for (const line of [pause.back, pause.next]) {
            assert.match((await chart.run(line, REFUSED)).text, /is not the one that stack \S+ has created/);
        }
        await stack.imported(state);
        await assertFrozen();
    });

    it("finishes, and keeps the key whose lease has ended only on the old cluster", async () => {
        assert.match((await chart.run(pause.next, 0)).text, /kept while their leases live here \(1\): .lock/);
        assert.equal(await etcdctl("get /lock --print-value-only"), "held\n");
        await diagnosed(chart.stack, undefined);
        await chart.isRetired();
        await chart.application.worksAt(pause.endpoint);
    });
});
