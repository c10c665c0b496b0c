// The config keys for other sources, with the commands in docs/migration.md.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { Chart, useChart } from "../../support/chart/chart";
import { NAME } from "../../support/chart/manifests";
import { EtcdView } from "../../support/e2e/etcd";
import { runbook, typed, typedIn } from "../../support/runbook";

const DOCUMENT = "docs/migration.md";

describe("a cluster that is migrated with config keys", function () {
    const chart = useChart(
        this,
        new Chart({ version: "3.6.4", replicas: 1, auth: false, leaseSeconds: 900 }, { replicas: 1, auth: "false" }),
    );
    const [join, end, back] = runbook("Migrate without downtime", DOCUMENT) as [string, string, string];
    const setJoin = () =>
        join.replace(/http:\S+/, `http://${NAME}-0.${NAME}-headless.${chart.namespace}.svc.cluster.local:2379`);

    it("keeps its quorum when the user destroys the new stack, or ends the join too early", async () => {
        await typed(chart.stack, setJoin());
        await assert.rejects(typed(chart.stack, "pulumi destroy"), /because it is protected/);
        await assert.rejects(typed(chart.stack, end), /joinExisting cannot be removed/);
        await chart.application.worksAt(chart.endpoint);
    });

    it("serves alone again after migrate back and the cleanup that it prints", async () => {
        const cleanup = /To clean up: (.*)/.exec(await typed(chart.stack, back))![1]!;
        await assert.rejects(typed(chart.stack, back), /only the cleanup remains.*pulumi destroy --stack/s);
        await chart.run(cleanup, 0);
        assert.deepEqual(await chart.memberNames(), [`${NAME}-0`]);
        await chart.application.worksAt(chart.endpoint);
    });

    it("is copied with a snapshot", async () => {
        const directory = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "snapshot-"));
        await chart.application.stop();
        const save = `etcdctl snapshot save /bitnami/etcd/copy.db >&2 && busybox base64 /bitnami/etcd/copy.db`;
        fs.writeFileSync(path.join(directory, "snapshot.db"), await chart.inPod(save), "base64");
        await typedIn(directory, chart.stack, ...runbook("Migrate with a snapshot", DOCUMENT));
        assert.deepEqual(await chart.application.writer.lost((await EtcdView.of(chart.stack)).endpoint), []);
    });
});
