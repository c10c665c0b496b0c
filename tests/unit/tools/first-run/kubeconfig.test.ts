// Which cluster the npm commands use. Pulumi and kind are stubs, so nothing connects to a context's server.
import assert from "node:assert/strict";
import * as path from "path";

import { down } from "../../../../tools/cli/down";
import { openStack } from "../../../../tools/cli/stack";
import { targetOf } from "../../../../tools/cli/target";
import { up } from "../../../../tools/cli/up";
import { loadKubeConfig, parseSettings } from "../../../../tools/dev-cluster/providers/kubernetes/config";
import { useMachine } from "../../../support/unit/machine";

const kubeconfigOf = (name: string): string =>
    JSON.stringify({
        "current-context": name,
        clusters: [{ name: "c", cluster: { server: `https://${name}.test` } }],
        users: [{ name: "u", user: {} }],
        contexts: [{ name, context: { cluster: "c", user: "u" } }],
    });

describe("with an exported KUBECONFIG", () => {
    const machine = useMachine();
    const changes = (): string[] => machine.calls("pulumi").filter((call) => !/^(version|plugin install)/.test(call));

    beforeEach(() => {
        process.env.KUBECONFIG = machine.write("kubeconfig", kubeconfigOf("production"));
        machine.stub(
            "pulumi",
            "case $1 in version) echo v3.999.0 ;; stack) echo '{\"deployment\":{}}' ;; plugin) exit 1 ;; esac",
        );
        machine.stub("pulumi-language-nodejs", "");
    });

    it("the trial stays on this machine", () => {
        assert.equal(targetOf({}).own, undefined);
        assert.match(path.basename(targetOf({}).directory), /^(local|kind)$/);
    });

    it("--context deploys to that context with the official providers", async () => {
        ["kubernetes", "random", "tls"].forEach((name) => machine.stub(`pulumi-resource-${name}`, ""));
        assert.equal(await up({ context: "production" }), 0);
        assert.ok(changes().includes("config set kubernetes:context production --stack dev"));
        assert.ok(changes().some((call) => call.startsWith("up ")));
    });

    for (const [name, command] of Object.entries({ up, down })) {
        it(`${name} --context is refused if it would need a stand-in`, async () => {
            ["kubernetes", "random"].forEach((name) => machine.stub(`pulumi-resource-${name}`, ""));
            await assert.rejects(command({ context: "production" }), /nothing was done.* pulumi-resource-tls\b/);
            assert.deepEqual(changes(), []);
        });
    }

    it("the trial's stand-in refuses another cluster, which a user can select in its shell", async () => {
        const trial = machine.write("trial/kubeconfig", kubeconfigOf("trial"));
        const production = process.env.KUBECONFIG!;
        process.env = (await openStack({ directory: path.dirname(trial) }, trial, [], [])).env;
        assert.equal(loadKubeConfig(parseSettings({})).getCurrentCluster()?.server, "https://trial.test");
        const refusal = /only on the trial's cluster, not on https:\/\/production\.test/;
        assert.throws(() => loadKubeConfig(parseSettings({ kubeconfig: production })), refusal);
        process.env.KUBECONFIG = production;
        assert.throws(() => loadKubeConfig(parseSettings({})), refusal);
    });
});
