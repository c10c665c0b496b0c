// A running stack of each stored format is upgraded to this checkout under load. Needs the history of the repository.
import assert from "assert";
import * as path from "path";

import { allUpdated, watched } from "../../chaos/faults/rollouts";
import { World } from "../../chaos/faults/world";
import { Bucket } from "../../support/bucket";
import { loseAllVolumes, restoreLatest } from "../../support/e2e/backups";
import { cli, cliOk } from "../../support/e2e/cli";
import { hashOfData, seed } from "../../support/e2e/data";
import { FORMATS, programOf } from "../../support/e2e/earlier-programs";
import { EtcdView } from "../../support/e2e/etcd";
import { changed, EtcdStack } from "../../support/e2e/stack";
import { makeClusterAdmin } from "../../support/e2e/team";
import { login } from "../../support/shell/client";

async function commandsOnFormat3(stack: EtcdStack): Promise<void> {
    const file = path.join(process.env.TEST_WORK!, stack.namespace);
    const working = [
        "status",
        "doctor",
        `report ${file}.json`,
        "etcdctl -- put greeting hello",
        "connect -- etcdctl get greeting",
        `snapshot save ${file}.db`,
        `snapshot upload ${file}.db`,
        "reclaim --yes",
        "restart --yes",
        "backup now",
        "backup list",
    ];
    for (const words of working) {
        await cliOk(stack, words);
    }
    for (const words of ["restore backup:latest --yes", "rotate ca --yes", "migrate storage --size 2Gi --print"]) {
        const { status, stderr } = await cli(stack, words);
        assert.deepEqual([status, /needs an upgrade/.test(stderr)], [3, true], stderr);
    }
}

describe("an upgrade of the program", () => {
    for (const [format, commit] of Object.entries(FORMATS)) {
        it(`from format ${format} restarts one member at a time, and keeps members, data and every write`, async () => {
            const world = await World.make({ replicas: 3 }, await programOf(commit));
            const { stack, view } = world;
            try {
                const hash = await hashOfData(view);
                stack.programIs(undefined);
                await world.judged(`format-${format}`, false, async () => {
                    const { fewest, order } = await watched(world, () => stack.upped());
                    assert.deepEqual([fewest, order.length], [2, 3]);
                    await allUpdated(world);
                    await world.kept();
                });
                assert.equal(await hashOfData(view), hash);
                const isJwt = (await login(view.endpoint, view.password)).startsWith("eyJ");
                assert.equal(isJwt, format !== "3", "the stack must keep its token type");
                assert.deepEqual(changed(await stack.upped()), {});
            } catch (error) {
                throw new Error(`${(error as Error).stack}\n${await stack.report()}`);
            } finally {
                await stack.remove();
            }
        });
    }

    it("restores a backup that format 3 took, where each command works or asks for the upgrade", () =>
        Bucket.with((bucket) =>
            EtcdStack.with({ replicas: 1 }, async (stack) => {
                // Format 3 needs a PodTemplate for backups, which a namespace's admin may not create.
                await makeClusterAdmin(stack.namespace);
                stack.programIs(await programOf(FORMATS[3]));
                await bucket.giveKeysTo(stack.namespace);
                await stack.configureAll({ backup: bucket.backup });
                await stack.upped();
                const view = await EtcdView.of(stack);
                const hash = await seed(view, 2);
                await commandsOnFormat3(stack);

                stack.programIs(undefined);
                await stack.upped();
                await loseAllVolumes(stack);
                await restoreLatest(stack);
                assert.equal(await hashOfData(view), hash);
            }),
        ));
});
