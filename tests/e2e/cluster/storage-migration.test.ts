// A migration to smaller volumes that are chosen by label, and the volumes that the cluster gets afterwards. A change of the
// class alone, and faults with the config keys, are cases 80 and 80b of the fault matrix.
import assert from "node:assert/strict";

import { createBackupClaim, loseAllVolumes, ON_VOLUME, restoreLatest } from "../../support/e2e/backups";
import { cli, cliOk, killedWhen } from "../../support/e2e/cli";
import { hashOfData, seed } from "../../support/e2e/data";
import { loseDiskOf } from "../../support/e2e/disks";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { makeClusterAdmin } from "../../support/e2e/team";
import { withVolumes } from "../../support/e2e/static-volumes";
import { waitFor } from "../../support/shell/wait";

const LABELS = { disk: "ssd" };
/** For three members, the test volume, a fourth member, a lost disk and a restore of three. */
const VOLUMES = Array.from({ length: 9 }, (_, n) => `ssd-${process.pid}-${n}`);

/** Asserts that the first `count` members have the new size and one of the labelled volumes. */
async function assertMoved(stack: EtcdStack, count: number): Promise<void> {
    for (let ordinal = 0; ordinal < count; ordinal++) {
        const fields =
            "jsonpath={.spec.resources.requests.storage} {.spec.selector.matchLabels.disk} {.spec.volumeName}";
        const pvc = await stack.kubectl("get", "pvc", `datadir-${stack.name}-${ordinal}`, "-o", fields);
        assert.match(pvc, /^900Mi ssd ssd-/);
    }
}

/** The first attempt has a wrong class, and the second is killed while the StatefulSet is missing. */
async function migrate(stack: EtcdStack, view: EtcdView): Promise<void> {
    const writer = view.writer();
    try {
        await makeClusterAdmin(stack.namespace);
        const wrong = await cli(stack, "migrate storage --class missing --yes");
        assert.match(wrong.stderr, /"missing" not found[^]*Fix the cause, and run: etcd-cluster migrate storage/);
        const words = "migrate storage --class manual --selector disk=ssd --size 900MiB --yes";
        const statefulSet = () => stack.kubectl("get", "statefulset", stack.name, "--ignore-not-found");
        await killedWhen(stack, words, async () => (await statefulSet()) === "");
        await cliOk(stack, words);
    } finally {
        await writer.stop();
    }
    assert.deepEqual(await writer.lost(view.endpoint), []);
}

describe("a storage migration", function () {
    this.timeout(2_400_000);

    it("takes a backup, moves to smaller volumes by label, and applies to every later volume", () =>
        withVolumes(VOLUMES, LABELS, () =>
            EtcdStack.with({ replicas: 3 }, async (stack) => {
                await createBackupClaim(stack);
                await stack.configureAll({ backup: ON_VOLUME });
                await stack.upped();
                const view = await EtcdView.of(stack);
                const hash = await seed(view);
                await migrate(stack, view);
                await assertMoved(stack, 3);

                await stack.kubectl("scale", "statefulset", stack.name, "--replicas=4");
                await view.settled(4);
                await assertMoved(stack, 4);
                await stack.kubectl("scale", "statefulset", stack.name, "--replicas=3");
                const before = await view.settled(3);

                await loseDiskOf(stack, 1);
                const isReplaced = async () => (await view.settled(3))[1]!.id !== before[1]!.id;
                await waitFor("a new member", isReplaced, { limit: 300 });
                await assertMoved(stack, 3);

                // Only the migration has taken a backup of this data.
                await loseAllVolumes(stack);
                await restoreLatest(stack);
                await view.settled(3);
                assert.equal(await hashOfData(view), hash);
                await assertMoved(stack, 3);

                assert.ok((await stack.destroy()).ok);
                const pods = () => stack.kubectl("get", "pods", "--selector=app=etcd", "-o", "name");
                await waitFor("no pod", async () => (await pods()) === "", { limit: 300 });
            }),
        ));
});
