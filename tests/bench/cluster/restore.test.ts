// `npm run bench:restore` times a backup and a restore on a real cluster, beside etcd's own tools (`--size` is in MB).
// `--size full` fills the quota of the default volume. The benchmark asserts only that the data is intact. The data is
// random, so it is not compressed.
import assert from "assert";
import { randomBytes } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { resolve } from "../../../components/etcd-cluster/validation/options";
import { must } from "../../../tools/support/run";
import { Bucket } from "../../support/bucket";
import { backUp, loseAllVolumes } from "../../support/e2e/backups";
import { cliOk } from "../../support/e2e/cli";
import { hashOfData, seed } from "../../support/e2e/data";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { base64, call, login } from "../../support/shell/client";
import { waitFor } from "../../support/shell/wait";

const SIZES = (process.env.BENCH_MEGABYTES ?? "100,1000").split(",");
const SMALL_VOLUME = "1Gi";
const SMALL_QUOTA = resolve({ storageSize: SMALL_VOLUME }).quotaBackendBytes;
/** The megabytes of values that surely fit that quota. The database is larger than its values, by a varying amount. */
const FITS_SMALL = Math.floor(SMALL_QUOTA / 2e6);
/** The share of the quota that counts as full. etcd reports a write in the size only once it has committed its batch. */
const FULL = 0.96;

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
    const begun = performance.now();
    await work();
    return (performance.now() - begun) / 1000;
}

/** Writes until the largest of the members' databases is almost at the quota. Returns the hash of the data. */
async function fillQuota(view: EtcdView): Promise<string> {
    await seed(view, FITS_SMALL);
    const urls = (await view.pods()).map((pod) => view.urlOf(pod));
    const members = await Promise.all(urls.map(async (url) => ({ url, token: await login(url, view.password) })));
    const sizeOf = async ({ url, token }: (typeof members)[number]) =>
        Number((await call(url, "maintenance/status", {}, token)).dbSize);
    const { url, token } = members[0]!;
    for (let count = 0; Math.max(...(await Promise.all(members.map(sizeOf)))) < FULL * SMALL_QUOTA; count++) {
        const key = base64(`seed/rest/${String(count).padStart(6, "0")}`);
        await call(url, "kv/put", { key, value: randomBytes(250_000).toString("base64") }, token, 60_000);
    }
    return hashOfData(view);
}

/** The seconds that etcd's own tools take to save a snapshot to the local disk, and to restore it; and its size. */
async function plainTimes({ endpoint, password }: EtcdView): Promise<{ save: number; restore: number; bytes: number }> {
    const directory = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "plain-"));
    const file = path.join(directory, "snapshot.db");
    const env = { ...process.env, ETCDCTL_USER: "root", ETCDCTL_PASSWORD: password };
    const connection = [`--endpoints=${endpoint}`, "--insecure-skip-tls-verify"];
    const save = await secondsOf(() => must(["etcdctl", ...connection, "snapshot", "save", file], { env }));
    const restore = await secondsOf(() =>
        must(["etcdutl", "snapshot", "restore", file, `--data-dir=${directory}/data`]),
    );
    const bytes = fs.statSync(file).size;
    fs.rmSync(directory, { recursive: true });
    return { save, restore, bytes };
}

async function commandTimes(stack: EtcdStack): Promise<Record<"kubectl" | "status" | "save" | "upload", number>> {
    const file = path.join(process.env.TEST_WORK!, "saved.db");
    const exec = (...args: string[]) => stack.kubectl("exec", `${stack.name}-0`, "-c", "etcd", "--", ...args);
    // The first run compiles the command.
    await cliOk(stack, "status");
    const times = {
        kubectl: await secondsOf(() => exec("/toolbox/sh", "-c", "true")),
        status: await secondsOf(() => cliOk(stack, "status")),
        save: await secondsOf(() => cliOk(stack, `snapshot save ${file}`)),
        upload: await secondsOf(() => cliOk(stack, `snapshot upload ${file}`)),
    };
    fs.rmSync(file);
    return times;
}

describe("a restore from S3 after all volumes were lost", () => {
    for (const size of SIZES) {
        const isFull = size === "full";
        const storageSize = isFull || Number(size) <= FITS_SMALL ? SMALL_VOLUME : "5Gi";
        it(`${isFull ? "a full database" : `${size} MB`} on volumes of ${storageSize}`, () =>
            Bucket.with((bucket) =>
                EtcdStack.with({ storageSize }, async (stack) => {
                    await bucket.giveKeysTo(stack.namespace);
                    await stack.configureAll({ backup: bucket.backup });
                    await stack.upped();
                    const view = await EtcdView.of(stack);
                    const hash = isFull ? await fillQuota(view) : await seed(view, Number(size));
                    const plain = await plainTimes(view);
                    const commands = await commandTimes(stack);
                    const backup = await secondsOf(() => backUp(stack, "bench"));
                    await loseAllVolumes(stack);
                    await stack.configure({ recoverFrom: 0, recoverSnapshot: "backup:latest" });
                    const serves = () => login(view.endpoint, view.password);
                    // The deleted pods go on answering for a moment.
                    const isDown = (url: string) =>
                        login(url, view.password, 2000).then(
                            () => false,
                            () => true,
                        );
                    await waitFor("the old members to stop", async () =>
                        (await Promise.all([view.endpoint, ...view.endpoints].map(isDown))).every(Boolean),
                    );
                    const [serving, ready] = await Promise.all([
                        secondsOf(() => waitFor("the restored cluster", serves, { limit: 3600, interval: 500 })),
                        secondsOf(() => stack.upped()),
                    ]);
                    await view.complete(3);
                    assert.equal(await hashOfData(view), hash);
                    const beside = (seconds: number, reference: number) =>
                        `${seconds.toFixed(1)} s, ${(seconds / reference).toFixed(1)} times ${reference.toFixed(1)} s`;
                    const share = (100 * plain.bytes) / resolve({ storageSize }).quotaBackendBytes;
                    console.log(
                        `      snapshot: ${(plain.bytes / 1e6).toFixed(0)} MB, ${share.toFixed(0)}% of the quota`,
                    );
                    console.log(
                        `      etcd-cluster status: ${beside(commands.status, commands.kubectl)} of one kubectl exec`,
                    );
                    console.log(`      etcd-cluster snapshot save: ${beside(commands.save, plain.save)} of etcdctl's`);
                    console.log(
                        `      etcd-cluster snapshot upload: ${beside(commands.upload, plain.save)} of the same`,
                    );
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
