// What `etcd-cluster doctor` says about a healthy cluster whose alerts are ignored, or whose clients are rejected.
import assert from "node:assert/strict";

import type { Note } from "../../../cli/features/doctor/rejected-clients";
import { cli, cliOk } from "../../support/e2e/cli";
import { define, PROMETHEUS_TYPES, undefine } from "../../support/e2e/definitions";
import { kubectlWith } from "../../support/e2e/kubectl";
import { EtcdStack } from "../../support/e2e/stack";
import { waitFor } from "../../support/shell/wait";

const TYPES = ["prometheuses.monitoring.coreos.com", ...PROMETHEUS_TYPES];

describe("etcd-cluster doctor on a healthy cluster", () => {
    let stack: EtcdStack;
    const doctor = async () =>
        JSON.parse(await cliOk(stack, "doctor -o json")) as { notes: Note[]; checklist: string[] };
    const alertsItem = async () => (await doctor()).checklist.find((item) => item.includes("alerts"));

    before(async () => {
        await define(process.env.TEST_PROMETHEUS_OPERATOR!, TYPES);
        stack = await EtcdStack.create({ replicas: 1, tls: "generated" });
        const monitoring = {
            enabled: true,
            interval: "1m",
            alertLabels: { team: "a" },
            disabledAlerts: ["EtcdSlowPeers"],
        };
        // The stack's user may list Prometheus objects only in its own namespace.
        await stack.configureAll({ monitoring, monitoringNamespace: stack.namespace });
        await stack.upped();
    });

    after(async () => {
        await stack?.remove();
        await undefine(TYPES);
    });

    it("prints the label without which Prometheus ignores the alerts", async () => {
        assert.match((await alertsItem())!, /the doctor cannot see/);
        const selector = { matchLabels: { release: "kps" } };
        const prometheus = {
            apiVersion: "monitoring.coreos.com/v1",
            kind: "Prometheus",
            metadata: { name: "main", namespace: stack.namespace },
            spec: { podMonitorSelector: selector, ruleSelector: selector },
        };
        await kubectlWith(JSON.stringify(prometheus), "create", "-f", "-");
        assert.match(
            (await alertsItem())!,
            /: pulumi config set --path 'monitoring.labels\["release"\]' kps && pulumi up$/,
        );
        await stack.configureAt('monitoring.labels["release"]', "kps");
        await stack.upped();
        assert.equal(await alertsItem(), undefined);
    });

    it("has no note for its own probes and Jobs, and one for each rejected client", async () => {
        assert.deepEqual((await doctor()).notes, []);
        // A client on loopback looks like a port-forward, and not like one of the cluster's pods.
        await cli(stack, "etcdctl -- --endpoints=http://127.0.0.1:2379 --dial-timeout=2s --command-timeout=2s get a");
        await cli(stack, "etcdctl -- --user=nobody:wrong get a");
        const notes = async () => (await doctor()).notes.map(({ id, address, user }) => `${id} ${address ?? user}`);
        await waitFor("two notes", async () => (await notes()).length >= 2);
        assert.deepEqual(await notes(), ["login-failed nobody", "plain-http 127.0.0.1"]);
        assert.match(await cliOk(stack, "doctor"), /The client at 127.0.0.1 failed .* plain HTTP/);
    });
});
