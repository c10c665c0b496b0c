// A running stack of each stored format is upgraded to this checkout under load. Needs the history of the repository.
import assert from "assert";

import { allUpdated, watched } from "../../chaos/faults/rollouts";
import { World } from "../../chaos/faults/world";
import { hashOfData } from "../../support/e2e/data";
import { FORMATS, programOf } from "../../support/e2e/earlier-programs";
import { changed } from "../../support/e2e/stack";
import { login } from "../../support/shell/client";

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
});
