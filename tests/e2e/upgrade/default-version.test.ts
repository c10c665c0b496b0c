// A stack without `version` keeps the etcd that it was created with, and the guards know which one that is. Needs the Git history.
import assert from "node:assert/strict";

import { ETCD } from "../../../tools/toolchain/pins";
import { Bucket } from "../../support/bucket";
import { cliOk } from "../../support/e2e/cli";
import { hashOfData, seed } from "../../support/e2e/data";
import { FORMATS, programOf } from "../../support/e2e/earlier-programs";
import { EtcdView } from "../../support/e2e/etcd";
import { changed, EtcdStack } from "../../support/e2e/stack";
import { runbook, typed } from "../../support/runbook";

/** etcd 3.7 has dropped this name. */
const OLD_FLAG = { "experimental-corrupt-check-time": "12h" };

async function assertRefused(stack: EtcdStack, reason: RegExp): Promise<void> {
    const { ok, text } = await stack.preview();
    assert.equal(ok, false, text);
    assert.match(text, reason);
}

async function assertRuns(stack: EtcdStack, version: string): Promise<void> {
    const { members } = JSON.parse(await cliOk(stack, "status -o json"));
    assert.deepEqual([members[0].version, members[0].health], [version, "healthy"]);
}

describe("a stack without version", () => {
    it("is checked against the newest etcd if it is new", () =>
        EtcdStack.with({ replicas: 1, etcdFlags: OLD_FLAG }, (stack) =>
            assertRefused(stack, /In etcd 3\.7 this flag is called corrupt-check-time/),
        ));

    it("keeps the etcd of format 8, takes a patch and the next minor version, and goes back as the manual prints", () =>
        Bucket.with((bucket) =>
            EtcdStack.with({ replicas: 1, etcdFlags: OLD_FLAG }, async (stack) => {
                stack.programIs(await programOf(FORMATS[8]));
                await bucket.giveKeysTo(stack.namespace);
                await stack.configureAll({ backup: { ...bucket.backup, recoveryWindow: "1d" } });
                await stack.upped();
                const view = await EtcdView.of(stack);
                const hash = await seed(view, 1);

                stack.programIs(undefined);
                stack.previews = true;
                await stack.upped();
                await assertRuns(stack, "3.6.18");
                assert.deepEqual(changed(await stack.preview()), {});
                await stack.configureAt("etcdFlags.feature-gates", "FastLeaseKeepAlive=true");
                await assertRefused(stack, /etcdFlags\.feature-gates is "FastLeaseKeepAlive=true"/);
                await stack.unsetAt("etcdFlags.feature-gates");

                // The local cluster has no newer patch of 3.6, and its image of 3.6.16 holds 3.6.18.
                await stack.configure({ version: "3.6.16", allowVulnerableVersion: "true" });
                await stack.upped();
                await stack.unset("version");
                await stack.unset("allowVulnerableVersion");
                assert.match((await stack.preview()).text, /Upgrades etcd from 3\.6\.16 to 3\.6\.18\./);

                await stack.configure({ version: ETCD });
                await assertRefused(stack, /In etcd 3\.7 this flag is called corrupt-check-time/);
                await stack.unset("etcdFlags");
                await stack.upped();
                await assertRuns(stack, ETCD);
                await stack.unset("version");
                await assertRefused(stack, /version cannot be unset: the stack would go from 3\.7/);

                const [withoutBackup, withBackup] = runbook("Downgrade etcd");
                await assert.rejects(
                    typed(stack, withoutBackup!),
                    /backup\.beforeChange is "require".*'Downgrade etcd'/,
                );
                await typed(stack, withBackup!);
                await assertRuns(stack, "3.6.18");
                assert.equal(await hashOfData(view), hash);
            }),
        ));
});
