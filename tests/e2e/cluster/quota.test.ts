// Large values with default settings. `npm run bench -- sizing` fills the whole quota, with several value sizes.
import assert from "node:assert/strict";

import { hashOfData, seed } from "../../support/e2e/data";
import { EtcdView } from "../../support/e2e/etcd";
import { etcdOf } from "../../support/e2e/processes";
import { EtcdStack } from "../../support/e2e/stack";

describe("a member on a volume of 5Gi", () => {
    it("takes 700 values of 1 MB without being killed", () =>
        EtcdStack.with({ replicas: 1, storageSize: "5Gi" }, async (stack) => {
            await stack.upped();
            const view = await EtcdView.of(stack);
            const processes = async () => (await view.pods()).map(({ containerId }) => etcdOf(containerId));
            const before = await processes();
            const hash = await seed(view, 700, 1e6);
            assert.equal(await hashOfData(view), hash);
            assert.deepEqual(await processes(), before);
        }));
});
