// A kube-apiserver stores its objects in the cluster and logs in with a client certificate. It keeps creating objects
// while the cluster scales, loses a disk, renews its certificates and upgrades etcd.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { CoreV1Api, KubeConfig, type V1ConfigMap } from "@kubernetes/client-node";

import { ETCD, PREVIOUS_ETCD } from "../../../tools/toolchain/pins";
import { mountSecret, presentCertificateOf } from "../../support/e2e/application-secret";
import { Bucket } from "../../support/bucket";
import { loseAllVolumes } from "../../support/e2e/backups";
import { cliOk, diagnosed, shell } from "../../support/e2e/cli";
import { endingTomorrow } from "../../support/certificates";
import { loseDiskOf } from "../../support/e2e/disks";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { ApiServer, type Store } from "../../support/shell/api";
import { call, Gap, login } from "../../support/shell/client";
import { sleep, waitFor } from "../../support/shell/wait";
import { runbook, typed } from "../../support/runbook";

const README = "examples/kube-apiserver/README.md";
const CLIENT = "apiserver";
const NAMESPACE = "default";

/** This process uses the JSON gateway. With etcd's own compaction off, only kube-apiserver can compact. */
const SETTINGS = { autoCompaction: "off", clients: { observer: { login: "gateway", access: [{ key: "none" }] } } };

/** Mounts the client's Secret, and returns the etcd options for a kube-apiserver. */
async function mounted(stack: EtcdStack, directory: string): Promise<Store> {
    await mountSecret(stack, CLIENT, directory);
    const file = (name: string) => path.join(directory, name);
    const urls = fs.readFileSync(file("endpoints"), "utf8");
    return { urls, ca: file("ca.crt"), certificate: file("tls.crt"), key: file("tls.key") };
}

/** The revision up to which the history was compacted. */
async function compactedAt({ endpoint, password }: EtcdView): Promise<number> {
    const { compact_revision: revision } = await call(
        endpoint,
        "maintenance/hashkv",
        {},
        await login(endpoint, password),
    );
    return Number(revision ?? 0);
}

/** Creates ConfigMaps one at a time until it is stopped. */
class Load {
    readonly made: string[] = [];
    readonly failures: string[] = [];
    gap = new Gap();
    private running = true;
    private readonly loop = this.run();

    constructor(private readonly api: CoreV1Api) {}

    async stop(): Promise<void> {
        this.running = false;
        await this.loop;
    }

    private async run(): Promise<void> {
        await Promise.resolve();
        for (let i = 0; this.running; i++) {
            const name = `object-${i}`;
            try {
                await this.api.createNamespacedConfigMap({ namespace: NAMESPACE, body: { metadata: { name } } });
                this.made.push(name);
                this.gap.mark();
            } catch (error) {
                this.failures.push((error as Error).message.split("\n")[0]!);
            }
            await sleep(100);
        }
    }
}

describe("a kube-apiserver", () => {
    it("compacts, and loses no object while members are added, replaced and restarted", async function () {
        this.timeout(2_400_000);
        await EtcdStack.with({ ...SETTINGS, version: PREVIOUS_ETCD }, async (stack) => {
            await typed(stack, ...runbook("Create its user", README));
            const directory = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "kube-apiserver-"));
            const store = await mounted(stack, path.join(directory, "etcd"));
            await presentCertificateOf(stack, "observer");
            const view = await EtcdView.of(stack);
            await view.settled(3);
            const server = new ApiServer(directory, 16443, undefined, {
                ...store,
                flags: ["--etcd-compaction-interval=20s"],
            });
            try {
                await server.start();
                const config = new KubeConfig();
                config.loadFromFile(server.kubeconfig);
                const api = config.makeApiClient(CoreV1Api);
                const load = new Load(api);
                const steps: [string, () => Promise<unknown>][] = [
                    ["scale from 3 to 5", () => stack.configure({ replicas: 5 }).then(() => stack.upped())],
                    ["replace a lost disk", () => loseDiskOf(stack, 1).then(() => view.settled(5))],
                    ["scale from 5 to 3", () => stack.configure({ replicas: 3 }).then(() => stack.upped())],
                    [
                        "renew the certificates",
                        async () => {
                            await stack.imported(endingTomorrow(await stack.exported()));
                            await stack.upped();
                            await mounted(stack, path.join(directory, "etcd"));
                        },
                    ],
                    [
                        `upgrade etcd ${PREVIOUS_ETCD} to ${ETCD}`,
                        () => stack.configure({ version: ETCD }).then(() => stack.upped()),
                    ],
                ];
                for (const [what, step] of steps) {
                    const [made, failed] = [load.made.length, load.failures.length];
                    load.gap = new Gap();
                    const begin = performance.now();
                    await step();
                    load.gap.mark();
                    const seconds = ((performance.now() - begin) / 1000).toFixed(0);
                    const created = load.made.length - made;
                    console.log(
                        `      ${what}: ${seconds} s, ${created} objects created, ${load.failures.length - failed} failed, ` +
                            `longest gap ${(load.gap.longest / 1000).toFixed(1)} s`,
                    );
                    assert.ok(created > 0, `no object was created during this step: ${what}`);
                }
                await load.stop();
                assert.ok((await compactedAt(view)) > 1, "kube-apiserver has not compacted");
                new Set(load.failures).forEach((reason) => console.log(`      a create failed: ${reason}`));
                const { items } = await api.listNamespacedConfigMap({ namespace: NAMESPACE });
                // Resource version 0 is served from the kube-apiserver's watch cache, not from etcd.
                const watched = await api.listNamespacedConfigMap({ namespace: NAMESPACE, resourceVersion: "0" });
                for (const list of [items, watched.items]) {
                    const names = new Set(list.map(({ metadata }) => metadata!.name));
                    assert.deepEqual(
                        load.made.filter((name) => !names.has(name)),
                        [],
                    );
                }
            } finally {
                server.stop();
            }
        });
    });

    it("gets a namespace's objects back from the continuous backups, and then its whole store", async function () {
        this.timeout(2_400_000);
        const bucket = new Bucket();
        await bucket.start();
        await EtcdStack.with({}, async (stack) => {
            await bucket.giveKeysTo(stack.namespace);
            await stack.configureAll({ backup: { ...bucket.backup, recoveryWindow: "7d" } });
            await typed(stack, ...runbook("Create its user", README));
            const directory = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "kube-apiserver-"));
            const store = await mounted(stack, path.join(directory, "etcd"));
            const server = new ApiServer(directory, 16443, undefined, {
                ...store,
                flags: ["--etcd-compaction-interval=20s"],
            });
            const etcdctl = async (words: string) => JSON.parse(await cliOk(stack, `etcdctl -- ${words} -w json`));
            const objects = async () => {
                const list = ["get", "configmaps,secrets", "--namespace=shop", "--output=json"];
                const { items } = JSON.parse(await server.kubectl(list));
                return items.map(({ metadata, data }: V1ConfigMap) => [metadata!.name, metadata!.uid, data]);
            };
            const create = (...words: string[]) => server.kubectl(["create", "--namespace=shop", ...words]);
            const archived = async () => {
                const since = Date.now();
                const isStored = async () => {
                    const { archive } = JSON.parse(await cliOk(stack, "status -o json"));
                    return archive.hasBase && archive.current.time > since;
                };
                await waitFor("the archive", isStored, { limit: 600, interval: 3000 });
            };
            try {
                await server.start();
                await archived();
                await create("namespace", "shop");
                await create("configmap", "prices", "--from-literal=tea=3");
                await create("secret", "generic", "token", "--from-literal=token=abc");
                const [expected, { header }] = [await objects(), await etcdctl("get none")];
                await sleep(2000);
                const time = new Date().toISOString();
                // No controller runs here, so this test does the work of the namespace controller.
                await server.kubectl(["delete", "namespace", "shop", "--wait=false"]);
                await server.kubectl(["delete", "configmaps,secrets", "--all", "--namespace=shop"]);
                const finalized = JSON.stringify({
                    apiVersion: "v1",
                    kind: "Namespace",
                    metadata: { name: "shop" },
                    spec: {},
                });
                await server.kubectl(["replace", "--raw=/api/v1/namespaces/shop/finalize", "--filename=-"], finalized);
                assert.deepEqual(await objects(), []);
                assert.notDeepEqual((await etcdctl("lease list")).leases ?? [], []);
                const isCompacted = () =>
                    etcdctl(`get none --rev=${header.revision}`).then(
                        () => false,
                        (error) => /compacted/.test(error.message),
                    );
                await waitFor("the compaction", isCompacted, { limit: 120, interval: 5000 });
                await archived();

                const [steps] = runbook("Bring a namespace back", README);
                const typedSteps = steps!.replaceAll("--to 10m", `--to ${time} --yes --namespace ${stack.namespace}`);
                const { status, stderr } = await shell(stack, `set -e; cd ${directory}\n${typedSteps}`);
                assert.equal(status, 0, stderr);
                assert.deepEqual(await objects(), expected);

                await create("configmap", "latest");
                const latest = await objects();
                await archived();
                await loseAllVolumes(stack);
                await diagnosed(stack, "all-volumes-lost");
                await cliOk(stack, "restore --to latest --yes");
                // The running kube-apiserver must drop its cache, and accept writes again.
                await waitFor("a write", () => create("configmap", "after"), { limit: 180, interval: 2000 });
                assert.deepEqual((await objects()).slice(1), latest);
                const cached = () =>
                    server.kubectl(["get", "--raw=/api/v1/namespaces/shop/configmaps?resourceVersion=0"]);
                await waitFor("the cache", async () => (await cached()).includes('"after"'), { limit: 120 });
            } finally {
                server.stop();
            }
        }).finally(() => bucket.remove());
    });
});
