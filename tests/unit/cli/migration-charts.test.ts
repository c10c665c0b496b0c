// The plan of `migrate from` for values that real installations of the chart use.
import assert from "node:assert/strict";

import * as fc from "fast-check";

import type { Cluster } from "../../../cli/cluster/cluster";
import type { OwnSettings } from "../../../cli/features/migrate/chart/own-settings";
import { readStatefulSet, type Source } from "../../../cli/features/migrate/chart/source";
import { checkStorageClass } from "../../../cli/features/migrate/chart/storage-class";
import { planMigration } from "../../../cli/features/migrate/chart/plan";
import { leaves } from "../../../cli/stack/stack";
import { Refusal } from "../../../cli/terminal/errors";
import { formatProblem } from "../../../components/etcd-cluster/settings/values/problem";
import { problemsOf } from "../../../components/etcd-cluster/settings/validation/validate";
import { argsOfConfig } from "../../../stacks/config";
import { readValues } from "../../support/chart/values";
import { sourceOf } from "../../support/unit/chart-source";
import { ALLOWED_FLAGS } from "../../../components/etcd-cluster/settings/formats/flags-allowed";

const plan = (source: Source, own: OwnSettings = {}) => planMigration(source, own, { stackFlag: " --stack new" });
const changesOf = (source: Source, own?: OwnSettings) => Object.fromEntries(plan(source, own).changes);
const textOf = (source: Source, own?: OwnSettings) => plan(source, own).text.join("\n");

describe("a chart with long election timeouts", () => {
    const values = readValues("slow-network");

    it("keeps both flags", () => {
        const changes = changesOf(sourceOf(values));
        assert.deepEqual(
            [changes['etcdFlags["heartbeat-interval"]'], changes['etcdFlags["election-timeout"]']],
            ["500", "25000"],
        );
    });

    it("is refused with the preview's message if the user's own flag conflicts", () => {
        assert.throws(
            () => plan(sourceOf(values), { etcdFlags: '{"election-timeout":1000}' }),
            /etcdFlags.election-timeout is "1000". Make election-timeout \(1000\) at least five times/,
        );
    });
});

describe("a chart with small volumes under a large quota", () => {
    const values = readValues("small-volumes");
    const source = sourceOf(values);

    it("shows the storage and memory of the new members, and a command that lowers them", () => {
        assert.match(textOf(source), /volume of 16896Mi and a memory limit of 41216Mi[^]*of 2Gi and .* of 512Mi/);
        const [, quota] = /pulumi config set quotaBackendBytes (\S+) --stack new/.exec(textOf(source))!;
        assert.match(textOf(source, { quotaBackendBytes: quota }), /volume of 2Gi and a memory limit of 4Gi/);
    });

    it("gets a quota that fits the user's volumes, unless the data does not", () => {
        assert.equal(changesOf(source, { storageSize: "2 GiB" }).quotaBackendBytes, "768Mi");
        const large = { ...source, dbSize: 5e8 };
        const refusal = /storageSize is 2Gi, but .* Run: pulumi config set storageSize 2420Mi --stack new/;
        assert.throws(() => plan(large, { storageSize: "2Gi" }), refusal);
        assert.equal(plan(large, { storageSize: "2420Mi" }).method, "join");
    });

    it("keeps its placement and pull Secrets, unless the user has set them", () => {
        const { nodeSelector, tolerations, memberAffinity, imagePullSecrets } = JSON.parse(
            JSON.stringify(changesOf(source)),
        );
        assert.deepEqual(
            { nodeSelector, tolerations, affinity: memberAffinity, imagePullSecrets },
            { ...values.pod, imagePullSecrets: ["registry"] },
        );
        assert.match(textOf(source), /copy registry to the new namespace/);
        assert.doesNotMatch(textOf(source, { namespace: "shop" }), /copy registry/);
        const own = changesOf(source, { nodeSelector: '{"disk":"ssd"}', imagePullSecrets: '["mine"]' });
        assert.deepEqual([own.nodeSelector, own.imagePullSecrets], [undefined, undefined]);
    });

    it("keeps its members apart by the new pods' own labels", () => {
        const own = { matchLabels: { "app.kubernetes.io/name": "etcd" } };
        const other = { labelSelector: { matchLabels: { app: "cache" } }, topologyKey: "rack" };
        const pod = {
            affinity: {
                podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [other] },
                podAntiAffinity: {
                    requiredDuringSchedulingIgnoredDuringExecution: [
                        { labelSelector: own, topologyKey: "kubernetes.io/hostname" },
                        { labelSelector: own, topologyKey: "topology.kubernetes.io/zone" },
                        other,
                    ],
                },
            },
        };
        const { affinity, topologySpread, memberAffinity } = changesOf(sourceOf({ ...values, pod }));
        assert.deepEqual([affinity, topologySpread], ["hard", "hard"]);
        assert.match(JSON.stringify(memberAffinity), /^{"podAffinity":.*"rack","namespaces":\["shop"\]}\]}}$/);
        const single = textOf(sourceOf({ ...values, pod, replicas: 1 }));
        assert.match(single, /Not carried over:[^]*spread over kubernetes.io.hostname[^]*anti-affinity to other pods/);
    });

    it("lists a RuntimeClass and a scheduler as not carried over, with the setting for them", () => {
        const text = textOf(sourceOf({ ...values, pod: { runtimeClassName: "gvisor", schedulerName: "stork" } }));
        assert.match(text, /Not carried over:[^]*the schedulerName \(pod\)[^]*the runtimeClassName \(pod\)/);
    });

    it("keeps an affinity to pods in all namespaces, which the config cannot hold as an empty selector", () => {
        const term = { labelSelector: { matchLabels: { app: "cache" } }, namespaceSelector: {}, topologyKey: "rack" };
        const pod = { affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } } };
        const words = leaves("memberAffinity", changesOf(sourceOf({ ...values, pod })).memberAffinity);
        assert.match(words.join(), /namespaceSelector.*=Exists/);
    });

    it("is copied while a member is down, whether or not the chart still lists it", () => {
        const down = { ...source, down: ["shop-etcd-1"] };
        const [first, second, third] = source.members;
        for (const listed of [[second!], [], [{ ...second!, name: "" }]]) {
            const { method, changes, text } = plan({ ...down, members: [first!, ...listed, third!] });
            assert.deepEqual([method, Object.fromEntries(changes).replicas], ["copy", 3]);
            assert.match(text.join(), /repair shop-etcd-1 first/);
        }
        assert.throws(
            () => plan({ ...down, members: [first!, { ...second!, name: "other" }, third!] }),
            /not its pods/,
        );
    });
});

describe("a chart whose liveness probe fails under an alarm", () => {
    const values = readValues("before-10.2");
    const image = "docker.io/bitnami/etcd:3.5.14-debian-12-r4";
    const source = sourceOf({ ...values, container: { ...values.container, image } });

    it("gets advice that keeps its pods able to start", () => {
        for (const part of [
            /First save a snapshot, and check that your nodes can pull docker.io.bitnamilegacy.etcd:3.5.14-/,
            /Under a parent chart, each key starts with etcd\./,
            /livenessProbe.enabled=false[^]*removeMemberOnContainerTermination=false[^]*image.repository=bitnamilegacy/,
        ]) {
            assert.throws(() => plan(source), part);
        }
    });

    it("is not told to restart its members while one is down", () => {
        const down = { ...source, pods: source.pods.slice(1), down: ["shop-etcd-0"] };
        assert.throws(() => plan(down), /not safe while one is down.*From other sources/);
    });

    it("stays refused until its pods have the changed template", () => {
        const changed = sourceOf({ ...values, container: {} });
        assert.equal(plan(changed).method, "copy");
        assert.throws(() => plan({ ...changed, pods: source.pods }), /liveness probe/);
    });
});

describe("a single member that was restored from a snapshot", () => {
    it("is copied, because no pod can reach its peer URL", () => {
        const source = sourceOf(readValues("slow-network"));
        source.members[0]!.peerUrls = ["http://localhost:2380"];
        assert.match(textOf(source), /a copy of a snapshot, because no other pod can reach its peer URL/);
    });
});

describe("the chart's StorageClass", () => {
    const release = (name: string) => ({
        annotations: { "meta.helm.sh/release-name": name, "meta.helm.sh/release-namespace": "shop" },
    });

    function warning(get: () => Promise<unknown>) {
        const source = sourceOf(readValues("small-volumes"), { cluster: { get } as unknown as Cluster });
        Object.assign(source.statefulSet.metadata!, release("storage"));
        return checkStorageClass(source, "local");
    }

    it("gets a warning if it belongs to the same release, or cannot be read", async () => {
        assert.match((await warning(async () => ({ metadata: release("storage") })))!, /^WARNING.* local belongs to/);
        assert.match((await warning(() => Promise.reject(new Error("(Forbidden)"))))!, /check whether it belongs/);
        assert.equal(await warning(async () => ({ metadata: release("other") })), undefined);
    });
});

describe("a mistyped namespace of the source", () => {
    const read = (get: () => Promise<unknown>) =>
        readStatefulSet({ namespace: "shpo", name: "etcd", get, kubectlCommand: String } as unknown as Cluster);

    it("is named, with or without the permission to see that it does not exist", async () => {
        await assert.rejects(
            read(async () => undefined),
            /the namespace shpo does not exist/,
        );
        await assert.rejects(
            read(() => Promise.reject(new Error("(Forbidden)"))),
            /in a namespace named shpo/,
        );
    });
});

describe("whatever migrate from derives", () => {
    const SEED = 107;
    const RUNS = 1500;
    const optional = <T>(...values: T[]) => fc.constantFrom<T | undefined>(undefined, undefined, ...values);
    const variableOf = (flag: string) => `ETCD_${flag.toUpperCase().replaceAll("-", "_")}`;
    const labelValue = fc.constantFrom("true", "false", "7", "007", "1e3", "", "ssd");
    const flagValue = fc.constantFrom(..."0 3 500 5000 25000 60000 true false 5s 1h debug TLS1.2 TLS1.3".split(" "));

    const sources = fc
        .record({
            version: fc.constantFrom("3.5.14", "3.5.21", "3.6.4"),
            replicas: fc.constantFrom(1, 1, 2, 3, 3, 3, 5, 7),
            auth: fc.boolean(),
            storage: optional("100Mi", "1Gi", "2Gi", "10G", "1Ti"),
            flags: fc.dictionary(fc.constantFrom(...[...ALLOWED_FLAGS].map(([name]) => variableOf(name))), flagValue),
            others: fc.record({
                ETCD_QUOTA_BACKEND_BYTES: optional("10000000", "100000000", "4294967296", "8589934592", "68719476736"),
                ETCD_HEARTBEAT_INTERVAL: optional("100", "500", "3000"),
                ETCD_ELECTION_TIMEOUT: optional("2500", "25000", "50000"),
                ETCD_AUTO_COMPACTION_MODE: optional("periodic", "revision"),
                ETCD_AUTO_COMPACTION_RETENTION: optional("0", "1", "100", "30s", "5m", "72h", "1000000000000"),
                ETCD_AUTH_TOKEN: optional("simple", "jwt,ttl=5s", "jwt,ttl=1h30m", "jwt,ttl=8760h"),
            }),
            pod: fc.record({
                nodeSelector: fc.option(fc.dictionary(fc.constantFrom("disk", "a.io/b"), labelValue), {
                    nil: undefined,
                }),
                tolerations: fc.array(fc.record({ key: fc.constant("a.io/b"), value: labelValue }), { maxLength: 2 }),
                priorityClassName: optional("high"),
                imagePullSecrets: optional([{ name: "a" }, { name: "a" }], [{ name: "" }]),
            }),
        })
        .map(({ flags, others, ...values }) => {
            const variables = { ...flags, ...JSON.parse(JSON.stringify(others)) };
            return sourceOf({ ...values, variables }, { dbSize: 1e6 });
        });

    const ownSettings = fc.record({
        storageSize: optional("2Gi", "20 GiB"),
        quotaBackendBytes: optional("512Mi", "4Gi"),
        replicas: optional("1", "5"),
        etcdFlags: optional('{"election-timeout":"2s"}', '{"--log-level":"warn"}'),
        maxRequestSize: optional("2Mi"),
    });

    /** The config after `pulumi config set-all --path`, which turns the text in a map or list into a boolean or number. */
    function configAfter(own: OwnSettings, changes: [string, unknown][]): OwnSettings {
        const config: Record<string, unknown> = { ...own, etcdFlags: own.etcdFlags && JSON.parse(own.etcdFlags) };
        for (const word of changes.flatMap(([where, value]) => leaves(where, value))) {
            const [where, text] = word.split(/=(.*)/s) as [string, string];
            const steps = [
                /^\w+/.exec(where)![0],
                ...[...where.matchAll(/\[(.*?)\]/g)].map(([, step]) => JSON.parse(step!)),
            ];
            const parent = steps
                .slice(0, -1)
                .reduce((node, step, index) => (node[step] ??= typeof steps[index + 1] === "number" ? [] : {}), config);
            parent[steps.at(-1)] = /^(true|false|0|[1-9]\d*)$/.test(text) ? JSON.parse(text) : text;
        }
        const texts = Object.entries(config).map(([key, value]) => [
            key,
            typeof value === "object" ? JSON.stringify(value) : value?.toString(),
        ]);
        return Object.fromEntries(texts);
    }

    it("passes validation, or is refused by the plan with the validation's message", async () => {
        const counts = { accepted: 0, invalid: 0 };
        const property = fc.property(sources, ownSettings, (source, own) => {
            let changes;
            try {
                changes = plan(source, own).changes;
            } catch (error) {
                assert.ok(error instanceof Refusal, error as Error);
                const lines = error.why.split("\n").filter((line) => line.startsWith("  - "));
                // Either a problem of the preview, or one that only a migration has, with its command.
                lines.forEach((line) => assert.match(line, /^ {2}- [\w.-]+ is .*(; allowed: |\. [A-Z]).+/));
                counts.invalid++;
                return;
            }
            assert.deepEqual(problemsOf(argsOfConfig(configAfter(own, changes))).map(formatProblem), []);
            counts.accepted++;
        });
        await fc.assert(property, { seed: SEED, numRuns: RUNS });
        console.log(`      ${counts.accepted} accepted, ${counts.invalid} refused`);
        assert.ok(counts.accepted > RUNS / 3 && counts.invalid > 0, JSON.stringify(counts));
    });
});
