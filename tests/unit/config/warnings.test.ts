// Warnings about settings that are valid but probably unintended.
import assert from "node:assert/strict";

import type { EtcdClusterArgs, EtcdMemberServices } from "../../../components";
import { warningsOf } from "../../support/unit/validation";

describe("warnings", () => {
    it("are not given for the defaults or for common settings", () => {
        const quiet: EtcdClusterArgs[] = [
            {},
            { storageSize: "1Gi" },
            { replicas: 1 },
            { replicas: 1, affinity: "hard" },
            { replicas: 5, affinity: "soft" },
            { replicas: 5, initialClusterSize: 2 },
            { storageSize: "4Gi", replicas: 9 },
            { storageSize: "2Gi" },
            { storageSize: "1Ti" },
            { quotaBackendBytes: "256Mi" },
            { storageSize: "5Gi", quotaBackendBytes: "2Gi" },
            { storageSize: "17Gi", quotaBackendBytes: "8Gi" },
            { clientServiceType: "NodePort", nodePort: 30000, externalHost: "node.example" },
            { clientServiceType: "LoadBalancer", tls: "off", loadBalancerSourceRanges: ["10.0.0.0/8"] },
            { podSecurity: "platform", pod: { securityContext: { runAsUser: 7 } } },
            { clientServiceType: "NodePort", tls: "off" },
            { clientServiceType: "NodePort", tlsExtraNames: ["node.example"] },
            { clientServiceType: "NodePort", tls: "secret", tlsSecret: "mine" },
        ];
        quiet.forEach((args) => assert.deepEqual(warningsOf(args), [], JSON.stringify(args)));
    });

    it("are given for an even number of members, with the failures that it tolerates", () => {
        for (const replicas of [2, 4, 6, 8]) {
            const [warning, ...others] = warningsOf({ replicas });
            assert.match(
                warning!,
                new RegExp(
                    `^replicas is ${replicas}: .* the loss of ${replicas / 2 - 1}, the same as with ${replicas - 1}`,
                ),
            );
            assert.deepEqual(others, []);
        }
    });

    it("are given for hard affinity, with the number of nodes that it needs", () => {
        assert.match(warningsOf({ affinity: "hard", replicas: 5 }).join(), /^affinity is hard: 5 members need 5 nodes/);
        assert.equal(warningsOf({ affinity: "hard", replicas: 4 }).length, 2);
    });

    it("are given during a migration, when auth may be off", () => {
        assert.match(
            warningsOf({ adopt: true, tls: "off", version: "3.5.37" }).join(),
            /^adopt is set: .* unset adopt/,
        );
        const joinExisting = ["http://etcd-0.old:2379"];
        assert.match(warningsOf({ joinExisting, tls: "off" }).join(), /^joinExisting is set: /);
    });

    it("are given while auth is off, and say who has access", () => {
        const warned = (more: EtcdClusterArgs = {}) => warningsOf({ auth: false, ...more }).join();
        assert.match(warned(), /^auth is false: every client that can reach the cluster .* Set clientNamespaces/);
        assert.match(warned({ tlsClientAuth: true }), /every certificate holder that can reach the cluster/);
        assert.match(warned({ clientNamespaces: ["apps"] }), /every client in clientNamespaces .* NetworkPolicies\.$/);
    });

    it("are given for v2 data, which backups do not include", () => {
        const enableV2 = { enableV2: true, version: "3.5.37" };
        assert.match(
            warningsOf({ ...enableV2, backup: { schedule: "@daily", volume: "a" } }).join(),
            /backups do not include v2 data/,
        );
        assert.doesNotMatch(warningsOf(enableV2).join(), /v2/);
    });

    it("are given for a volume that may be full before etcd stops writes", () => {
        for (const storageSize of ["256Mi", "512Mi", "1G", "1023Mi"]) {
            const [warning, ...others] = warningsOf({ storageSize });
            assert.match(warning!, new RegExp(`^storageSize is ${storageSize}: .* the member`));
            assert.deepEqual(others, []);
        }
        assert.equal(warningsOf({ storageSize: "1000Mi", replicas: 2 }).length, 2);
    });

    it("are given for a quota that does not fit the volume, with both ways to fix it", () => {
        const [warning, ...others] = warningsOf({ quotaBackendBytes: "257Mi" });
        assert.match(
            warning!,
            /^quotaBackendBytes is 257Mi: .* a volume of 1026Mi\. storageSize is 1Gi, .* lower the quota to 256Mi/,
        );
        assert.deepEqual(others, []);
        assert.match(warningsOf({ quotaBackendBytes: "2Gi", storageSize: "4Gi" }).join(), /lower the quota to 1792Mi/);
        assert.match(warningsOf({ quotaBackendBytes: "200Mi", storageSize: "512Mi" }).join(), /^quotaBackendBytes is/);
        // These quotas are already at or below the advised value, so the warning is about the volume.
        for (const quotaBackendBytes of ["128Mi", "64Mi"]) {
            assert.match(warningsOf({ quotaBackendBytes, storageSize: "512Mi" }).join(), /^storageSize is 512Mi/);
        }
    });

    it("are given for a quota above etcd's recommended maximum", () => {
        const warnings = warningsOf({ quotaBackendBytes: "8193Mi", storageSize: "64Gi" });
        assert.equal(warnings.length, 1);
        assert.match(warnings[0]!, /^quotaBackendBytes is 8193Mi: etcd recommends at most 8Gi/);
        assert.equal(warningsOf({ quotaBackendBytes: "10Gi", storageSize: "11Gi" }).length, 2);
    });

    it("are given if the certificate does not cover the external address", () => {
        for (const tls of ["generated", "cert-manager"] as const) {
            for (const clientServiceType of ["NodePort", "LoadBalancer"] as const) {
                const warnings = warningsOf({
                    tls,
                    clientServiceType,
                    ...(clientServiceType === "LoadBalancer" && { loadBalancerSourceRanges: ["10.0.0.0/8"] }),
                });
                assert.match(warnings.join(), new RegExp(`^clientServiceType is ${clientServiceType} `));
            }
        }
    });

    it("are given for member Services that the certificate does not cover", () => {
        const host = "etcd-%d.example";
        const warned = (memberServices: EtcdMemberServices, more: EtcdClusterArgs = {}) =>
            warningsOf({ memberServices, ...more }).map((text) => text.split(/[:,]/)[0]);
        assert.deepEqual(warned({ type: "NodePort" }), ["memberServices.type is NodePort without memberServices.host"]);
        assert.deepEqual(warned({ type: "NodePort" }, { externalHost: "n.example" }), []);
        const narrow = { loadBalancerSourceRanges: ["10.0.0.0/8"] };
        assert.deepEqual(warned({ type: "LoadBalancer", host }, narrow), []);
        // externalHost is the address of a different load balancer.
        assert.deepEqual(warned({ type: "LoadBalancer" }, { ...narrow, externalHost: "lb.example" }), [
            "memberServices.type is LoadBalancer without memberServices.host",
        ]);
        assert.deepEqual(warned({ type: "NodePort", host }), []);
        assert.deepEqual(warned({ type: "ClusterIP" }), []);
    });

    it("are given for a client that needs a certificate that cert-manager cannot issue", () => {
        const clients = { orders: { admin: true, namespace: "shop" } };
        const warned = (more: EtcdClusterArgs) =>
            warningsOf({ clients, tls: "cert-manager", tlsClientAuth: true, ...more });
        for (const more of [{}, { tlsIssuer: "company" }]) {
            assert.match(warned(more).join(), /^clients.orders gets no certificate/);
        }
        for (const more of [{ tlsIssuer: "ClusterIssuer/a" }, { namespace: "shop" }, { tlsClientAuth: false }]) {
            assert.deepEqual(warned(more), []);
        }
    });

    it("are given for a toolbox that is or may be busybox 1.38.0", () => {
        for (const toolboxImage of [
            "busybox",
            "busybox:musl",
            "busybox:1.38",
            "mirror.example/library/busybox:1.38.0-musl",
        ]) {
            assert.match(warningsOf({ toolboxImage }).join(), /180 s to stop.*1\.37\.0-musl/, toolboxImage);
        }
        for (const toolboxImage of ["busybox:1.37.0-musl", "busybox:1.38.1", "mirror.example/tools:latest"]) {
            assert.deepEqual(warningsOf({ toolboxImage }), [], toolboxImage);
        }
    });

    it("are given if the platform must assign the pods' user", () => {
        assert.match(warningsOf({ podSecurity: "platform" }).join(), /^podSecurity is platform: /);
    });
});
