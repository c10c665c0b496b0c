// A cluster on a platform that changes its pods, and on nodes that leave its Jobs little choice.
import assert from "node:assert/strict";

import { Bucket } from "../../support/bucket";
import { backUp, loseAllVolumes, restoreLatest, unsetRestore } from "../../support/e2e/backups";
import { underBusyClient } from "../../support/e2e/busy-client";
import { hashOfData, seed } from "../../support/e2e/data";
import { EtcdView } from "../../support/e2e/etcd";
import { MESH_LABEL, onInterferingPlatform, SIDECAR, startWebhook } from "../../support/e2e/platform";
import { changed, EtcdStack } from "../../support/e2e/stack";

describe("a platform that injects a proxy, raises requests, adds sidecars and deletes finished Jobs", () => {
    it("lets the cluster be created, scaled, rolled, backed up and restored", () =>
        Bucket.with((bucket) =>
            EtcdStack.with({ replicas: 2 }, (stack) =>
                onInterferingPlatform(stack.namespace, async () => {
                    await bucket.giveKeysTo(stack.namespace);
                    await stack.configureAll({ backup: bucket.backup, memberLabels: { [MESH_LABEL]: "true" } });
                    await stack.upped();
                    assert.deepEqual(changed(await stack.upped()), {});
                    const pod = await stack.kubectl(
                        "get",
                        "pod",
                        `${stack.name}-0`,
                        "-o",
                        "jsonpath={.spec.containers}",
                    );
                    assert.match(pod, new RegExp(`"HTTPS_PROXY".*"${SIDECAR}"`));
                    const view = await EtcdView.of(stack);
                    const hash = await seed(view, 5);

                    for (const settings of [{ replicas: 3 }, { restartTrigger: "now" }] as const) {
                        await stack.configureAll(settings);
                        await underBusyClient(view, () => stack.upped());
                        await view.complete(3);
                    }
                    await backUp(stack, "first");
                    await loseAllVolumes(stack);
                    await restoreLatest(stack);
                    await unsetRestore(stack);
                    await view.complete(3);
                    assert.equal(await hashOfData(view), hash);
                    assert.deepEqual(changed(await stack.upped()), {});
                }),
            ),
        ));
});

describe("a Job", () => {
    it("that an injected sidecar keeps running ends pulumi up, and the next update shows none of its warnings", () =>
        EtcdStack.with({ replicas: 1, podLabels: { [MESH_LABEL]: "true" } }, async (stack) => {
            const stopWebhook = await startWebhook(stack.namespace);
            try {
                const { ok, text } = await stack.up();
                assert.ok(!ok);
                assert.match(
                    text,
                    new RegExp(`container ${SIDECAR} keeps running.* from podLabels .* to memberLabels`),
                );
                await stack.unset("podLabels");
                await stack.configureAll({ memberLabels: { [MESH_LABEL]: "true" } });
                assert.doesNotMatch((await stack.upped()).told.join("\n"), /DeadlineExceeded/);
            } finally {
                await stopWebhook();
            }
        }));

    it("runs beside members that repel each other, and ends pulumi up with the reason if no node fits", () =>
        EtcdStack.with({ replicas: 1 }, async (stack) => {
            await stack.configureAll({ pod: { dnsConfig: { serches: ["example.org"] } } });
            assert.match((await stack.preview()).text, /pod\.dnsConfig\.serches is not a field/);
            await stack.unset("pod");

            const term = { labelSelector: { matchLabels: { app: "etcd" } }, topologyKey: "kubernetes.io/hostname" };
            await stack.configureAll({
                pod: { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } } },
            });
            await stack.upped();

            await stack.configureAll({ jobAffinity: { nodeAffinity: { requierd: "yes" } } });
            assert.match((await stack.preview()).text, /jobAffinity\.nodeAffinity\.requierd is not a field/);
            await stack.unset("jobAffinity");

            const nodeSelectorTerms = [{ matchExpressions: [{ key: "no-such-pool", operator: "Exists" }] }];
            await stack.configureAll({
                jobAffinity: {
                    nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } },
                },
            });
            const { ok, text } = await stack.up();
            assert.ok(!ok);
            assert.match(text, /rollout cannot be scheduled: .*didn't match Pod's node affinity/);
        }));
});

describe("a ResourceQuota without room for larger members", () => {
    it("stops the update before a member restarts", () =>
        EtcdStack.with({ replicas: 1 }, async (stack) => {
            await stack.kubectl("create", "quota", "team", "--hard=limits.memory=2Gi");
            await stack.upped();
            const generation = () =>
                stack.kubectl("get", "statefulset", stack.name, "-o", "jsonpath={.metadata.generation}");
            const before = await generation();
            await stack.configureAll({ resources: { limits: { memory: "3Gi" } } });
            assert.match(
                (await stack.up()).text,
                /no member was stopped: ResourceQuota team lacks 1024Mi of limits\.memory/,
            );
            assert.equal(await generation(), before);
        }));
});
