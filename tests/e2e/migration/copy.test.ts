// `migrate from` copies a snapshot of a source that cannot be joined.
import assert from "node:assert/strict";

import { Chart, FAILED, PAUSED, REFUSED, useChart } from "../../support/chart/chart";
import { NAME } from "../../support/chart/manifests";
import { cliOk, killedWhen } from "../../support/e2e/cli";
import { EtcdView } from "../../support/e2e/etcd";
import { withoutExec } from "../../support/e2e/faulty-kubectl";
import { sleep } from "../../support/shell/wait";

const LEASE_SECONDS = 900;

describe("three members of etcd 3.5.14 with TLS and auth", function () {
    const values = { version: "3.5.14", replicas: 3, auth: true, tls: true, hasPreStop: true };
    const chart = useChart(this, new Chart({ ...values, leaseSeconds: LEASE_SECONDS }));
    const read = (key: string) => cliOk(chart.stack, `etcdctl -- get ${key}`);
    let frozenAt: number;
    let pause: { endpoint: string; next: string; verified: string[] };

    it("is refused while an alarm would fail its liveness probe", async () => {
        assert.match((await chart.run(chart.command, REFUSED)).text, /preStop hook[^]*livenessProbe.enabled=false/);
        // The real chart's members add themselves again after its hook has run. These do not, so the chart is installed again.
        await chart.remove();
        await chart.create({ hasLivenessProbe: false });
    });

    it("stays frozen when the command is killed", async () => {
        const { stack, namespace } = chart;
        await chart.inPod(
            "etcdctl put /deleted x; etcdctl put /deleted-later x; etcdctl put /leased x --lease=$(etcdctl lease grant 3600 | cut -d ' ' -f 2)",
        );
        const hasRestored = async () => {
            await sleep(3000);
            return stack.kubectl("get", "configmap", `${stack.name}-formation`, "-o", "jsonpath={.data.recovered}");
        };
        await killedWhen(stack, `migrate from ${namespace}/${NAME} --yes`, hasRestored);
        frozenAt = Date.now();
        await assert.rejects(chart.inPod("etcdctl put late x"), /database space exceeded/);
    });

    it("repeats the deletions since the snapshot, and leaves a lease that has ended there to expire here", async () => {
        const lease = BigInt(/"Lease" : (\d+)/.exec(await chart.inPod("etcdctl get /leased -w fields"))![1]!).toString(
            16,
        );
        await chart.inPod(`etcdctl del /deleted; etcdctl lease revoke ${lease}`);
        pause = JSON.parse((await chart.run(`${chart.command} -o json`, PAUSED)).stdout);
        assert.match(
            pause.verified.join(),
            /now here too \(1\): .deleted,.*while their leases live here \(1\): .leased/,
        );
        assert.deepEqual([await read("/deleted"), await read("/leased")], ["", "/leased\nx\n"]);
        await (await EtcdView.of(chart.stack)).complete(3);
        await chart.application.worksAt(pause.endpoint);
        assert.match(pause.next, / --stack \S+test /, "another stack may be selected after the pause");
    });

    it("keeps all old members through five frozen minutes", async () => {
        await sleep(Math.max(0, frozenAt + 300_000 - Date.now()));
        assert.match(await chart.kubectl("get", "pods", "--no-headers"), /^(\S+ +0.1 +Running +0 .*\n?){3}$/);
        assert.equal((await chart.memberNames()).length, 3);
    });

    it("finishes, with a deletion from during the pause", async () => {
        await chart.inPod("etcdctl del /deleted-later");
        assert.match((await chart.run(pause.next, 0)).text, /deletes them here too \(1\): .deleted-later/);
        assert.equal(await read("/deleted-later"), "");
        await chart.isRetired();
        await chart.application.worksAt(pause.endpoint);
    });
});

describe("a copy with the wrong key of the root password's Secret", function () {
    const values = { version: "3.5.14", replicas: 1, auth: true, leaseSeconds: LEASE_SECONDS };
    const chart = useChart(this, new Chart(values, { rootPasswordSecret: "root" }));

    it("fails before it stops any write", async () => {
        await chart.stack.kubectl(
            "create",
            "secret",
            "generic",
            "root",
            "--from-literal=etcd-root-password=new-password",
        );
        const { text } = await chart.run(chart.command, FAILED);
        assert.match(text, /no password in the key 'password'[^]*writes were not stopped/);
        await chart.application.worksAt(chart.endpoint);
    });

    it("succeeds in the next run after the correction", async () => {
        await chart.stack.configure({ rootPasswordSecretKey: "etcd-root-password" });
        const { endpoint } = JSON.parse((await chart.run(`${chart.command} -o json`, PAUSED)).stdout);
        await chart.application.worksAt(endpoint);
    });
});

describe("one member of etcd 3.5.14 without auth", function () {
    const chart = useChart(
        this,
        new Chart({ version: "3.5.14", replicas: 1, auth: false, leaseSeconds: LEASE_SECONDS }),
    );
    let printed: string;

    it("takes writes again after a failed upload", async () => {
        const { text } = await chart.run(chart.command, FAILED, withoutExec(chart.stack, "--stdin"));
        assert.match(text, /To undo: etcd-cluster migrate back[^]*takes writes again/);
        await chart.application.worksAt(chart.endpoint);
        printed = /Fix the cause, and run: (.*)/.exec(text)![1]!;
    });

    it("is copied by the commands that the failure has printed", async () => {
        const [back, again] = printed.split(" && ") as [string, string];
        await chart.run(back, 0);
        assert.match((await chart.run(again, PAUSED)).text, /This is an outage[^]*The copy is complete/);
    });

    it("goes back, and names the new writes that this loses", async () => {
        await cliOk(chart.stack, "etcdctl -- put /only-here x");
        assert.match((await chart.run("etcd-cluster migrate back", 0)).text, /LOST \(1\): .only-here/);
        await chart.application.worksAt(chart.endpoint);
        console.log(`      longest write gap: ${Math.round(chart.application.writer.longestGap / 1000)} s`);
    });
});
