// `npm run bench -- restore` times a backup and a restore on a real cluster, beside etcd's own tools and version 0.3.0 (`--size` is in MB).
// `--size full` fills the quota of the default volume. The benchmark asserts only that the data is intact. The data is
// random, so it is not compressed.
import assert from "node:assert/strict";
import { spawn } from "child_process";
import { randomBytes } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { resolve } from "../../../components/etcd-cluster/settings/options/resolve";
import { must } from "../../../tools/support/run";
import { Bucket } from "../../support/bucket";
import { backUp, loseAllVolumes } from "../../support/e2e/backups";
import { cli, cliOk } from "../../support/e2e/cli";
import { hashOfData, seed } from "../../support/e2e/data";
import { FORMATS, programOf } from "../../support/e2e/earlier-programs";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { base64, call, login, Writer } from "../../support/shell/client";
import { waitFor } from "../../support/shell/wait";

const SIZES = (process.env.BENCH_MEGABYTES ?? "100,1000").split(",");
const SMALL_VOLUME = "1Gi";
const SMALL_QUOTA = resolve({ storageSize: SMALL_VOLUME }).quotaBackendBytes;
/** The megabytes of values that surely fit that quota. The database is larger than its values, by a varying amount. */
const FITS_SMALL = Math.floor(SMALL_QUOTA / 2e6);
/** The share of the quota that counts as full. etcd reports a write in the size only once it has committed its batch. */
const FULL = 0.96;

const print = (text: string) => console.log(`      ${text}`);
const beside = (seconds: number, reference: number) =>
    `${seconds.toFixed(1)} s, ${(seconds / reference).toFixed(2)} times ${reference.toFixed(1)} s`;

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

async function plainSave({ endpoint, password }: EtcdView): Promise<number> {
    const file = path.join(process.env.TEST_WORK!, "plain.db");
    const env = { ...process.env, ETCDCTL_USER: "root", ETCDCTL_PASSWORD: password };
    const save = ["etcdctl", `--endpoints=${endpoint}`, "--insecure-skip-tls-verify", "snapshot", "save", file];
    return secondsOf(() => must(save, { env })).finally(() => fs.rmSync(file));
}

/** The least that a restore can take: one download, one `etcdutl snapshot restore` and one start. */
async function floorOfRestore({ backup, keys }: Bucket, stored: string): Promise<number> {
    const cwd = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "floor-"));
    const env = {
        PATH: process.env.PATH,
        RCLONE_CONFIG_STORE_TYPE: "s3",
        RCLONE_CONFIG_STORE_PROVIDER: "Other",
        RCLONE_CONFIG_STORE_ENDPOINT: String(backup.s3!.endpoint).replace(".svc:", ".svc.cluster.local:"),
        RCLONE_CONFIG_STORE_ACCESS_KEY_ID: keys.id,
        RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY: keys.secret,
    };
    const url = "http://127.0.0.1:24379";
    const flags = [
        `--listen-client-urls=${url}`,
        `--advertise-client-urls=${url}`,
        "--listen-peer-urls=http://127.0.0.1:0",
    ];
    return secondsOf(async () => {
        const file = stored.endsWith(".gz") ? "snapshot.db.gz" : "snapshot.db";
        await must(["rclone", "--config=", "--ignore-checksum", "copyto", stored, file], { cwd, env });
        await (stored.endsWith(".gz") && must(["gunzip", file], { cwd }));
        await must(["etcdutl", "snapshot", "restore", "snapshot.db"], { cwd });
        const etcd = spawn("etcd", flags, { cwd, stdio: "ignore" });
        await waitFor("etcd", async () => (await fetch(`${url}/health`)).ok, { limit: 600 }).finally(() =>
            etcd.kill("SIGKILL"),
        );
    }).finally(() => fs.rmSync(cwd, { recursive: true, maxRetries: 5 }));
}

/** The seconds from `pulumi up` until the restore's pod runs, until the cluster serves, and until all members are Ready. */
async function restoreTimes(stack: EtcdStack, view: EtcdView, source: string) {
    await loseAllVolumes(stack);
    await stack.configure({ recoverFrom: 0, recoverSnapshot: source });
    // The deleted pods go on answering for a moment.
    const answers = () =>
        Promise.allSettled([view.endpoint, ...view.endpoints].map((url) => login(url, view.password, 2000)));
    await waitFor("the old members to stop", async () =>
        (await answers()).every(({ status }) => status === "rejected"),
    );
    const began = Date.now();
    const serves = () => login(view.endpoint, view.password);
    const [serving, ready] = await Promise.all([
        secondsOf(() => waitFor("the restored cluster", serves, { limit: 3600, interval: 500 })),
        secondsOf(() => stack.upped()),
    ]);
    await view.complete(3);
    const log = await stack.kubectl("logs", `job/${stack.name}-restore`, "--container=place");
    const steps = Array.from(log.matchAll(/^(\S+Z) \S+ (?:waiting: )?(.{0,50})/gm), ([, time, text]) => ({
        at: (Date.parse(time!) - began) / 1000,
        text,
    }));
    steps.forEach(({ at, text }) => print(`  ${at.toFixed(0)} s: ${text}`));
    return { start: steps[0]!.at, serving, ready };
}

/** The longest time without an acknowledged write. */
async function rollbackPause(stack: EtcdStack, view: EtcdView, source: string): Promise<number> {
    const writer = new Writer(() => view.endpoints, view.password, "writer/", "root", 100);
    await cliOk(stack, `restore ${source} --yes`).finally(() => writer.stop());
    return writer.longestGap / 1000;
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

for (const size of SIZES) {
    const isFull = size === "full";
    const storageSize = isFull || Number(size) <= FITS_SMALL ? SMALL_VOLUME : "5Gi";
    describe(`${isFull ? "a full database" : `${size} MB`} in S3, on volumes of ${storageSize}`, function () {
        this.bail(true);
        const bucket = new Bucket();
        let stack: EtcdStack;
        let view: EtcdView;
        let hash: string;
        let source: string;
        let released: number;
        let floor: number;

        async function createStack(program?: string): Promise<void> {
            stack = await EtcdStack.create({ storageSize, backup: { ...bucket.backup } });
            stack.programIs(program);
            await bucket.giveKeysTo(stack.namespace);
            await stack.upped();
            view = await EtcdView.of(stack);
        }

        before(() => bucket.start());
        after(() => Promise.all([stack?.remove(), bucket.remove()]));

        it("restored by version 0.3.0 after all volumes were lost", async () => {
            await createStack(await programOf(FORMATS[5]));
            hash = isFull ? await fillQuota(view) : await seed(view, Number(size));
            await backUp(stack, "bench");
            const { backups } = JSON.parse((await cli(stack, "status -o json")).stdout);
            print(`snapshot: ${(backups["proven-size"] / 1e6).toFixed(0)} MB`);
            source = `backup:${path.basename(backups.proven).split(".")[0]}`;
            floor = await floorOfRestore(bucket, backups.proven);
            const { serving, ready } = await restoreTimes(stack, view, source);
            released = serving;
            print(`serving: ${beside(serving, floor)}, the floor; all Ready: ${ready.toFixed(1)} s`);
            await stack.remove();
        });

        it("restored by this version, from the same backup", async () => {
            await createStack();
            const { start, serving, ready } = await restoreTimes(stack, view, source);
            assert.equal(await hashOfData(view), hash);
            print(`serving: ${beside(serving, released)} of version 0.3.0; all Ready: ${ready.toFixed(1)} s`);
            print(`without the ${start.toFixed(0)} s until its pod runs: ${beside(serving - start, floor)}, the floor`);
        });

        it("rolled back", async () => {
            print(`no writes for ${beside(await rollbackPause(stack, view, source), floor)}, the floor`);
        });

        it("saved", async () => {
            const plain = await plainSave(view);
            print(`backup: ${beside(await secondsOf(() => backUp(stack, "bench")), plain)} of etcdctl snapshot save`);
            const commands = await commandTimes(stack);
            print(`etcd-cluster snapshot save: ${beside(commands.save, plain)} of the same`);
            print(`etcd-cluster snapshot upload: ${beside(commands.upload, plain)} of the same`);
            print(`etcd-cluster status: ${beside(commands.status, commands.kubectl)} of one kubectl exec`);
        });
    });
}
