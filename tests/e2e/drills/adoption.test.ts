// Adopts a plain-YAML StatefulSet of etcd 3.3 while a client writes, with the commands in docs/migration.md.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { IMAGES, otherTag } from "../../../tools/dev-cluster/kubernetes/images";
import { ETCD, OTHER_ETCDS } from "../../../tools/toolchain/pins";
import { backUp, createBackupClaim, ON_VOLUME } from "../../support/e2e/backups";
import { legacyManifests } from "../../support/e2e/plain-yaml";
import { EtcdView } from "../../support/e2e/etcd";
import { kubectlWith } from "../../support/e2e/kubectl";
import { EtcdStack } from "../../support/e2e/stack";
import { runbook, typed, typedIn, typedUntilPause } from "../../support/runbook";
import { Gap, login, readPrefix } from "../../support/shell/client";
import { sleep, waitFor } from "../../support/shell/wait";

const DOCUMENT = "docs/migration.md";

const base64 = (text: string) => Buffer.from(text).toString("base64");

/** Writes to the members in turn without a password, through the API that 3.3 and 3.4 share. */
class Client {
    readonly acknowledged: string[] = [];
    gap = new Gap();
    private running = true;
    private readonly loop: Promise<void>;

    constructor(private readonly urls: string[]) {
        this.loop = this.run();
    }

    private async run(): Promise<void> {
        for (let i = 0; this.running; i++) {
            const key = `before/${String(i).padStart(6, "0")}`;
            const body = JSON.stringify({ key: base64(key), value: base64("x") });
            const url = `${this.urls[i % this.urls.length]}/v3beta/kv/put`;
            const signal = AbortSignal.timeout(2000);
            const answer = await fetch(url, { method: "POST", body, signal }).catch(() => undefined);
            if (answer?.ok) {
                this.acknowledged.push(key);
                this.gap.mark();
            }
            await sleep(20);
        }
    }

    async stop(): Promise<void> {
        this.running = false;
        await this.loop;
    }
}

/** All keys that the client wrote, read through the API that 3.3 and 3.4 share. */
async function keysOf(url: string): Promise<Set<string>> {
    const range = { key: base64("before/"), range_end: base64("before0"), keys_only: true };
    const answer = await fetch(`${url}/v3beta/kv/range`, { method: "POST", body: JSON.stringify(range) });
    const text = await answer.text();
    assert.ok(answer.ok, text);
    const { kvs = [] } = JSON.parse(text) as { kvs?: { key: string }[] };
    return new Set(kvs.map(({ key }) => Buffer.from(key, "base64").toString()));
}

/** A running legacy cluster, a client that writes to it, and a stack that can adopt it. */
interface Old {
    stack: EtcdStack;
    /** The legacy cluster's manifests. */
    objects: string;
    nodePort: number;
    urls: string[];
    client: Client;
    /** Runs commands in a shell in the user's directory. */
    type: (...blocks: string[]) => Promise<string>;
}

async function withOld(port: number, work: (old: Old) => Promise<void>): Promise<void> {
    const oldest = Object.keys(OTHER_ETCDS).sort()[0]!;
    // No supported 3.4 patch is published as a Go module.
    const settings = { replicas: 3, image: IMAGES[otherTag(oldest)]!.name, clientServiceType: "NodePort" };
    await EtcdStack.with({ ...settings, externalHost: "node.example" }, async (stack) => {
        const { namespace, name } = stack;
        // The legacy StatefulSet runs as root.
        await stack.kubectl("label", "namespace", namespace, "pod-security.kubernetes.io/enforce-", "--overwrite");
        const objects = JSON.stringify({
            apiVersion: "v1",
            kind: "List",
            items: legacyManifests(name, namespace, port),
        });
        await kubectlWith(objects, "apply", "-f", "-");
        const urls = [0, 1, 2].map((i) => `http://${name}-${i}.${name}.${namespace}.svc.cluster.local:2379`);
        await waitFor("the legacy cluster", async () =>
            (await Promise.all(urls.map((url) => fetch(`${url}/health`)))).every(({ ok }) => ok),
        );
        const directory = fs.mkdtempSync(path.join(process.env.TEST_WORK!, "adoption-"));
        const client = new Client(urls);
        try {
            const type = (...blocks: string[]) => typedIn(directory, stack, ...blocks);
            await work({ stack, objects, nodePort: port, urls, client, type });
        } finally {
            await client.stop();
        }
    });
}

/** Starts the adoption and interrupts it when the first pod is replaced. Returns the commands that remain to be run. */
async function adoptHalfway({ stack, nodePort, type }: Old): Promise<string> {
    const [snapshot, configure, take] = runbook("Adopt the StatefulSet", DOCUMENT);
    assert.match(await type(snapshot!), /complete/);
    await type(configure!);
    await stack.configure({ nodePort });
    const [objects, up] = take!.split(/(?=^pulumi up$)/m);
    await type(objects!);
    const pods = () => stack.kubectl("get", "pods", "-l", "app=etcd", "-o", "jsonpath={.items[*].metadata.uid}");
    const before = await pods();
    await stack.upStoppedAt(() =>
        waitFor("a pod to be replaced", async () => (await pods()) !== before, { limit: 300 }),
    );
    return up!;
}

/** Asserts that every acknowledged write is present. */
async function keptAll({ client }: Old, url: string): Promise<void> {
    await client.stop();
    const there = await keysOf(url);
    assert.deepEqual(
        client.acknowledged.filter((key) => !there.has(key)),
        [],
    );
    const gap = (client.gap.longest / 1000).toFixed(1);
    console.log(`      ${client.acknowledged.length} writes, longest write gap ${gap} s`);
}

async function backUpWithoutAuth(stack: EtcdStack): Promise<void> {
    await createBackupClaim(stack);
    await stack.configure({ backup: ON_VOLUME });
    await stack.upped();
    await backUp(stack, "adopted");
    await stack.unset("backup");
}

/** The end of the guide. Asserts that the writes from before and during the adoption are still there. */
async function upgradeAndTurnOnTls({ stack, client }: Old, plain: EtcdView): Promise<void> {
    await stack.unset("image");
    await stack.unset("allowVulnerableVersion");
    for (const version of [...Object.keys(OTHER_ETCDS).sort().slice(1), ETCD]) {
        await stack.configure({ version });
        await stack.upped();
    }
    const [migrate] = runbook("Change TLS on a running cluster", "docs/tls-and-secrets.md") as [string];
    await typedUntilPause(stack, migrate);
    await typedUntilPause(stack, migrate);
    await typed(stack, migrate);
    const view = await EtcdView.of(stack);
    await view.complete(3);
    for (const url of view.endpoints) {
        assert.match(url, /^https:/);
        assert.ok((await (await fetch(`${url}/version`)).text()).includes(`"etcdserver":"${ETCD}"`));
    }
    await assert.rejects(login(plain.endpoint, plain.password));
    await assert.rejects(readPrefix(view.endpoint, "before/"), /user name is empty/);
    const there = await readPrefix(view.endpoint, "before/", await login(view.endpoint, view.password));
    assert.deepEqual(
        client.acknowledged.filter((key) => !there.has(key)),
        [],
    );
}

describe("a plain-YAML StatefulSet", function () {
    this.timeout(3_000_000);

    it("is adopted with its data while clients write, and ends on current etcd with auth and TLS", () =>
        withOld(30379, async (old) => {
            const { stack, type } = old;
            const up = await adoptHalfway(old);
            await stack.resumeUp();
            await type(up);
            const view = await EtcdView.of(stack);
            await keptAll(old, view.endpoint);
            await backUpWithoutAuth(stack);
            const [on] = runbook("Enable auth", DOCUMENT);
            await type(on!);
            await assert.rejects(keysOf(view.endpoint), /user name is empty/);
            await view.complete(3);
            await upgradeAndTurnOnTls(old, view);
        }));

    it("keeps every write when the adoption is rolled back halfway", () =>
        withOld(30380, async (old) => {
            await adoptHalfway(old);
            const [back] = runbook("Roll back the adoption", DOCUMENT);
            await old.type(`cat >etcd.yaml <<'end'\n${old.objects}\nend\n`, back!);
            for (const url of old.urls) {
                // DNS may still have the address of the previous pod.
                const version = await waitFor(url, async () => (await fetch(`${url}/version`)).text());
                assert.match(version, /"etcdserver":"3\.3\./);
            }
            await keptAll(old, old.urls[0]!);
        }));
});
