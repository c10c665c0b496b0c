// `pulumi destroy` keeps the volumes. A new stack asks whether to keep their data, and needs no value that had to be saved.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { repaired } from "../../support/e2e/cli";
import { hashOfData, seed } from "../../support/e2e/data";
import { FORMATS, programOf } from "../../support/e2e/earlier-programs";
import { EtcdView } from "../../support/e2e/etcd";
import { kubectlWith } from "../../support/e2e/kubectl";
import { EtcdStack } from "../../support/e2e/stack";
import { printedKeepStep, runPrinted, typed } from "../../support/runbook";
import { login } from "../../support/shell/client";
import { waitFor } from "../../support/shell/wait";

describe("destroy and recreate", () => {
    it("stops at the preview, keeps the data beside a stale PVC, and offers a recovery without a quorum", () =>
        EtcdStack.with({ replicas: 4 }, async (stack) => {
            await stack.upped();
            await stack.configure({ replicas: 3 });
            await stack.upped();
            const old = await EtcdView.of(stack);
            const members = await old.settled(3);
            const hash = await seed(old, 2);
            await destroyed(stack);

            const refused = await stack.preview();
            assert.deepEqual([refused.ok, (await stack.up()).ok], [false, false]);
            const kinds = "all,configmap,secret,role,rolebinding,pdb,serviceaccount,pvc";
            const kept = (await stack.kubectl("get", kinds, "-o", "name")).split("\n");
            assert.deepEqual(
                kept.filter((name) => !/kube-root-ca.crt|serviceaccount\/default|deployer/.test(name)),
                [0, 1, 2, 3].map((ordinal) => `persistentvolumeclaim/datadir-${stack.name}-${ordinal}`),
            );
            await typed(stack, printedKeepStep(refused.text));
            const view = await EtcdView.of(stack);
            assert.deepEqual([await view.complete(3), await hashOfData(view)], [members, hash]);
            await assert.rejects(login(view.endpoint, old.password), /authentication failed/);

            await stack.unset("confirmKeptVolumes");
            await stack.configure({ replicas: 4 });
            await stack.upped();
            await view.complete(4);

            await destroyed(stack);
            await stack.kubectl("delete", "pvc", ...[0, 2, 3].map((ordinal) => `datadir-${stack.name}-${ordinal}`));
            const { text } = await stack.preview();
            assert.match(text, /1 of 4 volumes.*etcd-cluster recover.*loses the writes/);
            await assert.rejects(
                typed(stack, printedKeepStep(text)),
                /error: the Job .* no quorum.*etcd-cluster recover/,
            );
            await repaired(stack, "quorum-lost", stack.name, "rollout-failed");
            await stack.upped();
            assert.equal(await hashOfData(await EtcdView.of(stack)), hash);
        }));

    it("brings back a stack of version 0.3.0 whose pods refuse their volumes", () =>
        EtcdStack.with({ replicas: 3 }, async (stack) => {
            stack.programIs(await programOf(FORMATS[5]));
            await stack.upped();
            const old = await EtcdView.of(stack);
            const members = await old.members();
            const hash = await seed(old, 2);
            await destroyed(stack);
            const isRefusing = async () => /REFUSED/.test(await stack.kubectl("logs", `${stack.name}-0`));
            await stack.upUntil(() => waitFor("the refusal", isRefusing, { limit: 300, interval: 2000 }));

            stack.programIs(undefined);
            await typed(stack, "pulumi cancel --yes\n", "pulumi config set version 3.6.18\n");
            await typed(stack, printedKeepStep((await stack.up()).text));
            const view = await EtcdView.of(stack);
            assert.deepEqual([await view.complete(3), await hashOfData(view)], [members, hash]);
        }));

    it("leaves a PVC that was created in advance to the pods, accepts saved values, and starts empty as printed", () =>
        EtcdStack.with({ replicas: 1 }, async (stack) => {
            const metadata = { name: `datadir-${stack.name}-0`, labels: { app: "etcd", "k8s-app": stack.name } };
            const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
            const pvc = JSON.stringify({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec });
            await kubectlWith(pvc, "-n", stack.namespace, "create", "-f", "-");
            await stack.upped();
            const old = await EtcdView.of(stack);
            const empty = await hashOfData(old);
            const hash = await seed(old, 1);

            const { initialClusterToken } = await stack.outputs();
            await destroyed(stack);
            await stack.configure({ initialClusterToken: String(initialClusterToken) });
            await stack.configureSecret("rootPassword", old.password);
            await stack.upped();
            assert.equal(await hashOfData(await EtcdView.of(stack)), hash);

            for (const speaker of [/error: the Job .* REFUSED.*/, /refused, nothing was created[^]*/]) {
                await destroyed(stack);
                await stack.unset("initialClusterToken");
                const { text } = await stack.up();
                const [message = ""] = speaker.exec(text) ?? assert.fail(text);
                assert.ok(printedKeepStep(message));
                await runPrinted(stack, /kubectl [^"\n]* delete pvc [^"\n]*pulumi up/.exec(message)![0]);
                assert.equal(await hashOfData(await EtcdView.of(stack)), empty);
            }
        }));
});

/** Runs `pulumi destroy` with another current context. It must use the context that the stack names. */
async function destroyed(stack: EtcdStack): Promise<void> {
    const elsewhere = path.join(fs.mkdtempSync(path.join(os.tmpdir(), "elsewhere-")), "kubeconfig");
    const cluster = { name: "elsewhere", cluster: { server: "https://127.0.0.1:1" } };
    const context = { name: "elsewhere", context: { cluster: "elsewhere", user: "nobody" } };
    const users = [{ name: "nobody", user: {} }];
    const current = { "current-context": "elsewhere", clusters: [cluster], contexts: [context], users };
    fs.writeFileSync(elsewhere, JSON.stringify(current));
    const KUBECONFIG = [elsewhere, stack.kubeconfig].join(path.delimiter);
    const outcome = await stack.withEnvironment({ KUBECONFIG }).destroy();
    assert.ok(outcome.ok, outcome.text);
}
