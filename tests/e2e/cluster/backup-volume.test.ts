// A new backup.volume belongs to root, and the kubelet does not hand over a local volume while another pod uses it.
import assert from "node:assert/strict";

import { createBackupClaim, ON_VOLUME } from "../../support/e2e/backups";
import { cliOk } from "../../support/e2e/cli";
import { EtcdStack } from "../../support/e2e/stack";
import { waitFor } from "../../support/shell/wait";

describe("a first update with a new backup volume", () => {
    it("makes the volume writable, lists its backup, and leaves no failed pod", () =>
        EtcdStack.with({ replicas: 1, backup: ON_VOLUME }, async (stack) => {
            await createBackupClaim(stack);
            await stack.upped();
            const job = `job/${stack.name}-backup-volume`;
            await cliOk(stack, "backup now");
            assert.match(await cliOk(stack, "backup list"), /^Cluster .*\n.*SOURCE\n.* backup:\d{8}T/m);
            await waitFor(
                "the end of the listing's pod",
                async () => !/-list-/.test(await stack.kubectl("get", "pods")),
                { limit: 120 },
            );
            assert.equal(await stack.kubectl("get", "pods", "--field-selector=status.phase=Failed", "-o", "name"), "");
            assert.equal(await stack.kubectl("get", job, "-o", "jsonpath={.status.failed}"), "");
        }));
});
