// `npm run bench:restore` times a backup and a restore on a real cluster (`--size` is in MB). It asserts only that the
// data is intact.
import assert from "assert";

import { Bucket } from "../../support/bucket";
import { backUp, loseAllVolumes, restoreLatest } from "../../support/e2e/backups";
import { hashOfData, seed } from "../../support/e2e/data";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";

const MEGABYTES = (process.env.BENCH_MEGABYTES ?? "1000").split(",").map(Number);
/** The megabytes that fit within the quota of the default volume. */
const FITS_DEFAULT = 260;

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
    const begun = performance.now();
    await work();
    return Math.round((performance.now() - begun) / 1000);
}

describe("a restore from S3 after all volumes were lost", () => {
    for (const size of MEGABYTES) {
        const storageSize = size > FITS_DEFAULT ? "5Gi" : "1Gi";
        it(`${size} MB on volumes of ${storageSize}`, () =>
            Bucket.with((bucket) =>
                EtcdStack.with({ storageSize }, async (stack) => {
                    await bucket.giveKeysTo(stack.namespace);
                    await stack.configureAll({ backup: bucket.backup });
                    await stack.upped();
                    const view = await EtcdView.of(stack);
                    const hash = await seed(view, size);
                    const backup = await secondsOf(() => backUp(stack, "bench"));
                    await loseAllVolumes(stack);
                    const restore = await secondsOf(() => restoreLatest(stack));
                    await view.complete(3);
                    assert.equal(await hashOfData(view), hash);
                    const ratio = (restore / backup).toFixed(1);
                    console.log(
                        `      backup ${backup} s; restore until three members are Ready ${restore} s, ${ratio} times as long`,
                    );
                }),
            ));
    }
});
