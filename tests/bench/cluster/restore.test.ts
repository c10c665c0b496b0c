// `npm run bench:restore` times a backup and a restore on a real cluster, beside etcd's own tools (`--size` is in MB).
// It asserts only that the data is intact. The data is random, so it is not compressed.
import assert from "assert";
import * as fs from "fs";
import * as path from "path";

import { must } from "../../../tools/support/run";
import { Bucket } from "../../support/bucket";
import { backUp, loseAllVolumes } from "../../support/e2e/backups";
import { hashOfData, seed } from "../../support/e2e/data";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { login } from "../../support/shell/client";
import { waitFor } from "../../support/shell/wait";

const MEGABYTES = (process.env.BENCH_MEGABYTES ?? "100,1000").split(",").map(Number);
/** The megabytes that fit within the quota of the default volume. */
const FITS_DEFAULT = 260;

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
    const begun = performance.now();
    await work();
    return (performance.now() - begun) / 1000;
}

/** The seconds that etcd's own tools take to save a snapshot to the local disk, and to restore it. */
async function plainTimes({ endpoint, password }: EtcdView): Promise<{ save: number; restore: number }> {
    const directory = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "plain-"));
    const file = path.join(directory, "snapshot.db");
    const env = { ...process.env, ETCDCTL_USER: "root", ETCDCTL_PASSWORD: password };
    const connection = [`--endpoints=${endpoint}`, "--insecure-skip-tls-verify"];
    const save = await secondsOf(() => must(["etcdctl", ...connection, "snapshot", "save", file], { env }));
    const restore = await secondsOf(() =>
        must(["etcdutl", "snapshot", "restore", file, `--data-dir=${directory}/data`]),
    );
    fs.rmSync(directory, { recursive: true });
    return { save, restore };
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
                    const plain = await plainTimes(view);
                    const backup = await secondsOf(() => backUp(stack, "bench"));
                    await loseAllVolumes(stack);
                    await stack.configure({ recoverFrom: 0, recoverSnapshot: "backup:latest" });
                    const serves = () => login(view.endpoint, view.password);
                    const [serving, ready] = await Promise.all([
                        secondsOf(() => waitFor("the restored cluster", serves, { limit: 3600, interval: 500 })),
                        secondsOf(() => stack.upped()),
                    ]);
                    await view.complete(3);
                    assert.equal(await hashOfData(view), hash);
                    const beside = (seconds: number, reference: number) =>
                        `${seconds.toFixed(1)} s, ${(seconds / reference).toFixed(1)} times ${reference.toFixed(1)} s`;
                    console.log(`      backup: ${beside(backup, plain.save)} of etcdctl snapshot save`);
                    console.log(
                        `      pulumi up until serving: ${beside(serving, plain.restore)} of etcdutl snapshot restore`,
                    );
                    console.log(`      the same: ${beside(serving, 60 + 2 * plain.restore)}, the goal`);
                    console.log(`      pulumi up until three members are Ready: ${ready.toFixed(1)} s`);
                }),
            ));
    }
});
