// `npm run bench -- restore` times a backup, a restore and a rollback on a real cluster, beside etcd's own tools (`--size` is in MB).
// `--size full` fills the quota of the default volume. The benchmark asserts only that the data is intact. The data is
// random, so it is not compressed.
import assert from "node:assert/strict";
import { spawn } from "child_process";
import { randomBytes } from "crypto";
import { once } from "events";
import * as fs from "fs";
import * as path from "path";
import { createInterface } from "readline";

import { resolve } from "../../../components/etcd-cluster/settings/options/resolve";
import { must } from "../../../tools/support/run";
import { Bucket } from "../../support/bucket";
import { backUp, loseAllVolumes } from "../../support/e2e/backups";
import { cli, diagnosed } from "../../support/e2e/cli";
import { hashOfData, seed } from "../../support/e2e/data";
import { EtcdView } from "../../support/e2e/etcd";
import { installedProject } from "../../support/e2e/own-project";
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

async function plainSave(endpoint: string, password: string, file: string): Promise<number> {
    const env = { ...process.env, ETCDCTL_USER: "root", ETCDCTL_PASSWORD: password };
    const save = ["etcdctl", `--endpoints=${endpoint}`, "--insecure-skip-tls-verify", "snapshot", "save", file];
    return secondsOf(() => must(save, { env }));
}

/** The time includes the start of `kubectl port-forward`. */
async function forwardedSave(stack: EtcdStack, password: string, file: string): Promise<number> {
    const args = ["--namespace", stack.namespace, "port-forward", `pod/${stack.name}-1`, ":2379"];
    const kubectl = spawn("kubectl", args, { env: stack.environment });
    return secondsOf(async () => {
        const [address] = /127\S+/.exec(String(await once(kubectl.stdout, "data")))!;
        await plainSave(`https://${address}`, password, file);
    }).finally(() => kubectl.kill());
}

/** The least that a restore can take: one download, one `etcdutl snapshot restore` and one start. */
async function floorOfRestore(bucket: Bucket, stored: string): Promise<number> {
    const cwd = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "floor-"));
    const url = "http://127.0.0.1:24379";
    const flags = [
        `--listen-client-urls=${url}`,
        `--advertise-client-urls=${url}`,
        "--listen-peer-urls=http://127.0.0.1:0",
    ];
    return secondsOf(async () => {
        await bucket.rclone("copyto", stored, path.join(cwd, "snapshot.db"));
        await must(["etcdutl", "snapshot", "restore", "snapshot.db"], { cwd });
        const etcd = spawn("etcd", flags, { cwd, stdio: "ignore" });
        await waitFor("etcd", async () => (await fetch(`${url}/health`)).ok, { limit: 600 }).finally(() =>
            etcd.kill("SIGKILL"),
        );
    }).finally(() => fs.rmSync(cwd, { recursive: true, maxRetries: 5 }));
}

/** Runs the compiled command, and prints its progress with the seconds since its start. */
async function follow(stack: EtcdStack, words: string): Promise<void> {
    const began = performance.now();
    const args = ["-n", stack.namespace, ...words.split(" ")];
    const command = spawn(path.join(installedProject(), "node_modules/.bin/etcd-cluster"), args, {
        env: stack.environment,
    });
    createInterface(command.stderr).on("line", (line) =>
        print(`  ${((performance.now() - began) / 1000).toFixed(0)} s: ${line.trim().slice(0, 90)}`),
    );
    assert.deepEqual(await once(command, "close"), [0, null]);
}

/** The seconds from the command until the cluster serves, and until the command ends. */
async function restoreTimes(stack: EtcdStack, view: EtcdView): Promise<[serving: number, ended: number]> {
    await loseAllVolumes(stack);
    await diagnosed(stack, "all-volumes-lost");
    const serves = () => login(view.endpoint, view.password);
    return Promise.all([
        secondsOf(() => waitFor("the restored cluster", serves, { limit: 3600, interval: 500 })),
        secondsOf(() => follow(stack, "restore --yes")),
    ]);
}

/** The longest time without an acknowledged write. */
async function rollbackPause(stack: EtcdStack, view: EtcdView, source: string): Promise<number> {
    const writer = new Writer(() => view.endpoints, view.password, "writer/", "root", 100);
    await follow(stack, `restore ${source} --yes`).finally(() => writer.stop());
    return writer.longestGap / 1000;
}

/** Prints how long each step of a backup took. */
async function printSteps(stack: EtcdStack, job: string): Promise<void> {
    const [{ status }] = JSON.parse(
        await stack.kubectl("get", "pods", `--selector=job-name=${job}`, "-o", "json"),
    ).items;
    for (const { name, state } of [...status.initContainerStatuses, ...status.containerStatuses]) {
        const since = (time: string) => (Date.parse(time) - Date.parse(status.startTime)) / 1000;
        print(`  ${since(state.terminated.startedAt)} to ${since(state.terminated.finishedAt)} s: ${name}`);
    }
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
        let floor: number;
        const file = path.join(process.env.TEST_WORK!, "plain.db");

        before(async () => {
            await bucket.start();
            stack = await EtcdStack.create({ storageSize, backup: { ...bucket.backup } });
            await bucket.giveKeysTo(stack.namespace);
            await stack.upped();
            view = await EtcdView.of(stack);
            hash = isFull ? await fillQuota(view) : await seed(view, Number(size));
        });
        afterEach(() => fs.rmSync(file, { force: true }));
        after(() => Promise.all([stack?.remove(), bucket.remove()]));

        it("backed up", async () => {
            const stored = `store:${bucket.backup.s3!.bucket}/floor.db`;
            const save = await plainSave(view.endpoint, view.password, file);
            const upload = await secondsOf(() => bucket.rclone("copyto", file, stored));
            floor = await floorOfRestore(bucket, stored);
            print(`snapshot: ${(fs.statSync(file).size / 1e6).toFixed(0)} MB`);
            print(`save ${save.toFixed(1)} s, upload ${upload.toFixed(1)} s, floor of a restore ${floor.toFixed(1)} s`);
            // The members hash their databases from the disk for the first backup, unless they are still in the page cache.
            for (const job of ["first", "second"]) {
                const seconds = await secondsOf(() => backUp(stack, job));
                await printSteps(stack, job);
                print(`the ${job} verified backup: ${beside(seconds, save + upload + floor)}, their sum`);
            }
            const { backups } = JSON.parse((await cli(stack, "status -o json")).stdout);
            source = `backup:${path.basename(backups.proven).split(".")[0]}`;
        });

        it("saved to a file", async () => {
            const plain = await forwardedSave(stack, view.password, file);
            const seconds = await secondsOf(() => follow(stack, `snapshot save ${file} --overwrite`));
            print(`etcd-cluster snapshot save: ${beside(seconds, plain)} of etcdctl through a port-forward`);
        });

        it("restored after all volumes were lost", async () => {
            const [serving, ended] = await restoreTimes(stack, view);
            assert.equal(await hashOfData(view), hash);
            print(`serving: ${beside(serving, floor)}, the floor; all Ready: ${ended.toFixed(1)} s`);
        });

        it("rolled back", async () => {
            print(`no writes for ${beside(await rollbackPause(stack, view, source), floor)}, the floor`);
            assert.equal(await hashOfData(view), hash);
        });
    });
}
