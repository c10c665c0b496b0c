// Warnings about configuration that does not reach the component as written. tests/e2e/cluster/settings.test.ts uses the real CLI.
import assert from "node:assert/strict";

import { prefixWarnings } from "../../../stacks/config-warnings";
import { conversionWarnings } from "../../../stacks/yaml-conversions";

const warningsOf = (line: string, args: object): string[] => conversionWarnings(`config:\n  ${line}\n`, "etcd", args);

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
