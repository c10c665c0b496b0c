// Standard commands of kubectl and Pulumi do their usual job, are harmless, or are refused with the remedy.
import assert from "node:assert/strict";
import * as fs from "fs";

import { cliOk, diagnosed, repaired } from "../../support/e2e/cli";
import { EtcdView } from "../../support/e2e/etcd";
import { kubectlWith } from "../../support/e2e/kubectl";
import { changed, EtcdStack, type Outcome } from "../../support/e2e/stack";
import { makeClusterAdmin } from "../../support/e2e/team";

const STATEFUL_SET = "**:StatefulSet::etcd";

function assertFails({ ok, text }: Outcome, reason: RegExp): void {
    assert.ok(!ok, text);
    assert.match(text, reason);
}

async function assertNoChanges(stack: EtcdStack): Promise<void> {
    const outcome = await stack.upped("--refresh");
    assert.deepEqual(changed(outcome), {}, JSON.stringify(outcome.steps.filter(({ op }) => !/same|refresh/.test(op))));
}

const podsOf = (stack: EtcdStack) =>
    stack.kubectl("get", "pods", "-l", "app=etcd", "-o", "jsonpath={.items[*].metadata.uid}");

/** Runs `work` on a running cluster of one member. */
const onCluster = (work: (stack: EtcdStack, view: EtcdView) => Promise<void>) => () =>
    EtcdStack.with({ replicas: 1 }, async (stack) => {
        await stack.upped();
        await work(stack, await EtcdView.of(stack));
    });

describe("everyday commands", () => {
    it(
        "kubectl exec etcdctl gives the true answer, and kubectl rollout restart is reported and restarts nothing",
        onCluster(async (stack) => {
            const health = await stack.kubectl(
                "exec",
                `${stack.name}-0`,
                "--",
                "etcdctl",
                "endpoint",
                "health",
                "-w",
                "json",
            );
            assert.match(health, /"health":true/);

            const pods = await podsOf(stack);
            await stack.kubectl("rollout", "restart", `statefulset/${stack.name}`);
            await stack.kubectl("set", "env", `statefulset/${stack.name}`, "-c", "etcd", "STAKATER_KEYS_SECRET=1");
            assert.match(await cliOk(stack, "doctor"), /is healthy|serves, but/);
            assert.match((await stack.upped()).text, /kubectl rollout restart .* has no effect.*restartTrigger/);
            await stack.configureAll({ clients: { orders: { admin: true } } });
            await stack.upped("--refresh");
            assert.equal(await podsOf(stack), pods);
        }),
    );

    it(
        "a change that pulumi up --target has left pending is named by the doctor, whose command applies it",
        onCluster(async (stack) => {
            await stack.configure({ etcdFlags: { "log-level": "warn" } });
            await stack.upped("--target", STATEFUL_SET);
            assert.match((await diagnosed(stack, "change-pending")).problem, /ETCD_LOG_LEVEL/);
            await repaired(stack, "change-pending");
        }),
    );

    it(
        "an edited Role and NetworkPolicy are reverted without a field conflict",
        onCluster(async (stack) => {
            const objects = [`role/${stack.name}`, `networkpolicy/${stack.name}`];
            const read = (): Promise<string> =>
                stack.kubectl("get", ...objects, "-o", "jsonpath={.items[*].rules}{.items[*].spec}");
            const before = await read();
            // The provider takes over from kubectl's default field manager in an update, and conflicts only in some previews.
            const patch = ["--field-manager=editor", "--type=merge", "-p"];
            await stack.kubectl("patch", "networkpolicy", stack.name, ...patch, '{"spec":{"ingress":[{}]}}');
            const rule = { apiGroups: [""], resources: ["pods"], verbs: ["get"] };
            await stack.kubectl("patch", "role", stack.name, ...patch, JSON.stringify({ rules: [rule] }));
            await stack.upped("--refresh");
            assert.equal(await read(), before);
        }),
    );

    it(
        "an object whose deletion Pulumi has not recorded is reported, and the printed command brings it back",
        onCluster(async (stack) => {
            await stack.kubectl("delete", "pdb", stack.name);
            assert.match((await stack.upped()).text, /PodDisruptionBudget \S+ was deleted.*pulumi up --refresh/);
            assert.doesNotMatch((await stack.upped("--refresh")).text, /was deleted/);
            await stack.kubectl("get", "pdb", stack.name);
        }),
    );

    it(
        "kubectl rollout undo leaves a template whose pods can start",
        onCluster(async (stack, view) => {
            // The previous revision mounts a Secret that this update deletes.
            await stack.configure({ jwtKeyGeneration: 1 });
            await stack.upped();
            await assertNoChanges(stack);
            await stack.kubectl("rollout", "undo", `statefulset/${stack.name}`);
            await stack.kubectl("delete", "pod", `${stack.name}-0`);
            await view.settled(1);

            const pods = await podsOf(stack);
            await stack.upped("--refresh");
            assert.equal(await podsOf(stack), pods);
        }),
    );

    it(
        "pulumi up --continue-on-error deletes nothing that the pods mount",
        onCluster(async (stack) => {
            await stack.configure({ jwtKeyGeneration: 1 });
            // This makes the rollout fail at once.
            await stack.kubectl(
                "patch",
                "configmap",
                `${stack.name}-formation`,
                "-p",
                '{"data":{"storage-migration":"unfinished"}}',
            );
            // At the second attempt, the failed Job no longer depends on the previous key.
            for (const attempt of [1, 2]) {
                assertFails(await stack.up("--continue-on-error"), /has not finished/);
                assert.ok(
                    await stack.kubectl("get", "secret", `${stack.name}-jwt-key`, "--ignore-not-found"),
                    `attempt ${attempt}`,
                );
            }

            await stack.kubectl("delete", "job", `${stack.name}-rollout`);
            assertFails(await stack.up(), /was deleted. To run it again: pulumi up --refresh/);
        }),
    );

    it(
        "a StatefulSet that was recreated with a larger PVC template is accepted",
        onCluster(async (stack, view) => {
            const pods = await podsOf(stack);
            const { metadata, spec } = JSON.parse(await stack.kubectl("get", "statefulset", stack.name, "-o", "json"));
            spec.volumeClaimTemplates[0].spec.resources.requests.storage = "1100Mi";
            const { name, namespace, labels, annotations } = metadata;
            const recreated = {
                apiVersion: "apps/v1",
                kind: "StatefulSet",
                metadata: { name, namespace, labels, annotations },
                spec,
            };
            await stack.kubectl("delete", "statefulset", stack.name, "--cascade=orphan");
            await kubectlWith(JSON.stringify(recreated), "apply", "-f", "-");
            await stack.upped("--refresh");
            assert.equal(await podsOf(stack), pods);

            await stack.configure({ storageSize: "1100Mi" });
            await stack.upped("--refresh");
            await view.settled(1);
            await assertNoChanges(stack);
        }),
    );

    it(
        "the version guards hold after the finished Jobs were deleted",
        onCluster(async (stack) => {
            await stack.kubectl("delete", "jobs", "--all");
            const refreshed = await stack.refresh("--run-program");
            assert.ok(refreshed.ok, refreshed.text);
            await stack.configure({ version: "3.6.18" });
            assertFails(await stack.preview(), /this is a downgrade/);
            await stack.configure({ version: "3.7.99" });
            const upgrade = await stack.preview();
            assert.ok(upgrade.ok, upgrade.text);
        }),
    );

    it("an edited kubeconfig is refused with the remedy, and replaces nothing after it", () =>
        EtcdStack.with({ replicas: 1, "kubernetes:upsertExistingObjects": "true" }, async (stack) => {
            const original = fs.readFileSync(stack.kubeconfig, "utf8");
            const edited = original.replace('"server":', '"tls-server-name":"kubernetes","server":');
            const objects = () =>
                stack.kubectl(
                    "get",
                    "pod,service,configmap,secret",
                    "-l",
                    "app=etcd",
                    "-o",
                    "jsonpath={.items[*].metadata.uid}",
                );
            await stack.configureSecret("kubernetes:kubeconfig", original);
            await stack.upped();
            const before = await objects();

            await stack.configureSecret("kubernetes:kubeconfig", edited);
            assertFails(await stack.preview(), /pulumi config set kubernetes:clusterIdentifier/);
            await stack.configureSecret("kubernetes:kubeconfig", original);
            await stack.configure({ "kubernetes:clusterIdentifier": "local" });
            await stack.upped();
            await stack.configureSecret("kubernetes:kubeconfig", edited);
            assert.deepEqual(changed(await stack.upped()), {});

            // Without a preview, the engine records the new provider before the guard runs.
            await stack.unset("kubernetes:clusterIdentifier");
            await stack.configureSecret("kubernetes:kubeconfig", original);
            assertFails(await stack.up(), /no object was changed[^]*keep the new kubeconfig/);
            assert.deepEqual(changed(await stack.upped()), {});
            assert.equal(await objects(), before);
        }));

    it("pulumi up --replace on the StatefulSet is refused while a storage migration is confirmed", () =>
        EtcdStack.with({ replicas: 3, confirmStorageMigration: "1Gi" }, async (stack) => {
            await makeClusterAdmin(stack.namespace);
            await stack.upped();
            const pods = await podsOf(stack);
            assertFails(await stack.up("--replace", STATEFUL_SET), /would stop all members at once/);
            assertFails(await stack.preview("--replace", STATEFUL_SET), /would stop all members at once/);
            await stack.upped();
            assert.equal(await podsOf(stack), pods);
        }));
});
