// Warnings about configuration that does not reach the component as written. tests/e2e/cluster/settings.test.ts uses the real CLI.
import assert from "node:assert/strict";

import * as pulumi from "@pulumi/pulumi";

import { prefixWarnings } from "../../../stacks/config-warnings";
import { conversionGuard } from "../../../stacks/conversion-guard";
import { describeConversion, findConversions } from "../../../stacks/yaml-conversions";
import { mockEngine } from "../../support/unit/mocks";

const conversionsOf = (line: string, args: object) => findConversions(`config:\n  ${line}\n`, "etcd", args);
const warningsOf = (line: string, args: object): string[] => conversionsOf(line, args).map(describeConversion);

describe("configuration warnings", () => {
    it("name the right key for a wrong prefix, unless the project has that name", () => {
        const keys = ["etcd:tls", "kubernetes:context", "etcd-cluster:replicas"];
        assert.deepEqual(prefixWarnings(keys, "etcd"), [
            "etcd-cluster:replicas is ignored, because settings have the prefix etcd. Rename it to etcd:replicas, or remove it.",
        ]);
        assert.match(prefixWarnings(keys, "etcd-cluster").join("\n"), /^etcd:tls is ignored.*$/);
    });

    it("report text that YAML converted, at any depth", () => {
        const rows: [string, object, string][] = [
            ["initialClusterToken: 1e3", { initialClusterToken: "1000" }, "initialClusterToken"],
            ["etcd:acceptVolumes: 2026-11-27", { acceptVolumes: "2026-11-27 00:00:00 +0000 UTC" }, "acceptVolumes"],
            ["etcd:clientNamespaces: 007", { clientNamespaces: ["7"] }, "clientNamespaces"],
            ["etcd:tolerations: [{ value: True }]", { tolerations: [{ value: "true" }] }, "tolerations[0].value"],
            ["etcd:podLabels: { a: 0x1F }", { podLabels: { a: "31" } }, "podLabels.a"],
            ["etcd:podAnnotations: { a: -0x1F }", { podAnnotations: { a: "-31" } }, "podAnnotations.a"],
            ["etcd:restartTrigger: 2026-1-2", { restartTrigger: "2026-01-02 00:00:00 +0000 UTC" }, "restartTrigger"],
            ["etcd:clients: { 0123: { admin: true } }", { clients: { 83: { admin: true } } }, "clients"],
            ["mine: &a 0123\n  etcd:podLabels: { a: *a }", { podLabels: { a: "83" } }, "podLabels.a"],
            ["mine: &a { a: 1.10 }\n  etcd:podLabels: { <<: *a }", { podLabels: { a: "1.1" } }, "podLabels.a"],
        ];
        for (const [line, args, where] of rows) {
            assert.deepEqual(
                warningsOf(line, args).map((warning) => warning.split(":")[0]),
                [where],
            );
        }
    });

    it("ignore values that mean what was written, and a file that the engine did not use", () => {
        const rows: [string, object][] = [
            ['etcd:initialClusterToken: "0123"', { initialClusterToken: "0123" }],
            ["etcd:initialClusterToken: 123", { initialClusterToken: "123" }],
            ["etcd:initialClusterToken: 0123", { initialClusterToken: "other" }],
            ["etcd:replicas: 03", { replicas: 3 }],
            ["etcd:tls: False", { tls: "off" }],
            ["etcd:resources: { limits: { cpu: 1.0 } }", { resources: { limits: { cpu: "1" } } }],
            ["etcd:podLabels: { a: 1.10 }", {}],
            ["{ not yaml", {}],
        ];
        rows.forEach(([line, args]) => assert.deepEqual(warningsOf(line, args), [], line));
    });

    it("do not show a password", () => {
        const [warning] = warningsOf("etcd:rootPassword: 0987654321", { rootPassword: "987654321" });
        assert.match(warning!, /^rootPassword has no quotes\D*$/);
    });
});

describe("a value that YAML converted", () => {
    const label = conversionsOf("etcd:podLabels: { a: 0123 }", { podLabels: { a: "83" } });
    const password = conversionsOf("etcd:rootPassword: 0987654321", { rootPassword: "987654321" });

    before(() => void mockEngine());

    /** Runs the hook as the engine does. Without `oldInputs`, the cluster is new. */
    async function update(conversions: typeof label, oldInputs?: object): Promise<void> {
        const [hook] = conversionGuard(conversions).hooks[oldInputs ? "beforeUpdate" : "beforeCreate"];
        await hook!.callback({ oldInputs } as pulumi.ResourceHookArgs);
    }

    it("is refused in a new stack, and when it is added or changed", async () => {
        const refusal = /refused, nothing was changed:\n {2}podLabels\.a: .* Quote it: "0123"/;
        const other = conversionsOf("etcd:podLabels: { a: 0124 }", { podLabels: { a: "84" } });
        await assert.rejects(update(label), refusal);
        await assert.rejects(update(label, conversionGuard([]).inputs), refusal);
        await assert.rejects(update(label, conversionGuard(other).inputs), refusal);
    });

    it("stays if it is in effect, also in a stack from before the guard", async () => {
        await assert.doesNotReject(update(label, {}));
        await assert.doesNotReject(update(label, conversionGuard(label).inputs));
        await assert.doesNotReject(update(password, conversionGuard(password).inputs));
    });

    it("is recorded as a secret if it is a password", async () => {
        assert.equal(await pulumi.isSecret(pulumi.output(conversionGuard(password).inputs.yamlConversions)), true);
    });
});
