// The commonest client of etcd: a kube-apiserver keeps its objects in a cluster of this program, by certificate, and makes more of them while
// that cluster grows, loses a disk, shrinks, gets new certificates and another minor of etcd.
import assert from "assert";
import * as fs from "fs";
import * as path from "path";

import { CoreV1Api, KubeConfig } from "@kubernetes/client-node";

import { commit } from "../../../tools/support/commit";
import { ETCD, NEWEST_ETCD } from "../../../tools/toolchain/pins";
import { mountSecret } from "../../support/e2e/application-secret";
import { endingTomorrow } from "../../support/certificates";
import { loseDiskOf } from "../../support/e2e/disks";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { ApiServer, type Store } from "../../support/shell/api";
import { Gap } from "../../support/shell/client";
import { TestCa } from "../../support/shell/tls";
import { sleep } from "../../support/shell/wait";
import { trustAs } from "../../support/trust";

const CLIENT = "kubernetes";
const NAMESPACE = "default";

/** What docs/clients.md says that a kube-apiserver needs. */
const SETTINGS = {
    replicas: 3,
    tlsClientAuth: "true",
    clients: {
        [CLIENT]: { login: "certificate", access: [{ prefix: "/registry/" }, { key: "compact_rev_key" }] },
    },
};

/** What a kube-apiserver is told of its Secret. */
async function mounted(stack: EtcdStack, folder: string): Promise<Store> {
    await mountSecret(stack, CLIENT, folder);
    const file = (name: string) => path.join(folder, name);
    const urls = fs.readFileSync(file("endpoints"), "utf8");
    return { urls, ca: file("ca.crt"), certificate: file("tls.crt"), key: file("tls.key") };
}

interface Key {
    type: string;
    urn: string;
    outputs: { privateKeyPem: { plaintext: string } };
}

/**
 * Members ask this process for a certificate as well. Not for the application's: etcd answers JSON to nobody whose certificate has a common name. The
 * key of the CA is in the stack's state.
 */
async function trustAsNobody(stack: EtcdStack, ca: string): Promise<void> {
    const state = JSON.parse(await stack.exported("--show-secrets")) as { deployment: { resources: Key[] } };
    const key = state.deployment.resources.find(
        ({ type, urn }) => type.endsWith(":PrivateKey") && urn.endsWith("-ca"),
    )!;
    const signer = new TestCa(ca, JSON.parse(key.outputs.privateKeyPem.plaintext) as string);
    const files = await signer.sign({ commonName: "", dnsNames: [], ipAddresses: [] });
    trustAs({ cert: files["tls.crt"], key: files["tls.key"] }, `${stack.namespace}/${stack.name}`, ca);
}

/** Makes objects, one after the other, until it is stopped. */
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

const RECORD = path.join(__dirname, "../../../docs/kube-apiserver.md");

/** What happened to the cluster, and what came of the objects meanwhile. */
interface Row {
    what: string;
    made: number;
    failed: number;
    /** Of the whole step. */
    seconds: number;
    /** The longest time without a new object. */
    gap: number;
}

const render = (rows: Row[], reasons: string[]) => `# A kube-apiserver as a client

A kube-apiserver keeps its objects in a cluster of three members, and logs in by certificate, as [docs/clients.md](clients.md#certificates-instead-of-passwords) says. One client makes
ConfigMaps through it, one after the other. At the end all that were made are there. Made by \`npm run test:drills -- --grep kube-apiserver\` on ${new Date().toISOString().slice(0, 10)}, ${commit()}.

| what happens to the cluster | seconds | objects made | not made | longest time without one |
|---|---|---|---|---|
${rows.map(({ what, made, failed, seconds, gap }) => `| ${what} | ${seconds.toFixed(0)} | ${made} | ${failed} | ${gap.toFixed(1)} s |`).join("\n")}

${reasons.length > 0 ? `Those that were not made: ${reasons.join("; ")}.` : "None failed."}
`;

describe("a kube-apiserver", () => {
    it("keeps its objects in the cluster, whatever happens to members meanwhile", async function () {
        this.timeout(2_400_000);
        await EtcdStack.with(SETTINGS, async (stack) => {
            await stack.upped();
            const folder = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "kube-apiserver-"));
            const store = await mounted(stack, path.join(folder, "etcd"));
            await trustAsNobody(stack, fs.readFileSync(store.ca, "utf8"));
            const view = await EtcdView.of(stack);
            await view.settled(3);
            const server = new ApiServer(folder, 16443, undefined, store);
            try {
                await server.start();
                const config = new KubeConfig();
                config.loadFromFile(server.kubeconfig);
                const api = config.makeApiClient(CoreV1Api);
                const load = new Load(api);
                const steps: [string, () => Promise<unknown>][] = [
                    ["it grows from 3 to 5 members", () => stack.configure({ replicas: 5 }).then(() => stack.upped())],
                    ["a member loses its disk", () => loseDiskOf(stack, 1).then(() => view.settled(5))],
                    ["it shrinks from 5 to 3", () => stack.configure({ replicas: 3 }).then(() => stack.upped())],
                    [
                        "it gets new certificates",
                        async () => {
                            await stack.imported(endingTomorrow(await stack.exported()));
                            await stack.upped();
                            await mounted(stack, path.join(folder, "etcd"));
                        },
                    ],
                    [
                        `etcd ${ETCD} becomes ${NEWEST_ETCD}`,
                        () => stack.configure({ version: NEWEST_ETCD }).then(() => stack.upped()),
                    ],
                ];
                const rows: Row[] = [];
                for (const [what, step] of steps) {
                    const [made, failed] = [load.made.length, load.failures.length];
                    load.gap = new Gap();
                    const begin = performance.now();
                    await step();
                    load.gap.mark();
                    const row = { what, made: load.made.length - made, failed: load.failures.length - failed };
                    const seconds = (performance.now() - begin) / 1000;
                    rows.push({ ...row, seconds, gap: load.gap.longest / 1000 });
                    assert.ok(row.made > 0, `nothing was made during: ${what}`);
                }
                await load.stop();
                const { items } = await api.listNamespacedConfigMap({ namespace: NAMESPACE });
                // Out of what it has watched, not read anew.
                const watched = await api.listNamespacedConfigMap({ namespace: NAMESPACE, resourceVersion: "0" });
                for (const list of [items, watched.items]) {
                    const names = new Set(list.map(({ metadata }) => metadata!.name));
                    assert.deepEqual(
                        load.made.filter((name) => !names.has(name)),
                        [],
                    );
                }
                fs.writeFileSync(RECORD, render(rows, [...new Set(load.failures)]));
            } finally {
                server.stop();
            }
        });
    });
});
