// Invalid arguments are refused in one error that lists every problem. Valid ones are accepted.
import assert from "node:assert/strict";

import * as pulumi from "@pulumi/pulumi";
import * as fc from "fast-check";

import type { EtcdClusterArgs } from "../../../components";
import { SETTINGS } from "../../../components/etcd-cluster/settings/topics";
import { problemsOf } from "../../../components/etcd-cluster/settings/validation/validate";
import { awaitArguments, validate } from "../../../components/etcd-cluster/update/arguments/awaited";
import { CASES, HOSTILE } from "../../support/unit/argument-cases";

/** Valid alone, but it can push a member's host name over 253 characters. */
const LONG_DOMAIN = `${"d".repeat(60)}.${"e".repeat(60)}.local`;

const args = (key: string, value: unknown) => ({ [key]: value }) as EtcdClusterArgs;

function refused(key: string, value: unknown): void {
    const problems = problemsOf(args(key, value));
    // An object argument reports each invalid field under its own key.
    const keys = new Set(problems.map((problem) => problem.key.split(".")[0]));
    assert.deepEqual([...keys], [key], JSON.stringify(value));
    assert.ok(SETTINGS[key as keyof EtcdClusterArgs].problems !== undefined || problems.length === 1);
    assert.ok(problems.every(({ allowed, fix }) => (allowed ?? fix) !== ""));
}

const BY_CERTIFICATE: EtcdClusterArgs["clients"] = { a: { admin: true, login: "certificate" } };
const ELSEWHERE: EtcdClusterArgs["clients"] = { a: { admin: true, namespace: "shop" } };

describe("validation", () => {
    for (const [key, { good, type, range, carry = (text: string) => [text], harmless = [] }] of Object.entries(CASES)) {
        it(`accepts valid values of ${key} and refuses invalid ones`, () => {
            for (const value of good) {
                assert.deepEqual(problemsOf(args(key, value)), [], JSON.stringify(value));
            }
            type.forEach((value) => refused(key, value));
            range.forEach((value) => refused(key, value));
        });

        it(`refuses special characters in ${key} unless they are harmless there`, () => {
            for (const text of HOSTILE) {
                const valid = harmless.includes(text);
                for (const value of carry(text)) {
                    if (valid) {
                        assert.deepEqual(problemsOf(args(key, value)), [], JSON.stringify(value));
                    } else {
                        refused(key, value);
                    }
                }
            }
        });
    }

    it("shows a refused value on one short line, without control characters", () => {
        for (const text of HOSTILE) {
            assert.throws(
                () => validate({ namespace: text, [text]: 1 } as EtcdClusterArgs),
                (error: Error) => {
                    const lines = error.message.split("\n");
                    assert.equal(lines.length, 4, error.message);
                    assert.ok(lines.every((line) => line.length < 320));
                    assert.doesNotMatch(lines.join(""), /[\p{Cc}\p{Cf}]/u);
                    return true;
                },
            );
        }
    });

    it("refuses values of unsupported types, such as functions and circular objects", () => {
        const circle: Record<string, unknown> = {};
        circle.circle = circle;
        const odd = [null, "replicas", [1], { name: 1n }, { name: circle }, { name: () => "a" }, { name: Symbol("a") }];
        for (const value of [...odd, { name: pulumi.output("etcd") }, { replicas: Promise.resolve(3) }]) {
            assert.throws(
                () => validate(value as EtcdClusterArgs),
                (error: Error) => pulumi.RunError.isInstance(error) && /has 1 problem:/.test(error.message),
            );
        }
    });

    it("lists all problems in one error, with key, value and what is allowed", () => {
        const bad = { replicas: 0, storageSize: "big", clientServiceType: "Internal" } as unknown as EtcdClusterArgs;
        assert.throws(() => validate(bad), {
            message: [
                "the etcd cluster's configuration has 3 problems:",
                "  replicas is 0; allowed: an integer from 1 to 9",
                '  storageSize is "big"; allowed: a positive Kubernetes quantity such as 1Gi, at least 256Mi',
                '  clientServiceType is "Internal"; allowed: ClusterIP, NodePort or LoadBalancer',
                "Nothing was changed.",
            ].join("\n"),
        });
    });

    it("gives the fix for a conflict, and calls a missing value not set", () => {
        assert.throws(
            () => validate({ tls: "secret" }),
            /\n {2}tlsSecret is not set\. With tls secret, set it to the name of the Secret/,
        );
    });

    it("refuses arguments that are valid alone but conflict", () => {
        const together: [EtcdClusterArgs, string[]][] = [
            [{ replicas: 3, initialClusterSize: 5 }, []],
            [{ replicas: 3, recoverFrom: 3 }, ["recoverFrom"]],
            [{ replicas: 4, recoverFrom: 3 }, []],
            [{ recoverFrom: 0, recoverSnapshot: "etcd-2026-11-25_03.00.db" }, []],
            [{ recoverFrom: 0, recoverSnapshot: "/var/run/etcd/a" }, ["recoverSnapshot"]],
            [{ recoverSnapshot: "snapshot.db" }, []],
            [{ recoverFrom: 0, recoverSnapshot: "backup:latest" }, ["recoverSnapshot"]],
            [{ recoverFrom: 0, recoverSnapshot: "backup:latest", backup: { schedule: "@daily", volume: "a" } }, []],
            [{ quotaBackendBytes: "1Gi" }, ["quotaBackendBytes"]],
            [{ quotaBackendBytes: "1024M", storageSize: "1Gi" }, []],
            [{ quotaBackendBytes: "2Gi", storageSize: "2048Mi" }, ["quotaBackendBytes"]],
            [{ quotaBackendBytes: "2Gi", storageSize: "1900Mi" }, ["quotaBackendBytes"]],
            [{ quotaBackendBytes: "2Gi", storageSize: "5Gi" }, []],
            [{ quotaBackendBytes: "2Gi", storageSize: "big" }, ["storageSize"]],
            [{ quotaBackendBytes: "1Mi", storageSize: "5Gi" }, ["quotaBackendBytes"]],
            [{ nodePort: 30000 }, ["nodePort"]],
            [{ tls: "secret" }, ["tlsSecret"]],
            [{ tlsSecret: "a" }, ["tlsSecret"]],
            [{ tls: "generated", tlsSecret: "a" }, ["tlsSecret"]],
            [{ tls: "secret", tlsSecret: "a.b-c" }, []],
            [{ tls: "cert-manager", tlsSecret: "a" }, ["tlsSecret"]],
            [{ tls: "cert-manager", tlsClientAuth: true }, []],
            [{ tls: "cert-manager", tlsIssuer: "ClusterIssuer/a" }, []],
            [{ clients: BY_CERTIFICATE }, ["clients.a.login"]],
            [{ clients: BY_CERTIFICATE, tlsClientAuth: true }, []],
            [{ clients: BY_CERTIFICATE, tlsClientAuth: true, tls: "secret", tlsSecret: "a" }, []],
            [{ clients: ELSEWHERE, tls: "cert-manager" }, []],
            [{ clients: ELSEWHERE, tls: "cert-manager", tlsClientAuth: true, namespace: "shop" }, []],
            [{ clients: ELSEWHERE, tls: "cert-manager", tlsClientAuth: true, tlsIssuer: "ClusterIssuer/a" }, []],
            [{ clients: ELSEWHERE, tlsClientAuth: true }, []],
            [{ tls: "generated", tlsIssuer: "a" }, ["tlsIssuer"]],
            [{ tlsIssuer: "a" }, ["tlsIssuer"]],
            [{ tls: "off", tlsClientAuth: true }, ["tlsClientAuth"]],
            [{ version: "3.5.32" }, ["version"]],
            [{ version: "3.6.17" }, ["version"]],
            [{ version: "3.6.17", allowVulnerableVersion: false }, ["version"]],
            [{ version: "3.6.17", recoverFrom: 0 }, []],
            [{ version: "3.6.17", acceptVolumes: "today" }, []],
            [{ version: "3.5.37" }, []],
            [{ version: "3.4.45" }, ["version"]],
            [{ version: "3.4.45", allowVulnerableVersion: true }, []],
            [{ image: "mirror/etcd:v3.6.13" }, ["image"]],
            [{ image: "mirror/etcd:v3.6.13", allowVulnerableVersion: true }, []],
            [{ image: `mirror/etcd@sha256:${"a".repeat(64)}`, version: "3.6.13" }, ["version"]],
            [{ tlsClientAuth: true }, []],
            [{ tlsCaGenerations: [1, 2] }, []],
            [{ tlsCaGenerations: [2], tls: "off" }, ["tlsCaGenerations"]],
            [{ tlsCaGenerations: [1, 2], tls: "secret", tlsSecret: "a" }, ["tlsCaGenerations"]],
            [{ tlsCaGenerations: [1, 2], tls: "cert-manager" }, ["tlsCaGenerations"]],
            [{ tlsExtraNames: ["a.example"], tls: "cert-manager" }, []],
            [{ tlsExtraNames: ["a.example"], tls: "off" }, ["tlsExtraNames"]],
            [{ tlsExtraNames: ["a.example"], tls: "secret", tlsSecret: "a" }, ["tlsExtraNames"]],
            [{ auth: false, enableV2: true, version: "3.5.37" }, ["auth"]],
            [{ rootPasswordSecretKey: "root" }, ["rootPasswordSecretKey"]],
            [{ rootPasswordSecretKey: "root", rootPasswordSecret: "a" }, []],
            [{ rootPasswordSecretKey: "previous", rootPasswordSecret: "a" }, ["rootPasswordSecretKey"]],
            [{ rootPasswordSecretKey: "../root", rootPasswordSecret: "a" }, ["rootPasswordSecretKey"]],
            [{ rootPasswordSecretKey: "..data", rootPasswordSecret: "a" }, ["rootPasswordSecretKey"]],
            [{ nodePort: 30000, clientServiceType: "NodePort" }, []],
            [{ nodePort: 30000, clientServiceType: "LoadBalancer", loadBalancerSourceRanges: ["10.0.0.0/8"] }, []],
            [{ clientNamespaces: ["apps"], memberServices: { type: "NodePort" } }, ["clientNamespaces"]],
            [{ clientNamespaces: ["apps"], memberServices: { type: "ClusterIP" } }, []],
            [{ loadBalancerClass: "a", memberServices: { type: "NodePort" } }, ["loadBalancerClass"]],
            [
                {
                    loadBalancerClass: "a",
                    memberServices: { type: "LoadBalancer" },
                    loadBalancerSourceRanges: ["10.0.0.0/8"],
                },
                [],
            ],
            [{ clusterDomain: LONG_DOMAIN, name: "n".repeat(52), namespace: "s".repeat(63) }, ["clusterDomain"]],
            [{ clusterDomain: LONG_DOMAIN, name: "n", namespace: "s" }, []],
            [{ clientNamespaces: ["a"], clientServiceType: "NodePort" }, ["clientNamespaces"]],
            [{ clientNamespaces: [], clientServiceType: "NodePort" }, []],
            [{ apiServerCidrs: ["192.0.2.10/32"] }, ["apiServerCidrs"]],
            [{ apiServerCidrs: ["192.0.2.10/32"], egress: "restricted" }, []],
            [{ stableAddresses: true, tls: "cert-manager" }, []],
            [{ stableAddresses: true, tls: "cert-manager", tlsIssuer: "company" }, ["stableAddresses"]],
            [{ stableAddresses: true, tls: "secret", tlsSecret: "own" }, ["stableAddresses"]],
            [{ stableAddresses: true, adopt: true, tls: "off", version: "3.5.37" }, ["stableAddresses"]],
            [{ adopt: true }, ["adopt", "version"]],
            [{ adopt: true, tls: "off" }, ["version"]],
            [{ adopt: true, tls: "off", version: "3.4.45", allowVulnerableVersion: true }, []],
            [{ enableV2: true }, ["enableV2"]],
            [{ enableV2: true, version: "3.5.37" }, []],
            [{ allowDowngrade: true, backup: { schedule: "@daily", volume: "a" } }, ["backup.beforeChange"]],
            [{ allowDowngrade: true, backup: { schedule: "@daily", volume: "a", beforeChange: "try" } }, []],
            [{ joinExisting: ["http://a:2379"] }, ["joinExisting"]],
            [{ joinExisting: ["http://a:2379"], tls: "off" }, []],
            [
                { joinExisting: ["http://a:2379"], tls: "off", adopt: true, version: "3.5.37", egress: "restricted" },
                ["joinExisting", "egress"],
            ],
            [{ image: "etcd:v3.6.18", version: "3.5.37" }, ["image"]],
            [{ image: "etcd:v3.6.18", version: "v3.6.18" }, []],
            [{ image: "mirror/etcd:prod", version: "3.6.18" }, []],
            [{ resources: { requests: { memory: "2Gi" }, limits: { memory: "1Gi" } } }, ["resources.requests.memory"]],
            [{ resources: { requests: { cpu: "1000m" }, limits: { cpu: "1" } } }, []],
        ];
        for (const [both, keys] of together) {
            assert.deepEqual(
                problemsOf(both).map(({ key }) => key),
                keys,
                JSON.stringify(both),
            );
        }
    });

    it("validates Outputs when they resolve, in one error that hides secrets", async () => {
        const unresolved = (value: unknown) => pulumi.output(Promise.resolve(value)) as pulumi.Output<never>;
        const bad: EtcdClusterArgs = {
            namespace: unresolved("Apps"),
            image: unresolved("etcd:v3.5.32"),
            version: "3.6.18",
            storageClass: pulumi.secret("Fast"),
            clientNamespaces: ["a", unresolved("B")],
            tlsSecret: unresolved(undefined),
            tls: "secret",
            rootPassword: unresolved("short"),
        };
        assert.deepEqual(problemsOf(bad), [], "nothing is known yet");
        const message = (await awaitArguments(bad)).problems!;
        assert.match(message, /has 6 problems:\n/);
        for (const line of [
            /namespace is "Apps"; allowed: a DNS label/,
            /image is "etcd:v3.5.32"\. Its tag does not match version \(3.6.18\)/,
            /storageClass is "\(not shown\)"/,
            /clientNamespaces\.1 is "B"/,
            /tlsSecret is null; allowed: the name of a Secret/,
            /rootPassword is "\(not shown\)"/,
        ]) {
            assert.match(message, line);
        }
        assert.doesNotMatch(message, /Fast|short/);
        const valid = await awaitArguments({
            ...bad,
            namespace: unresolved("apps"),
            image: unresolved("etcd:v3.6.18"),
            storageClass: unresolved("fast"),
            clientNamespaces: unresolved(["b"]),
            tlsSecret: unresolved("a"),
            rootPassword: unresolved("long enough"),
        });
        assert.equal(valid.problems, undefined);
    });

    it("refuses conflicts that do not depend on an Output's value without waiting for it", () => {
        const one = pulumi.output("a");
        const keys = (args: EtcdClusterArgs) => problemsOf(args).map(({ key }) => key);
        assert.deepEqual(keys({ image: one }), []);
        assert.deepEqual(keys({ image: one, version: "3.6.18" }), []);
        assert.deepEqual(keys({ tlsSecret: one }), ["tlsSecret"]);
        assert.deepEqual(keys({ tlsIssuer: one }), ["tlsIssuer"]);
        assert.deepEqual(keys({ rootPasswordSecret: one, rootPasswordSecretKey: "root" }), []);
        assert.deepEqual(keys({ rootPasswordSecret: one, rootPassword: one, previousRootPassword: one }), [
            "rootPassword",
            "previousRootPassword",
        ]);
        assert.deepEqual(keys({ rootPasswordSecret: "a", initialClusterToken: "b" }), []);
    });

    it("names an argument that does not exist", () => {
        assert.deepEqual(problemsOf({ replica: 3 } as EtcdClusterArgs), [
            {
                key: "replica",
                value: 3,
                fix: "There is no such setting: did you mean replicas? If not, remove it.",
            },
        ]);
        // The value of a misspelled key may be a secret.
        const misspelt = { rootPasword: "hidden-7d1" } as EtcdClusterArgs;
        assert.throws(
            () => validate(misspelt),
            (error: Error) => !error.message.includes("7d1") && error.message.includes("rootPasword"),
        );
    });

    it("requires the new password of a rotation to differ from the old one and contain no space", () => {
        const problems = (rootPassword: string) =>
            problemsOf({ rootPassword, previousRootPassword: "the old one" }).map(({ key }) => key);
        assert.deepEqual(problems("the-new-one"), []);
        assert.deepEqual(problems("the new one"), ["rootPassword"]);
        assert.deepEqual(problems("the old one"), ["rootPassword"]);
        assert.deepEqual(
            problemsOf({ rootPassword: "the-old-one", previousRootPassword: "the-old-one" }).map(({ key }) => key),
            ["previousRootPassword"],
        );
        assert.deepEqual(problemsOf({ previousRootPassword: "the old one" }), []);
    });

    it("never shows the password", () => {
        const secret = "päss";
        assert.throws(
            () => validate({ rootPassword: secret, previousRootPassword: secret }),
            (error: Error) => /2 problems/.test(error.message) && !error.message.includes(secret),
        );
    });

    it("never throws on arbitrary JSON values", async () => {
        const anything = fc.dictionary(fc.constantFrom(...Object.keys(CASES)), fc.jsonValue());
        await fc.assert(
            fc.property(anything, (some) => Array.isArray(problemsOf(some as EtcdClusterArgs))),
            { seed: 1, numRuns: 500 },
        );
    });
});
