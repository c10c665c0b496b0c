// The lifecycle of one cluster with real data, using the documented commands. Each step builds on the previous one.
import assert from "assert";
import * as fs from "fs";

import { Bucket } from "../../support/bucket";
import { backUp, loseAllVolumes, restoreLatest, unsetRestore } from "../../support/e2e/backups";
import { hashOfData, seed } from "../../support/e2e/data";
import { loseDiskOf, volumeOf } from "../../support/e2e/disks";
import { EtcdView } from "../../support/e2e/etcd";
import { killContainer } from "../../support/e2e/faults";
import { changed, EtcdStack } from "../../support/e2e/stack";
import { DAMAGE } from "../../support/corruption";
import { readyMeansReachable } from "../../support/reachability";
import { login, Writer } from "../../support/shell/client";
import { waitFor } from "../../support/shell/wait";

const MEGABYTES = 60;

describe("a cluster with 60 MB of data", function () {
    this.bail(true);
    const bucket = new Bucket();
    let stack: EtcdStack;
    let view: EtcdView;
    let hash: string;

    /** Runs `work` while a client writes. No acknowledged write may be lost. */
    async function underLoad(work: () => Promise<unknown>): Promise<void> {
        const writer = new Writer(() => [view.endpoint], view.password, `w/${Date.now()}/`, "root", 100);
        await work().finally(() => writer.stop());
        assert.ok(writer.acknowledged.size > 0);
        assert.deepEqual(await writer.lost(view.endpoint), []);
        await view.sameData();
    }

    /** Breaks one member, and waits until a new one has taken its place. */
    async function isReplaced(ordinal: number, fault: () => Promise<void>): Promise<void> {
        const { id } = (await view.members())[ordinal]!;
        await underLoad(async () => {
            await fault();
            const isNew = async () => (await view.complete(3))[ordinal]!.id !== id;
            await waitFor(`a new member ${ordinal}`, isNew, { limit: 400, interval: 2000 });
        });
    }

    before(async () => {
        [stack] = await Promise.all([EtcdStack.create(), bucket.start()]);
        await bucket.giveKeysTo(stack.namespace);
    });

    afterEach(async function () {
        if (this.currentTest?.state === "failed") {
            console.log(await stack.report());
        }
    });

    after(() => Promise.all([stack?.remove(), bucket.remove()]));

    it("is created", async () => {
        await stack.upped();
        view = await EtcdView.of(stack);
        await view.complete(3);
        assert.match(await login(view.endpoint, view.password), /^[a-z]+\.\d+$/i, "a new stack uses simple tokens");
        hash = await seed(view, MEGABYTES);
    });

    it("scales to five members and back", () =>
        underLoad(async () => {
            for (const replicas of [5, 3]) {
                await stack.configure({ replicas });
                await stack.upped();
                await view.complete(replicas);
            }
        }));

    it("gets larger volumes in a rolling change, and every member is reachable by its name once it is Ready", async () => {
        const members = await view.members();
        await stack.configureAll({ storageSize: "2Gi", backup: bucket.backup });
        await underLoad(async () => assert.equal(await readyMeansReachable(view, () => stack.upped()), 3));
        assert.deepEqual(await view.complete(3), members);
        const { blocks, bsize } = fs.statfsSync(await volumeOf(stack, 0));
        assert.ok(blocks * bsize > 1.8 * 2 ** 30, `the file system has ${blocks * bsize} bytes`);
    });

    it("replaces a lost disk", () => isReplaced(1, () => loseDiskOf(stack, 1)));

    it("rebuilds a member with a corrupt WAL, and shows its crashes", async () => {
        await isReplaced(2, async () => {
            DAMAGE["a damaged WAL"](await volumeOf(stack, 2));
            killContainer((await view.pods())[2]!.containerId);
        });
        assert.match(
            await stack.kubectl("describe", "pod", `${stack.name}-2`),
            /Message: +CRASHED: the WAL or database/,
        );
    });

    it("is backed up to S3", () => backUp(stack, "first"));

    it("is restored with the same data after all volumes were lost", async () => {
        await loseAllVolumes(stack);
        await restoreLatest(stack);
        await view.complete(3);
        assert.equal(await hashOfData(view), hash);
        await view.sameData();
    });

    it("has nothing left to change once the request is unset", async () => {
        await unsetRestore(stack);
        const last = await stack.upped();
        assert.deepEqual(changed(last), {});
        assert.doesNotMatch(last.text, /etcd is (down|degraded)/);
    });
});
