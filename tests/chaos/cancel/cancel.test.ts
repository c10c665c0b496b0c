// Kills `pulumi up` with all its processes, as a cancelled CI job does. `pulumi cancel` and `pulumi up` must then finish the update
// or its revert, with no lost write. The only other command is one that the error prints for an object that must not be deleted.
import assert from "node:assert/strict";

import type { KubernetesObject } from "@kubernetes/client-node";

import { clusterUrl } from "../../../components/etcd-cluster/names";
import { Bucket } from "../../support/bucket";
import { EtcdView } from "../../support/e2e/etcd";
import { whenWritten, type AwaitedKind } from "../../support/e2e/pending";
import { changed, EtcdStack } from "../../support/e2e/stack";
import { runPrinted } from "../../support/runbook";
import { decode, login, Writer } from "../../support/shell/client";
import { sleep, waitFor } from "../../support/shell/wait";
import { trust } from "../../support/trust";
import { Random } from "../explore/random";

const SEEDS = [1, 2, 3, 4, 5];
const KINDS = "statefulsets,deployments,jobs,cronjobs,services,configmaps,secrets,roles,rolebindings,sa,netpol,pdb";

interface Kill {
    title: string;
    run(stack: EtcdStack): Promise<void>;
}

const whilePending = (kind: AwaitedKind, suffix = ""): Kill => ({
    title: `while the ${kind} NAME${suffix} is pending`,
    async run(stack) {
        await stack.upUntil(await whenWritten(stack, kind, suffix));
        const { pending_operations: pending = [] } = JSON.parse(await stack.exported()).deployment;
        const objects = pending.map(
            ({ resource: { inputs } }: never) => `${inputs["kind"]} ${inputs["metadata"]?.["name"]}`,
        );
        assert.ok(objects.includes(`${kind} ${stack.name}${suffix}`), `the kill came too late: ${objects}`);
    },
});

/** Shortly after a random step has begun. A random time would nearly always fall into the wait for the rollout. */
const atRandom = (seed: number): Kill => ({
    title: `at the moment of seed ${seed}`,
    async run(stack) {
        const random = new Random(seed);
        const steps = (await stack.preview()).steps.filter(({ op }) => op !== "same");
        const chosen = steps[random.between(0, steps.length - 1)]!;
        console.log(`      ${chosen.op} ${chosen.type} ${chosen.name}`);
        await stack.upUntil(async (begun) => {
            const hasBegun = () => begun().some(({ type, name }) => type === chosen.type && name === chosen.name);
            await waitFor("the step", hasBegun, { limit: 600, interval: 100 });
            await sleep(random.between(0, 300));
        });
    },
});

/** Starts as soon as the Secrets exist, because a first update has no outputs yet. */
async function startWriter(stack: EtcdStack): Promise<Writer> {
    const secret = async (suffix: string, key: string) => {
        const get = () => stack.kubectl("get", "secret", `${stack.name}-${suffix}`, "-o", `jsonpath={.data.${key}}`);
        return decode(await waitFor("the Secret", get, { limit: 600, interval: 3000 }));
    };
    trust(`${stack.namespace}/${stack.name}`, await secret("tls", "ca\\.crt"));
    const endpoint = clusterUrl("https", stack.name, stack.namespace, "cluster.local");
    return new Writer(() => [endpoint], await secret("root-password", "password"), `${Date.now()}/`, "root", 100);
}

async function finish(stack: EtcdStack, isFirst: boolean): Promise<void> {
    await stack.resumeUp().catch(async (error: Error) => {
        const printed = /kubectl .* delete (statefulset|configmap \S+-formation) .*pulumi up$/m.exec(error.message);
        assert.ok(isFirst && printed, error);
        console.log(`      ran the printed command for the ${printed[1]}`);
        await runPrinted(stack, printed[0]);
    });
}

/** Runs `work` under a writing client. Afterwards Kubernetes must have exactly the objects that Pulumi has recorded. */
async function assertFinishes(stack: EtcdStack, replicas: number, work: () => Promise<void>): Promise<EtcdView> {
    const writing = startWriter(stack);
    try {
        await work();
        const view = await EtcdView.of(stack);
        assert.equal((await view.members()).length, replicas);
        const preview = await stack.preview();
        assert.deepEqual([preview.ok, changed(preview)], [true, {}], preview.text);
        await view.complete(replicas);

        const { resources } = JSON.parse(await stack.exported()).deployment as {
            resources: { type: string; outputs: KubernetesObject }[];
        };
        const recorded = resources.filter(({ type }) => type.startsWith("kubernetes:")).map(({ outputs }) => outputs);
        const { items } = JSON.parse(await stack.kubectl("get", KINDS, "-l", `k8s-app=${stack.name}`, "-o", "json"));
        const identify = ({ kind, metadata }: KubernetesObject) => `${kind} ${metadata!.name} ${metadata!.uid}`;
        assert.deepEqual(items.map(identify).sort(), recorded.map(identify).sort());

        const writer = await writing;
        await waitFor("a write", () => writer.acknowledged.size > 0);
        await writer.stop();
        assert.deepEqual(await writer.lost(view.endpoint), []);
        return view;
    } finally {
        writing.then((writer) => writer.stop()).catch(() => undefined);
    }
}

const STATEFUL_SET = whilePending("StatefulSet");
const ROLLOUT = whilePending("Job", "-rollout");

describe("the first update is killed", () => {
    const services = [whilePending("Service"), whilePending("Service", "-client")];
    for (const kill of [ROLLOUT, STATEFUL_SET, ...services, ...SEEDS.map(atRandom)]) {
        it(kill.title, () =>
            EtcdStack.with({}, async (stack) => {
                stack.previews = true;
                const view = await assertFinishes(stack, 3, () => kill.run(stack).then(() => finish(stack, true)));
                assert.doesNotMatch(
                    await login(view.endpoint, view.password),
                    /^eyJ/,
                    "a new stack uses simple tokens",
                );
            }),
        );
    }

    it("and the stack is destroyed, which leaves the unrecorded StatefulSet", () =>
        EtcdStack.with({ replicas: 1 }, async (stack) => {
            stack.previews = true;
            await STATEFUL_SET.run(stack);
            await runPrinted(stack, "pulumi cancel && pulumi destroy");
            let { text } = await stack.up();
            // Whether the pod has written to its volume by then decides whether a second step is needed.
            for (let steps = 0; text !== ""; steps++) {
                const printed = /(kubectl|pulumi config set) [^"\n]* && pulumi up/.exec(text);
                assert.ok(printed && steps < 2, text);
                text = await runPrinted(stack, printed[0]).then(
                    () => "",
                    ({ stdout, message }) => stdout || message,
                );
            }
            await (await EtcdView.of(stack)).complete(1);
        }));
});

/** Each awaited object is tried with and without a revert, and every second seed with one. */
function describeKills(
    title: string,
    awaited: Kill[],
    test: (
        stack: EtcdStack,
        interrupt: (revert: () => Promise<void>) => Promise<void>,
        reverts: boolean,
    ) => Promise<void>,
): void {
    describe(`${title} is killed`, () => {
        let stack: EtcdStack;
        before(async () => {
            stack = await EtcdStack.create({ restartTrigger: "first" }, "etcd-deployer");
            await stack.upped();
            stack.previews = true;
        });
        after(() => stack?.remove());

        const cases = [
            ...awaited.flatMap((kill) => [true, false].map((reverts) => ({ kill, reverts }))),
            ...SEEDS.map((seed) => ({ kill: atRandom(seed), reverts: seed % 2 === 0 })),
        ];
        for (const { kill, reverts } of cases) {
            const interrupt = async (revert: () => Promise<void>) => {
                await kill.run(stack);
                await (reverts && revert());
                await finish(stack, false);
            };
            it(`${kill.title}${reverts ? ", and reverted" : ""}`, () => test(stack, interrupt, reverts));
        }
    });
}

describeKills("scaling", [STATEFUL_SET, ROLLOUT], async (stack, interrupt, reverts) => {
    const from = Number(await stack.kubectl("get", "statefulset", stack.name, "-o", "jsonpath={.spec.replicas}"));
    const to = from === 3 ? 5 : 3;
    await stack.configure({ replicas: to });
    await assertFinishes(stack, reverts ? from : to, () => interrupt(() => stack.configure({ replicas: from })));
});

describeKills("a rolling change", [STATEFUL_SET, ROLLOUT], async (stack, interrupt, reverts) => {
    const field = "jsonpath={..annotations.etcd-cluster/restart-trigger}";
    const triggers = async () => (await stack.kubectl("get", "statefulsets,pods", "-o", field)).split(" ");
    const from = (await triggers())[0]!;
    const to = `at-${Date.now()}`;
    await stack.configure({ restartTrigger: to });
    await assertFinishes(stack, 3, () => interrupt(() => stack.configure({ restartTrigger: from })));
    assert.deepEqual(await triggers(), Array(4).fill(reverts ? from : to));
});

const BACKUP_JOBS = [whilePending("Job", "-backup-gate"), whilePending("Job", "-backup-check")];

describeKills("enabling continuous backups", BACKUP_JOBS, (stack, interrupt, reverts) =>
    Bucket.with(async (bucket) => {
        await bucket.giveKeysTo(stack.namespace);
        await stack.configureAll({ backup: { ...bucket.backup, recoveryWindow: "1d" } });
        await assertFinishes(stack, 3, () => interrupt(() => stack.unset("backup")));
        if (!reverts) {
            await stack.kubectl("rollout", "status", "deployment", `${stack.name}-archiver`, "--timeout=300s");
            await stack.unset("backup");
            assert.ok((await stack.up()).ok);
        }
    }),
);
