// Settings as people type them mean what they should, and valid settings stay exactly as they are.
import assert from "node:assert/strict";

import * as pulumi from "@pulumi/pulumi";
import * as fc from "fast-check";

import type { EtcdClusterArgs } from "../../../components";
import { longestInterval } from "../../../components/etcd-cluster/settings/values/cron";
import { KEYS } from "../../../components/etcd-cluster/settings/topics";
import { awaitArguments } from "../../../components/etcd-cluster/update/arguments/awaited";
import { frozenInputs } from "../../../components/etcd-cluster/update/guards";
import { normalized } from "../../../components/etcd-cluster/settings/validation/normalize";
import { problemsOf } from "../../../components/etcd-cluster/settings/validation/validate";
import { registeredObjects } from "../../support/registered-objects";
import { arbitraryArgs, SEED } from "../../support/unit/arbitrary-args";
import { CASES } from "../../support/unit/argument-cases";
import { immutableRefusals } from "../../support/unit/change-hook";
import { optionsOf } from "../../support/unit/options";

/** The arguments with one value at a dotted path. A backup gets the fields that it requires. */
function at(path: string, value: unknown): EtcdClusterArgs {
    const s3 = { bucket: "abc", region: "a" };
    const args: Record<string, unknown> = path.startsWith("backup.") ? { backup: { schedule: "@daily", s3 } } : {};
    const steps = path.split(".");
    const parent = steps.slice(0, -1).reduce((object, step) => (object[step] ??= {}) as typeof args, args);
    parent[steps.at(-1)!] = value;
    return args;
}

const SPELLINGS: [path: string, meant: unknown, ...typed: unknown[]][] = [
    ["clientServiceType", "NodePort", "nodeport", "node-port", " NODE_PORT\n"],
    ["tls", "off", false, "false", "OFF", "no", "none", "disabled"],
    ["tls", "cert-manager", "certManager"],
    ["affinity", "none", false, "off"],
    ["auth", false, "false", "No", "off", 0, "0"],
    ["auth", true, "TRUE", "yes", "on", 1],
    ["backup.keep.daily", 7, "7"],
    ["monitoring.enabled", false, "false"],
    ["clients.orders", { admin: true, generations: [2] }, { admin: "true", generations: ["2"] }],
    ["replicas", 5, "5", " 5 ", "5.0"],
    ["namespace", "123", 123, "123\r\n"],
    ["version", "v3.6.18", "V3.6.18"],
    ["storageSize", "5Gi", "5GiB", "5 Gi", "5gi"],
    ["storageSize", "5G", "5 G"],
    ["quotaBackendBytes", "268435456", 268435456],
    [
        "resources.requests",
        { cpu: "2", memory: "512Mi" },
        { cpu: 2, memory: "512 MiB" },
        { cpu: "2 cores", memory: "512Mi" },
    ],
    ["autoCompaction", "24h", "1d", "1 day", "24H"],
    ["autoCompaction", "90m", "1h30m", "1.5h", "1h 30min"],
    ["autoCompaction", "1000 revisions", "1000  Revisions"],
    ["autoCompaction", "off", false, "Off"],
    ["authTokenTtl", "168h", "1w"],
    ["defragmentation", "0 3 * * 0", "0  3 * *\t0 ", "0 3 * * 7"],
    ["defragmentation", "0 3 * * 5-6,0", "0 3 * * 5-7"],
    ["defragmentation", "@daily", "@Daily"],
    ["clientNamespaces", ["apps"], "apps", [" apps"]],
    ["clientNamespaces", ["a", "1"], "a, 1", ["a", 1]],
    ["tlsCaGenerations", [2, 1], "2,1", ["2", "1"]],
    ["tlsIssuer", "ClusterIssuer/ca", "clusterissuer/ca"],
    ["clusterDomain", "cluster.local", "Cluster.Local."],
    ["imageRegistry", "example.org/mirror", "Example.org/mirror/"],
    ["joinExisting", ["http://a:2379"], "HTTP://a:2379/"],
    [
        "tolerations",
        [{ key: "a", value: "true", effect: "NoExecute", tolerationSeconds: 30 }],
        { key: "a", value: true, effect: "noexecute", tolerationSeconds: "30" },
    ],
    ["podLabels", { a: "1", b: "true", c: "X" }, { a: 1, b: true, c: " X" }],
    ["podAnnotations", { a: "1", b: " X\n" }, { a: 1, b: " X\n" }],
    ["etcdFlags", { "log-level": "debug" }, { "--log-level": "DEBUG" }, { ETCD_LOG_LEVEL: "debug" }],
    [
        "etcdFlags",
        { "enable-pprof": "true", "corrupt-check-time": "24h" },
        { enablePprof: "yes", "corrupt-check-time": "1d" },
    ],
    ["etcdFlags.election-timeout", "5000", 5000, "5s"],
    ["memberServices", { type: "LoadBalancer", host: "e-%d.org" }, { type: "loadbalancer", host: "E-%d.org." }],
    ["monitoring.enabled", true, "Yes"],
    ["clients.a", { admin: true, generations: [2] }, { admin: "on", generations: 2 }],
    ["clients.a.access", [{ prefix: "1", rights: "readwrite" }], { prefix: 1, rights: "Read-Write" }],
    ["backup.s3.prefix", "Cluster/backup", "Cluster/backup/", "/Cluster/backup"],
    ["backup.s3.endpoint", "https://s3.example.org", "https://s3.example.org/"],
    ["backup.s3.region", "GRA", " GRA"],
    ["backup.s3.encryption", "AES256", "aes-256"],
    ["backup.schedule", "0/30 * * * *", "0/30 * * * * "],
    ["backup.timeZone", "Europe/Berlin", "europe/berlin"],
    ["backup.timeZone", "Asia/Kolkata", "ASIA/KOLKATA"],
    ["backup.timeZone", "America/New_York", "America/New York"],
    ["backup.check", "off", false],
    ["pod.dnsConfig.options", [{ name: "ndots", value: "2" }], [{ name: "ndots", value: 2 }]],
    [
        "pod.volumes",
        [{ name: "a", secret: { defaultMode: 0o440, optional: true } }],
        [{ name: "a", secret: { defaultMode: "0440", optional: "true" } }],
    ],
];

/** Each is refused as it was typed. */
const LEFT_ALONE: [path: string, ...typed: unknown[]][] = [
    ["rootPassword", 12345678, "12345678\n"],
    ["initialClusterToken", 83, " a"],
    ["clients.a.access", [{ prefix: " /a" }], [{ key: "/a " }]],
    ["tls", true, "on"],
    ["podAnnotations", Object.fromEntries([..."abcdefgh"].map((name) => [name, "é".repeat(16_384)]))],
    ["imagePullSecrets", ["a", "b", "a"]],
    ["namespace", "Apps", "NO"],
    ["replicas", "2.5", "", true],
    ["storageSize", "5GB", "5g", "1,5Gi", 5],
    ["authTokenTtl", "600", "1M", "1h and more", "10500ms"],
    ["backup.timeZone", "PST", "Local", "+01:00"],
    ["etcdFlags", { "log-level": "info", "--log-level": "debug" }],
];

const messagesOf = (args: object): string =>
    problemsOf(normalized(args))
        .map(({ key, fix, allowed }) => `${key}: ${fix ?? allowed}`)
        .join("\n");

describe("normalizing", () => {
    for (const [path, meant, ...typed] of SPELLINGS) {
        it(`reads ${path} ${JSON.stringify(typed[0])} as ${JSON.stringify(meant)}`, () => {
            typed.forEach((value) => assert.deepEqual(normalized(at(path, value)), at(path, meant)));
        });
    }

    it("leaves secrets, etcd keys and ambiguous values for validation to refuse", () => {
        for (const [path, ...typed] of LEFT_ALONE) {
            for (const value of typed) {
                assert.deepEqual(normalized(at(path, value)), at(path, value));
                assert.notEqual(messagesOf(at(path, value)), "", `${path} ${JSON.stringify(value)}`);
            }
        }
    });

    it("changes nothing but types in pod, and no quantity or port that is valid", () => {
        const container = { name: "a", imagePullPolicy: "always", args: [" a "], resources: { limits: { cpu: 1 } } };
        const pod = { containers: [{ ...container, livenessProbe: { tcpSocket: { port: "http" } }, future: 1 }] };
        assert.deepEqual(normalized(at("pod", pod)), { pod });
    });

    it("is the identity on valid values", async () => {
        for (const [key, { good, together = [] }] of Object.entries(CASES)) {
            [...good, ...together].forEach((value) => assert.deepEqual(normalized({ [key]: value }), { [key]: value }));
        }
        // JSON also compares the order of keys, which is hashed into names.
        const property = fc.property(arbitraryArgs, (args) => {
            fc.pre(problemsOf(args).length === 0);
            assert.equal(JSON.stringify(normalized(args)), JSON.stringify(args));
        });
        await fc.assert(property, { seed: SEED, numRuns: 500 });
    });

    it("is idempotent, does not modify its input, and never throws", async () => {
        const anything = fc.dictionary(fc.constantFrom(...KEYS, "constructor"), fc.jsonValue());
        const typed = fc.constantFrom(...SPELLINGS.map(([path, , value]) => at(path, value)));
        const property = fc.property(fc.oneof(arbitraryArgs, anything, typed), (args) => {
            const before = JSON.stringify(args);
            const once = normalized(args as EtcdClusterArgs);
            assert.deepEqual(normalized(once), once);
            assert.equal(JSON.stringify(args), before);
            problemsOf(once);
        });
        await fc.assert(property, { seed: SEED, numRuns: 1000 });
        const circle: Record<string, unknown> = {};
        circle.affinity = circle;
        assert.equal(messagesOf({ pod: circle }), "pod: a partial PodSpec");
    });

    it("renders the same objects for another spelling, also behind Outputs", async () => {
        const argsOf = (wrap: (meant: unknown, typed: unknown) => unknown): object => ({
            namespace: wrap("data", " data"),
            clientNamespaces: wrap(["apps"], "apps"),
            podAnnotations: { a: wrap("1", 1) },
            clients: { a: { admin: wrap(true, "yes"), namespace: wrap("7", 7) } },
            memberServices: { type: wrap("ClusterIP", "clusterip") },
            backup: { schedule: "@daily", timeZone: wrap("Europe/Berlin", "europe/berlin"), volume: wrap("1", 1) },
            pod: { dnsConfig: { options: [{ name: "ndots", value: wrap("2", 2) }] } },
        });
        const rendered = async (wrap: Parameters<typeof argsOf>[0]): Promise<string[]> =>
            (await registeredObjects(argsOf(wrap))).map((object) => JSON.stringify(object)).sort();
        assert.deepEqual(await rendered((_, typed) => typed), await rendered((meant) => meant));
        assert.deepEqual(
            await rendered((_, typed) => pulumi.output(typed)),
            await rendered((meant) => pulumi.output(meant)),
        );
    });

    it("keeps a secret hidden in its new spelling", async () => {
        const { problems } = await awaitArguments({ storageSize: pulumi.secret("300 MiB"), quotaBackendBytes: "1Gi" });
        assert.match(problems!, /less than storageSize \(\[secret\]\)/);
    });

    it("gives the change guards no reason to refuse another spelling", () => {
        const recorded = (given: object) => frozenInputs(normalized(given), optionsOf(normalized(given)));
        const meant = {
            tls: "cert-manager",
            tlsIssuer: "ClusterIssuer/a",
            storageClass: "a",
            storageSelector: { a: "1" },
        };
        const typed = {
            tls: "CertManager",
            tlsIssuer: "clusterissuer/a",
            storageClass: "a ",
            storageSelector: { a: 1 },
        };
        assert.deepEqual(
            immutableRefusals(recorded(meant), recorded({ ...typed, clusterDomain: "Cluster.local." })),
            [],
        );
        assert.deepEqual(immutableRefusals(recorded({ tls: "off" }), recorded({ tls: false })), []);
    });
});

describe("a refused setting", () => {
    const ADVICE: [path: string, value: unknown, advice: string][] = [
        ["storageclass", "fast", "did you mean storageClass?"],
        ["replicaCount", 5, "did you mean replicas?"],
        ["tolerantions", [], "did you mean tolerations?"],
        ["heartbeatInterval", 500, 'did you mean etcdFlags["heartbeat-interval"]?'],
        ["wibble", 1, "There is no such setting. Check the spelling"],
        ["backup.timezone", "UTC", "did you mean timeZone?"],
        ["backup.s3.bukcet", "a", "did you mean bucket?"],
        ["backup.constructor", "a", "There is no such key. backup accepts"],
        ["resources.limit", {}, "did you mean limits?"],
        ["helperResources.limits.ephemeralStorage", "1Gi", "did you mean ephemeral-storage?"],
        ["tolerations", [{ key: "a", efect: "NoSchedule" }], "did you mean effect?"],
        ["pod.initcontainers", [], "did you mean initContainers?"],
        ["etcdFlags.snapshot-cont", "1", "did you mean snapshot-count?"],
        ["pod.containers", [{ name: "copy" }], "Move it to pod.initContainers"],
        ["backup.timeZone", "PST", "did you mean America/Los_Angeles?"],
        ["backup.timeZone", "berlin", "did you mean Europe/Berlin?"],
        ["storageSize", "5GB", "Write 5Gi for powers of 1024, or 5G for powers of 1000."],
        ["resources.limits.memory", "512mb", "Write 512Mi for powers of 1024, or 512M for"],
    ];
    for (const [path, value, advice] of ADVICE) {
        it(`${path} ${JSON.stringify(value)} gets the advice: ${advice}`, () => {
            const messages = messagesOf(at(path, value));
            assert.ok(messages.includes(advice) && !messages.includes("\n"), messages);
        });
    }

    it("names --path if the key is a path", () => {
        assert.match(
            messagesOf({ "backup.schedule": "@daily" }),
            /did you mean pulumi config set --path 'backup.schedule'\?/,
        );
    });
});

describe("a schedule that Kubernetes accepts", () => {
    it("is valid, and has the right interval", () => {
        const hours = {
            "0/30 * * * *": 0.5,
            "0 4/6 ? * *": 6,
            "0 0 ? * 1": 168,
            "@every 1h30m": 1.5,
            "@yearly": 366 * 24,
        };
        for (const [schedule, expected] of Object.entries(hours)) {
            assert.equal(messagesOf({ defragmentation: schedule }), "");
            assert.equal(longestInterval(schedule), expected * 3600, schedule);
        }
    });
});
