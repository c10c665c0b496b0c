// The manual's recipes, as printed, in a project of `etcd-cluster init`. The charts are type-checked, but not installed.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import type { V1NetworkPolicy } from "@kubernetes/client-node";

import { CHECKOUT } from "../../../tools/support/paths";
import { exits } from "../../support/e2e/cli";
import { define, PROMETHEUS_TYPES, undefine } from "../../support/e2e/definitions";
import { EtcdView } from "../../support/e2e/etcd";
import { createOwnStack } from "../../support/e2e/own-project";
import type { EtcdStack } from "../../support/e2e/stack";
import { runbook } from "../../support/runbook";
import { base64, call, decode, login } from "../../support/shell/client";

const CHARTS = ["APISIX", "Milvus"];

/** The TypeScript block of one section. */
function codeOf(title: string, file: string): string {
    const sections = fs.readFileSync(path.join(CHECKOUT, file), "utf8").split(/^##+ /m);
    const section = sections.find((each) => each.startsWith(`${title}\n`)) ?? "";
    return /^```ts\n(.*?)^```$/ms.exec(section)?.[1] ?? assert.fail(`${file} has no code under "${title}"`);
}

describe("the recipes", function () {
    this.bail(true);
    let stack: EtcdStack;
    const run = (line: string) => exits(0, stack, line);
    const read = async (...what: string[]) => JSON.parse(await stack.kubectl("get", ...what, "-o", "json"));
    const writeProgram = (...more: string[]) => {
        const own = ["Change an object with transforms", "Add a NetworkPolicy"];
        const blocks = [...own.map((title) => codeOf(title, "docs/project.md")), ...more];
        fs.writeFileSync(path.join(stack.project!, "index.ts"), blocks.join("\n"));
    };

    before(async () => {
        await define(process.env.TEST_PROMETHEUS_OPERATOR!, PROMETHEUS_TYPES);
        stack = await createOwnStack();
    });
    after(async () => {
        await stack.remove();
        await undefine(PROMETHEUS_TYPES);
    });

    it("pass the project's type check", async () => {
        writeProgram(...CHARTS.map((title) => codeOf(title, "examples/charts/README.md")));
        await run("npx --no-install tsc");
    });

    it("are deployed after a preview, and then show no change", async () => {
        writeProgram();
        await stack.configureAll({
            "kubernetes:context": "local",
            namespace: stack.namespace,
            replicas: 1,
            clientNamespaces: [stack.namespace],
            monitoringNamespace: "monitoring",
            monitoring: { enabled: true },
        });
        await run(`set -e\n${CHARTS.flatMap((title) => runbook(title, "examples/charts/README.md")).join("")}`);
        await run("pulumi up && pulumi preview --expect-no-changes");
    });

    it("add the relabeling to the PodMonitor, and keep its port", async () => {
        const [endpoint] = (await read("podmonitor", stack.name)).spec.podMetricsEndpoints;
        const relabeling = {
            action: "replace",
            sourceLabels: ["__meta_kubernetes_pod_node_name"],
            targetLabel: "node",
        };
        assert.deepEqual([endpoint.port, endpoint.relabelings], ["metrics", [relabeling]]);
    });

    it("add a NetworkPolicy that selects only the members, and admits only one application", async () => {
        const { podSelector, ingress } = ((await read("networkpolicy", "etcd-from-orders")) as V1NetworkPolicy).spec!;
        const selector = Object.entries(podSelector!.matchLabels!).map((label) => label.join("="));
        assert.equal(await stack.kubectl("get", "pod", "-l", selector.join(), "-o", "name"), `pod/${stack.name}-0`);
        const orders = {
            namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": "shop" } },
            podSelector: { matchLabels: { app: "orders" } },
        };
        assert.deepEqual(ingress, [{ from: [orders], ports: [{ port: 2379, protocol: "TCP" }] }]);
    });

    it("let APISIX read its prefix without the final slash, and no key of Milvus", async () => {
        const { endpoint } = await EtcdView.of(stack);
        const { data } = await read("secret", `${stack.name}-client-apisix`);
        const token = await login(endpoint, decode(data.password), undefined, decode(data.username));
        const range = (from: string, to: string) =>
            call(endpoint, "kv/range", { key: base64(from), range_end: base64(to) }, token);
        await range("/apisix", "/apisiy");
        await assert.rejects(range("by-dev/", "by-dev0"), /permission denied/);
    });
});
