// Crash-looping members on a real kubelet and kernel: what kubectl and `pulumi up` report, and how to recover.
import assert from "node:assert/strict";

import { backUp, createBackupClaim, ON_VOLUME, restoreIntoNewStack, restoreLatest } from "../../support/e2e/backups";
import { hashOfData, seed } from "../../support/e2e/data";
import { volumeOf } from "../../support/e2e/disks";
import { EtcdView } from "../../support/e2e/etcd";
import { killContainer } from "../../support/e2e/faults";
import { EtcdStack } from "../../support/e2e/stack";
import { DAMAGE, hashOfWal } from "../../support/corruption";
import { firstUp } from "../../support/e2e/first-up";
import { call, login } from "../../support/shell/client";
import { waitFor } from "../../support/shell/wait";

const restarted = (view: EtcdView, times: number) =>
    waitFor(`every pod to restart ${times} times`, async () =>
        (await view.pods()).every(({ restarts }) => restarts >= times),
    );

describe("members that keep crashing", () => {
    it("show restarts and the limit to raise when out of memory, and recover with a higher limit", () => {
        const tight = { resources: { limits: { memory: "256Mi" } }, etcdFlags: { "snapshot-count": "10000" } };
        return EtcdStack.with(
            { replicas: 1, quotaBackendBytes: "700Mi", storageSize: "2Gi", ...tight },
            async (stack) => {
                await stack.configureAt('etcdFlags["snapshot-catchup-entries"]', "5000");
                const { view, text } = await firstUp(stack, 1);
                assert.match(text, /resources\.limits\.memory is 256Mi: members may be OOM-killed/);
                // Each read holds all values in memory. A slow rise would make etcd thrash for minutes before the kill.
                const everything = { key: "AA==", range_end: "AA==" };
                const token = await login(view.endpoint, view.password);
                const isKilled = async () => {
                    const read = () => call(view.endpoint, "kv/range", everything, token, 30_000);
                    await Promise.allSettled(Array.from({ length: 64 }, read));
                    return (await view.pods())[0]!.restarts > 0;
                };
                await waitFor("an OOM kill", isKilled, { limit: 400 });
                assert.match(await stack.kubectl("describe", "pod", `${stack.name}-0`), /out of memory|OOMKilled/);

                await stack.unset("resources");
                await stack.upped();
                await view.complete(1);
            },
        );
    });

    it("report three corrupt WALs without changing them, and a backup volume restores this stack and a new one", () =>
        EtcdStack.with({ backup: ON_VOLUME }, async (stack) => {
            await createBackupClaim(stack);
            await stack.upped();
            const view = await EtcdView.of(stack);
            const hash = await seed(view);
            await backUp(stack, "first");

            const volumes = await Promise.all([0, 1, 2].map((ordinal) => volumeOf(stack, ordinal)));
            const pods = await view.pods();
            volumes.forEach(DAMAGE["a damaged WAL"]);
            pods.forEach(({ containerId }) => killContainer(containerId));
            await restarted(view, 1);
            const damaged = volumes.map(hashOfWal);
            await restarted(view, 4);

            const unchanged = await stack.up();
            assert.match(unchanged.text, /etcd is down: 3 of 3 pods are not Ready[^]*CRASHED: the WAL or database/);
            // Any change that runs the rollout.
            await stack.configure({ initialClusterSize: 1 });
            const failed = await stack.up();
            assert.equal(failed.ok, false);
            assert.match(failed.text, /gave up: pod \S+: CRASHED: the WAL or database on this volume is corrupt/);
            assert.doesNotMatch(await stack.kubectl("describe", "pods", "--selector=app=etcd"), /Quorum lost/);
            assert.deepEqual(volumes.map(hashOfWal), damaged);
            assert.deepEqual(
                (await view.pods()).map(({ restarts }) => restarts),
                [4, 4, 4],
            );

            await restoreLatest(stack);
            await view.complete(3);
            assert.equal(await hashOfData(view), hash);

            assert.ok((await stack.destroy()).ok);
            await stack.kubectl("delete", "pvc", "--selector=app=etcd");
            const other = await stack.sibling(stack.name, { replicas: 1, backup: ON_VOLUME });
            await restoreIntoNewStack(other)
                .then(async () => {
                    assert.equal(await hashOfData(await EtcdView.of(other)), hash);
                })
                .finally(() => other.remove());
        }));
});
