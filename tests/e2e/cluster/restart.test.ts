// A restart is never a membership change. The leader and a follower are deleted and killed in turn under writes, with
// and without access to the API server.
import assert from "node:assert/strict";

import { EtcdView } from "../../support/e2e/etcd";
import { killContainer, withoutApiServer } from "../../support/e2e/faults";
import type { EtcdStack } from "../../support/e2e/stack";
import { waitFor } from "../../support/shell/wait";
import { onSharedStack } from "../../support/e2e/shared-stack";

describe("restarts", () => {
    it("keep every member ID and the cluster ID, also without the API server", async () => {
        await onSharedStack(async (stack, view) => {
            const members = await view.settled(3);
            const identity = await view.clusterId();
            const writer = view.writer();

            const each = async (says: RegExp) => {
                const leader = await view.leader();
                for (const ordinal of [leader, (leader + 1) % 3]) {
                    const log = await deleted(stack, view, ordinal);
                    assert.match(log, says);
                    if (ordinal === leader) {
                        assert.match(log, /transferred leadership to/);
                    }
                    assert.deepEqual(await view.settled(3), members);
                    await killed(view, ordinal);
                    assert.deepEqual(await view.settled(3), members);
                }
                await killed(view, await view.leader());
                assert.deepEqual(await view.settled(3), members);
            };
            await each(/stopping as a restart \(replicas 3\)/);
            await withoutApiServer(() => each(/stopping as a restart, not leaving: no answer from the API server/));

            await writer.stop();
            assert.ok(writer.acknowledged.size > 100, `only ${writer.acknowledged.size} writes`);
            assert.deepEqual(await writer.lost(view.endpoint), []);
            assert.equal(await view.clusterId(), identity);
            await view.sameData();
        });
    });
});

/** Deletes a pod and waits for its replacement. Returns the old pod's complete log. */
async function deleted(stack: EtcdStack, view: EtcdView, ordinal: number): Promise<string> {
    const uid = (await view.pods())[ordinal]!.uid;
    const log = await stack.follow(ordinal);
    await stack.kubectl("delete", "pod", `${stack.name}-${ordinal}`);
    await waitFor(
        `pod ${ordinal} to be recreated`,
        async () => {
            const pod = (await view.pods())[ordinal];
            return pod && pod.uid !== uid && pod.ready;
        },
        { limit: 240 },
    );
    return log();
}

async function killed(view: EtcdView, ordinal: number): Promise<void> {
    const { containerId, restarts } = (await view.pods())[ordinal]!;
    killContainer(containerId);
    await waitFor(
        `container ${ordinal} to restart`,
        async () => {
            const pod = (await view.pods())[ordinal]!;
            return pod.restarts > restarts && pod.ready;
        },
        { limit: 240 },
    );
}
