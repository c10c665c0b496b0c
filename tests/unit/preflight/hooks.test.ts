// The checks that ask the API server, called as the engine calls them: the namespace, the members' pod and the Jobs' pods.
import assert from "node:assert/strict";
import { mock } from "node:test";
import timers from "timers/promises";

import type { V1Pod } from "@kubernetes/client-node";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

import { EtcdCluster, type EtcdClusterArgs } from "../../../components";
import { namesOf } from "../../../components/etcd-cluster/names";
import { resolve } from "../../../components/etcd-cluster/settings/options/resolve";
import { apiServerOf } from "../../../components/etcd-cluster/update/api/api-server";
import { refuseSecondOwner } from "../../../components/etcd-cluster/update/preflight/owner";
import { watchJob } from "../../../components/etcd-cluster/update/preflight/refused-job";
import { unknownOutput } from "../../../components/etcd-cluster/util/sdk-internals";
import { SCOPES_REFUSAL } from "../../support/admission-texts";
import { TestCa } from "../../support/shell/tls";
import { waitFor } from "../../support/shell/wait";
import { ApiServerStub, failure, type Answer } from "../../support/unit/api-server";
import { mockEngine, settled, warningsDuring } from "../../support/unit/mocks";

const NAME = "infra-etcd-cluster";
const MISSING = failure(404, "NotFound");
const CRITICAL = { priorityClassName: "system-cluster-critical" };

type Inputs = Record<string, unknown>;

interface Setup {
    preview?: boolean;
    /** Changes to the explicit provider's settings, or "default" for the default provider. */
    provider?: k8s.ProviderArgs | "default";
}

describe("the preflight checks", () => {
    const server = new ApiServerStub();
    const lines = () => server.requests.map(({ line }) => line);
    let waitedSeconds = 0;

    before(() => server.start());
    after(() => server.stop());
    beforeEach(() => {
        server.requests = [];
        waitedSeconds = 0;
        mock.method(timers, "setTimeout", async (ms: number) => void (waitedSeconds += ms / 1000));
        mock.method(performance, "now", () => waitedSeconds * 1000);
    });
    afterEach(() => {
        mock.restoreAll();
        pulumi.runtime.setAllConfig({});
    });

    /** Registers a cluster. Returns the inputs of its resource of that kind, and a function that runs the resource's check. */
    async function register(kind: string, args: EtcdClusterArgs, { preview, provider }: Setup = {}) {
        const registered = mockEngine({}, preview);
        const { kubeconfig } = server;
        const context = provider === "default" ? "stub" : "nowhere";
        pulumi.runtime.setAllConfig({ "kubernetes:kubeconfig": kubeconfig, "kubernetes:context": context });
        const settings = { kubeconfig: pulumi.secret(kubeconfig), context: "stub" };
        const providers = provider === "default" ? [] : [new k8s.Provider("explicit", { ...settings, ...provider })];
        let hooks!: pulumi.ResourceHookBinding;
        // A parent's transformations run last, so they see the final options.
        const note: pulumi.ResourceTransformation = ({ type, opts }) =>
            void (type.endsWith(`:${kind}`) && (hooks = opts.hooks!));
        const parent = new pulumi.ComponentResource("test:index:Parent", "parent", {}, { transformations: [note] });
        new EtcdCluster("etcd", { tls: "off", initialClusterToken: "token", ...args }, { parent, providers });
        await settled();
        const { inputs } = registered.filter(({ type }) => type.endsWith(`:${kind}`)).at(-1)!;
        const run = async (oldInputs?: Inputs, newInputs = inputs) => {
            const all = (oldInputs ? hooks.beforeUpdate : hooks.beforeCreate) as pulumi.ResourceHook[];
            const hook = all.filter(({ name }) => !name.includes("-journal")).at(-1)!;
            await hook.callback({ newInputs, oldInputs } as pulumi.ResourceHookArgs);
        };
        return { inputs, run, hooks };
    }

    describe("of the namespace", () => {
        const check = async (args: EtcdClusterArgs = {}, setup?: Setup) =>
            (await register("EtcdCluster", { namespace: "apps", ...args }, setup)).run();

        beforeEach(() => void (server.answer = () => MISSING));

        for (const provider of [undefined, "default"] as const) {
            it(`fail pulumi up and warn in a preview, with the ${provider ?? "explicit"} provider`, async () => {
                await assert.rejects(check({}, { provider }), {
                    message:
                        /^refused, nothing was created: .*\n {2}namespace: Namespace apps does not exist\. .*\n {4}etcd-cluster kubectl --stack \S+ -- create namespace apps\n/,
                });
                assert.deepEqual([waitedSeconds, ...new Set(lines())], [30, "GET /api/v1/namespaces/apps"]);
                const warnings = await warningsDuring(() => check({}, { provider, preview: true }));
                assert.match(warnings.join(), /unless this program creates them:\n.*Namespace apps does not exist/);
            });
        }

        it("use a kubeconfig that is an object, and the provider's choice of a cluster in it", async () => {
            const kubeconfig = JSON.parse(server.kubeconfig);
            await assert.rejects(check({}, { provider: { kubeconfig } }), /Namespace apps does not exist/);
            kubeconfig.contexts[0].context.cluster = "missing";
            const provider = { kubeconfig: JSON.stringify(kubeconfig), cluster: "stub" };
            await assert.rejects(check({}, { provider }), /Namespace apps does not exist/);
        });

        it("warn if the cluster goes to default although the provider selects another one", async () => {
            server.answer = () => ({});
            const warnings = (namespace: string) =>
                warningsDuring(() => check({ namespace }, { preview: true, provider: { namespace: "apps" } }));
            assert.match((await warnings("default")).join(), /selects apps\..* pulumi config set namespace apps$/);
            assert.deepEqual(await warnings("data"), []);
        });

        it("warn that rendering to a directory is not supported", async () => {
            const warnings = await warningsDuring(() => check({}, { provider: { renderYamlToDirectory: "rendered" } }));
            assert.match(warnings.join(), /^renderYamlToDirectory is not supported/);
        });

        it("pass if it appears meanwhile, or if the user may not read it", async () => {
            server.answer = () => (waitedSeconds < 2 ? MISSING : {});
            await check();
            assert.equal(waitedSeconds, 2);
            server.answer = () => failure(403, "Forbidden");
            await check();
            assert.equal(waitedSeconds, 2);
        });

        it("take an Output for a namespace of the program in a preview, and keep a secret name out of the error", async () => {
            await check({ namespace: pulumi.output("apps") }, { preview: true });
            assert.deepEqual(lines(), []);
            await assert.rejects(check({ namespace: pulumi.secret("apps") }), ({ message }: Error) => {
                assert.match(message, /Namespace \[secret\] does not exist/);
                return !message.includes("apps");
            });
        });

        it("ask nothing if they are off, or if the provider's cluster is not known", async () => {
            await check({ preflightChecks: false });
            await check({ preflightChecks: pulumi.output(false) });
            await check({}, { provider: { renderYamlToDirectory: "rendered" } });
            await check({}, { provider: { cluster: "missing" } });
            await check({}, { provider: { context: "nowhere" } });
            await check({}, { provider: { context: unknownOutput() }, preview: true });
            assert.deepEqual(lines(), []);
        });
    });

    describe("of the owner", () => {
        const URN = "urn:pulumi:dev::infra::etcd:index:EtcdCluster::store";
        const check = async (clusterState: object, owner?: string) => {
            const set = { metadata: { annotations: { "etcd-cluster/owner": owner } } };
            server.answer = ({ line }) => (line.includes("configmaps") ? clusterState : set);
            const api = await apiServerOf({ kubeconfig: server.kubeconfig, context: "stub" });
            return warningsDuring(() => refuseSecondOwner(api, namesOf(NAME), "apps", URN, []));
        };

        it("admit a StatefulSet that is to be adopted", async () => assert.deepEqual(await check(MISSING), []));

        it("refuse a cluster that has lost its cluster-state ConfigMap", () =>
            assert.rejects(check(MISSING, URN.replace("store", "etcd")), /aliases: \[".*EtcdCluster::etcd"\]/));

        it("offer no alias for the component of another stack", () =>
            assert.rejects(check({}, URN.replace("dev", "prod")), ({ message }: Error) => {
                assert.match(message, /owner is urn:pulumi:prod::[^]*pulumi state move/);
                return !message.includes("aliases");
            }));

        it("lead to the steps for a namespace that Velero has copied", async () => {
            for (const owner of [URN.replace("dev", "prod"), URN, undefined]) {
                await assert.rejects(check({}, owner), /Velero .* 'Volumes from another namespace'/);
            }
        });

        it("warn if they cannot find out", async () =>
            assert.match((await check(failure(403, "Forbidden"))).join(), /^could not check whether the etcd cluster/));
    });

    describe("of the members' pod", () => {
        const EXISTS = failure(409, "AlreadyExists", `pods "${NAME}-0" already exists`);
        const refusesCritical =
            (message: string): Answer =>
            ({ body }) =>
                (body as V1Pod | undefined)?.spec?.priorityClassName ? failure(403, "Forbidden", message) : EXISTS;

        async function update(args: EtcdClusterArgs, setup?: Setup): Promise<void> {
            const { inputs: previous } = await register("StatefulSet", {}, setup);
            await (await register("StatefulSet", args, setup)).run(previous);
        }

        beforeEach(() => void (server.answer = refusesCritical(SCOPES_REFUSAL)));

        it("refuse a template whose pods Kubernetes would not create, using only dry runs", async () => {
            await assert.rejects(update(CRITICAL), ({ message }: Error) =>
                message.startsWith(
                    `refused, no member was stopped: Kubernetes refuses the members' pod: ${SCOPES_REFUSAL}.`,
                ),
            );
            const writes = server.requests.filter(({ line }) => !line.startsWith("GET"));
            assert.ok(writes.every(({ line }) => line === "POST /api/v1/namespaces/default/pods?dryRun=All"));
            const { metadata, spec } = writes[0]!.body as V1Pod;
            assert.deepEqual([metadata!.name, metadata!.ownerReferences![0]!.name], [`${NAME}-0`, NAME]);
            const volumes = spec!.volumes!.map(({ name }) => name);
            spec!.containers[0]!.volumeMounts!.forEach(({ name }) => assert.ok(volumes.includes(name), name));
        });

        it("refuse larger members that a ResourceQuota has no room for, and ignore one with scopes", async () => {
            const larger = { resources: { limits: { memory: "2Gi" } } };
            const withQuota = (hard: string, spec = {}) => {
                const status = { hard: { "limits.memory": hard }, used: { "limits.memory": "5Gi" } };
                const items = [{ metadata: { name: "team" }, spec, status }];
                server.answer = ({ line }) => (line.includes("resourcequotas") ? { items } : EXISTS);
                return update(larger);
            };
            await assert.rejects(withQuota("6Gi"), /was stopped: ResourceQuota team lacks 512Mi of limits\.memory/);
            await withQuota("6656Mi");
            await withQuota("6Gi", { scopes: ["BestEffort"] });
        });

        it("keep a secret out of the error", async () => {
            server.answer = refusesCritical("pods is forbidden: no PriorityClass with name hush was found");
            const { inputs: previous } = await register("StatefulSet", {});
            const { inputs } = await register("StatefulSet", { priorityClassName: "hush" });
            const { run } = await register("StatefulSet", { priorityClassName: pulumi.secret("hush") });
            await assert.rejects(run(previous, { ...inputs, spec: pulumi.secret(inputs.spec) }), /name \[secret\] was/);
        });

        it("only warn in a preview, for a new StatefulSet, and if no member serves", async () => {
            const warnings = await warningsDuring(async () => {
                const { inputs: previous } = await register("StatefulSet", {});
                const { inputs } = await register("StatefulSet", CRITICAL);
                await (await register("StatefulSet", CRITICAL, { preview: true })).run(previous, inputs);
                await (await register("StatefulSet", CRITICAL)).run();
                server.answer = (request) =>
                    request.line.includes("labelSelector") ? { items: [{}] } : refusesCritical(SCOPES_REFUSAL)(request);
                await update(CRITICAL);
            });
            assert.equal(warnings.length, 3);
            warnings.forEach((text) => assert.ok(text.includes(`refuses the members' pod: ${SCOPES_REFUSAL}`)));
        });

        it("refuse a restart although the current pods would be refused too", async () => {
            server.answer = () => failure(403, "Forbidden", SCOPES_REFUSAL);
            await assert.rejects(update({ restartTrigger: "now" }), /no member was stopped/);
        });

        describe("and its certificate", () => {
            const OWN = { tls: "secret", tlsSecret: "own", tlsClientAuth: true } as const;

            async function supply(other: object): Promise<object> {
                const files = await (await TestCa.make()).issue(resolve(OWN), other);
                const data = Object.fromEntries(Object.entries(files).map(([key, pem]) => [key, btoa(pem)]));
                server.answer = ({ line }) => (line.includes("/secrets/") ? { data } : EXISTS);
                return { data };
            }

            it("refuse the common name root, for a new stack too", async () => {
                await supply({ commonName: "root" });
                await assert.rejects((await register("StatefulSet", OWN)).run(), /has the common name root/);
                await (await register("StatefulSet", { ...OWN, tlsClientAuth: false })).run();
            });

            it("ask for the data of no other Secret", async () => {
                await supply({});
                await update({ ...OWN, rootPasswordSecret: "password" });
                const secrets = server.requests.filter(({ line }) => line.includes("/secrets/"));
                const whole = secrets.filter(({ accept }) => !accept!.includes("as=PartialObjectMetadata"));
                assert.ok(secrets.some(({ line }) => line.endsWith("/password")));
                assert.deepEqual(
                    whole.map(({ line }) => line.split("/").at(-1)),
                    ["own"],
                );
            });

            it("warn in a preview of a defect, unless the update itself issues the certificate", async () => {
                await supply({ usages: ["server_auth"] });
                const preview = (args: EtcdClusterArgs) =>
                    warningsDuring(async () => {
                        const { inputs } = await register("StatefulSet", args);
                        await (await register("StatefulSet", args, { preview: true })).run({}, inputs);
                    });
                assert.match((await preview(OWN)).join(), /lacks the usage clientAuth/);
                assert.deepEqual(await preview({ tls: "cert-manager" }), []);
            });

            it("refuse a rollout only if it could stop a serving member", async () => {
                const { inputs: set } = await register("StatefulSet", { ...OWN, ...CRITICAL });
                const { hooks } = await register("Job", OWN);
                const hook = (hooks.beforeCreate as pulumi.ResourceHook[]).find(({ name }) => /-restarts/.test(name))!;
                const rollOut = async (usages: string[], revision: string, ready = "True") => {
                    const secret = await supply({ usages });
                    const metadata = { labels: { "controller-revision-hash": revision } };
                    const items = [{ metadata, status: { conditions: [{ type: "Ready", status: ready }] } }];
                    const live = { ...set, status: { updateRevision: "new" } };
                    server.answer = (request) =>
                        request.body ? refusesCritical(SCOPES_REFUSAL)(request) : { ...live, ...secret, items };
                    const newInputs = { metadata: { name: `${NAME}-rollout`, namespace: "default" } };
                    await hook.callback({ newInputs } as unknown as pulumi.ResourceHookArgs);
                };
                await assert.rejects(rollOut([], "old"), /no member was stopped: Kubernetes refuses/);
                await rollOut([], "new");
                await assert.rejects(rollOut(["server_auth"], "new"), /no member was stopped: .*clientAuth/);
                await rollOut(["server_auth"], "old", "False");
            });
        });

        it("pass if the refusal is temporary, concerns the user, or ends within 10 s", async () => {
            const warnings = await warningsDuring(async () => {
                server.answer = (request) => (waitedSeconds < 4 ? refusesCritical(SCOPES_REFUSAL)(request) : EXISTS);
                await update(CRITICAL);
                for (const why of ["exceeded quota: q", 'User "me" cannot create resource "pods"']) {
                    server.answer = refusesCritical(`pods is forbidden: ${why}`);
                    await update(CRITICAL);
                }
            });
            assert.deepEqual([waitedSeconds, warnings], [4, []]);
        });

        it("ask nothing if the template is unchanged or unknown, or belongs to the program's own StatefulSet", async () => {
            await update({ clientServiceType: "NodePort" });
            const { inputs, run } = await register("StatefulSet", CRITICAL);
            await run(undefined, { ...inputs, spec: unknownOutput() });
            await run(undefined, { ...inputs, metadata: { name: "application", namespace: "default" } });
            assert.deepEqual(lines(), []);
        });
    });

    describe("of the fields in the pod settings", () => {
        const POD = { pod: { dnsConfig: { typo: "a" } } } as EtcdClusterArgs;
        const AFFINITY: object = { nodeAffinity: { typo: "a" } };

        const findTypos = (value: unknown, path: string[] = []): string[] =>
            Object.entries(typeof value === "object" ? value! : {}).flatMap(([name, part]) =>
                name === "typo" ? [`unknown field "${[...path, name].join(".")}"`] : findTypos(part, [...path, name]),
            );

        /** Like the API server, it decodes an object before it checks admission. */
        const strictServer: Answer = ({ line, body }) =>
            line.includes("dryRun=All&fieldValidation=Strict") && findTypos(body).length > 0
                ? failure(400, "BadRequest", `strict decoding error: ${findTypos(body).join(", ")}`)
                : (body as V1Pod | undefined)?.spec?.priorityClassName
                  ? failure(403, "Forbidden", SCOPES_REFUSAL)
                  : MISSING;

        async function runAll(hooks: pulumi.ResourceHookBinding["beforeCreate"], args: object): Promise<void> {
            for (const hook of hooks as pulumi.ResourceHook[]) {
                await hook.callback(args as pulumi.ResourceHookArgs);
            }
        }

        /** The warnings for two objects of that kind in a first preview, which does not know their specs. */
        async function preview(kind: string, args: EtcdClusterArgs): Promise<string[]> {
            const { hooks } = await register(kind, args, { preview: true });
            const twice = [...hooks.beforeCreate!, ...hooks.beforeCreate!];
            return warningsDuring(() => runAll(twice, { newInputs: { spec: unknownOutput() } }));
        }

        beforeEach(() => void (server.answer = strictServer));

        it("name each unknown field once, under its setting", async () => {
            for (const kind of ["StatefulSet", "Job"]) {
                const warnings = await preview(kind, { ...POD, memberAffinity: AFFINITY, jobAffinity: AFFINITY });
                assert.deepEqual(
                    warnings.map((text) => text.split(" ")[0]),
                    ["pod.dnsConfig.typo", "memberAffinity.nodeAffinity.typo", "jobAffinity.nodeAffinity.typo"],
                );
            }
        });

        it("do not hide a refusal of the pod", async () => {
            const { inputs: oldInputs } = await register("StatefulSet", {});
            const { inputs: newInputs, hooks } = await register("StatefulSet", { ...POD, ...CRITICAL });
            const warnings = await warningsDuring(() =>
                assert.rejects(runAll(hooks.beforeUpdate, { oldInputs, newInputs }), /refuses the members' pod/),
            );
            assert.match(warnings.join(), /^pod\.dnsConfig\.typo /);
        });

        it("ask nothing without such settings or if they are off, and ignore other errors", async () => {
            await preview("Job", {});
            await preview("Job", { ...POD, preflightChecks: false });
            assert.deepEqual(lines(), []);
            server.answer = () => failure(403, "Forbidden");
            assert.deepEqual(await preview("Job", POD), []);
        });
    });

    describe("of a Job", () => {
        const JOB = `/apis/batch/v1/namespaces/default/jobs/${NAME}-rollout`;
        const job = (status: object) => ({
            metadata: { name: `${NAME}-rollout`, namespace: "default", uid: "u1" },
            status,
        });
        const events = (why: string) => ({ items: [{ reason: "FailedCreate", message: `Error creating: ${why}` }] });
        const connect = () => apiServerOf({ kubeconfig: server.kubeconfig, context: "stub" });
        const { error } = pulumi.log;
        let errors: string[];

        beforeEach(() => {
            errors = [];
            Object.assign(pulumi.log, { error: async (text: string) => void errors.push(text) });
        });
        afterEach(() => void Object.assign(pulumi.log, { error }));

        it("fail the Job with the reason if its pod is refused, and ignore a suspended Job", async () => {
            server.answer = ({ line }) => (line.includes("/events") ? events(SCOPES_REFUSAL) : job({}));
            const { inputs, run } = await register("Job", {});
            await run(undefined, { ...inputs, spec: { suspend: true } });
            await run();
            await waitFor("the error", async () => errors.length > 0, { limit: 60, interval: 20 });
            assert.deepEqual(lines(), [
                `GET ${JOB}`,
                "GET /api/v1/namespaces/default/events?fieldSelector=involvedObject.uid=u1",
                `PATCH ${JOB}`,
            ]);
            assert.deepEqual(server.requests[2]!.body, [
                { op: "add", path: "/spec/activeDeadlineSeconds", value: 1 },
                {
                    op: "add",
                    path: "/metadata/annotations/etcd-cluster~1failure",
                    value: errors[0]!.slice("gave up: ".length),
                },
            ]);
            assert.ok(errors[0]!.includes(`the pod of the Job ${NAME}-rollout: ${SCOPES_REFUSAL}.`), errors[0]);
        });

        it("leave it alone through a temporary refusal, until it has finished", async () => {
            const states = [{}, { active: 1, ready: 1 }, { conditions: [{ type: "Complete", status: "True" }] }];
            server.answer = ({ line }) =>
                line.includes("/events") ? events("pods is forbidden: exceeded quota: q") : job(states.shift()!);
            await watchJob(connect, "default", `${NAME}-rollout`);
            assert.deepEqual([states, errors, lines().filter((line) => !line.startsWith("GET"))], [[], [], []]);
        });

        it("fail a Job whose pod finds no node, unless an autoscaler is adding one", async () => {
            const conditions = [{ type: "PodScheduled", reason: "Unschedulable", message: "0/3 nodes are available." }];
            const pod = { metadata: { namespace: "default", uid: "p1" }, status: { phase: "Pending", conditions } };
            const watch = async (...reasons: string[]) => {
                [errors, waitedSeconds] = [[], 0];
                const items = reasons.map((reason, second) => ({ reason, lastTimestamp: new Date(second * 1000) }));
                const status = () => (waitedSeconds > 600 ? { conditions: [{}] } : { active: 1 });
                server.answer = ({ line }) =>
                    line.includes("/pods") ? { items: [pod] } : line.includes("/events") ? { items } : job(status());
                await watchJob(connect, "default", `${NAME}-rollout`);
                return errors.join();
            };
            assert.match(await watch("FailedScheduling"), /cannot be scheduled: 0\/3 nodes are available\./);
            assert.equal(waitedSeconds, 70);
            assert.equal(await watch("TriggeredScaleUp", "FailedScheduling"), "");
            assert.equal(await watch("Nominated"), "");
            assert.match(await watch("TriggeredScaleUp", "NotTriggerScaleUp"), /cannot be scheduled/);
        });

        it("fail the gate if a sidecar keeps the backup that it waits for from ending", async () => {
            const named = (name: string, ready: number) => ({
                metadata: { name: `${NAME}-${name}`, namespace: "default", labels: { "k8s-app": NAME } },
                spec: { template: { spec: { containers: [{ name: "publish" }] } } },
                status: waitedSeconds > 600 ? { conditions: [{}] } : { active: 1, ready },
            });
            const containerStatuses = [
                { name: "publish", state: { terminated: { exitCode: 0 } } },
                { name: "proxy", state: { running: {} } },
            ];
            server.answer = ({ line }) =>
                line.includes("/pods")
                    ? { items: [{ status: { containerStatuses } }] }
                    : line.endsWith("-before-change")
                      ? named("before-change", 0)
                      : named("backup-gate", 1);
            waitedSeconds = 0;
            await watchJob(connect, "default", `${NAME}-backup-gate`);
            assert.match(errors.join(), /-before-change cannot end, because the injected container proxy/);
        });

        it("stop polling a Job that stays unreadable", async () => {
            server.answer = () => (server.requests.length > 20 ? job({ conditions: [{}] }) : MISSING);
            await watchJob(connect, "default", `${NAME}-rollout`);
            assert.deepEqual([lines().length, errors], [6, []]);
        });
    });
});
