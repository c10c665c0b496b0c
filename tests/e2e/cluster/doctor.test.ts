// `etcd-cluster doctor` on a broken cluster. Each case asserts the diagnosis, and runs the printed command to repair it.
import assert from "assert";

import { createBackupClaim, loseAllVolumes, ON_VOLUME, unsetRestore } from "../../support/e2e/backups";
import { cli, cliOk, diagnosed, repaired } from "../../support/e2e/cli";
import { loseDiskOf } from "../../support/e2e/disks";
import { EtcdStack } from "../../support/e2e/stack";

describe("etcd-cluster doctor", function () {
    this.bail(true);
    let stack: EtcdStack;

    before(async () => {
        stack = await EtcdStack.create({ backup: ON_VOLUME });
        await createBackupClaim(stack);
        await stack.upped();
        await cliOk(stack, "etcdctl -- put greeting hello");
        await cliOk(stack, "backup now");
        assert.equal(JSON.parse(await cliOk(stack, "backup list -o json")).length, 1);
    });

    afterEach(async () => assert.equal(await cliOk(stack, "etcdctl -- get greeting"), "greeting\nhello\n"));

    after(() => stack?.remove());

    it("repairs a StatefulSet that was scaled to zero", async () => {
        await stack.kubectl("scale", "statefulset", stack.name, "--replicas=0");
        await stack.kubectl("wait", "--for=delete", "pod", "--selector=app=etcd", "--timeout=5m");
        await repaired(stack, "scaled-to-zero");
    });

    it("repairs a cluster whose volumes are all lost", async () => {
        await loseAllVolumes(stack);
        await repaired(stack, "all-volumes-lost");
        await unsetRestore(stack);
    });

    it("repairs a lost quorum, in which status works and the survivor cannot be replaced", async () => {
        await Promise.all([0, 1].map((ordinal) => loseDiskOf(stack, ordinal)));
        assert.match((await diagnosed(stack, "quorum-lost")).next, /recoverFrom 2/);
        const { status, stdout } = await cli(stack, "status");
        assert.equal(status, 1);
        assert.match(stdout, new RegExp(`^${stack.name}-2 +[0-9a-f]+ .* \\d+ +0 +unhealthy$`, "m"));
        assert.equal((await cli(stack, "member replace 2 --yes")).status, 3);
        await repaired(stack, "quorum-lost");
    });
});
