// Changes of a running one-member cluster: where its root password is kept, a restart, its PVC's metadata, and its certificate's source.
import assert from "node:assert/strict";

import { servedTo } from "../../support/certificates";
import { installDefinitions, removeDefinitions, SimulatedCertManager } from "../../support/e2e/cert-manager";
import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { runbook, typed } from "../../support/runbook";
import { login } from "../../support/shell/client";
import { TestCa } from "../../support/shell/tls";
import { waitFor } from "../../support/shell/wait";

describe("a running cluster", () => {
    let stack: EtcdStack;
    let view: EtcdView;
    const pvc = async () =>
        (
            JSON.parse(await stack.kubectl("get", "pvc", `datadir-${stack.name}-0`, "-o", "json")) as {
                metadata: Record<"labels" | "annotations", Record<string, string>>;
            }
        ).metadata;
    const podUid = async () => (await view.pods())[0]!.uid;

    before(async () => {
        await installDefinitions();
        stack = await EtcdStack.create({
            replicas: 1,
            pvcLabels: { team: "a", tier: "b" },
            pvcAnnotations: { note: "$(HOME) 'x'" },
        });
        await stack.upped();
        view = await EtcdView.of(stack);
    });

    afterEach(async function () {
        if (this.currentTest?.state === "failed") {
            console.log(await stack.report());
        }
    });

    after(async () => {
        await stack.remove();
        await removeDefinitions();
    });

    it("gets and loses labels and annotations on its PVC without a restart", async () => {
        assert.equal((await pvc()).annotations.note, "$(HOME) 'x'");
        const before = await podUid();
        await stack.unsetAt("pvcLabels.tier");
        await stack.unset("pvcAnnotations");
        await stack.upped();
        const { labels, annotations } = await pvc();
        assert.deepEqual(labels, { app: "etcd", "k8s-app": stack.name, team: "a" });
        assert.deepEqual([annotations.note, await podUid()], [undefined, before]);
    });

    it("restarts for a new restartTrigger", async () => {
        const before = await podUid();
        await typed(stack, runbook("Restart the members", "docs/config-procedures.md")[0]!);
        assert.notEqual(await podUid(), before);
    });

    it("moves its root password to the user's Secret and back", async () => {
        const [out, back] = runbook("Move the root password", "docs/tls-and-secrets.md");
        await typed(stack, out!);
        assert.equal(await stack.kubectl("get", "secret", `${stack.name}-root-password`, "--ignore-not-found"), "");
        await typed(stack, back!);
        assert.equal((await stack.outputs()).rootPassword, view.password);
        await waitFor("a login", () => login(view.endpoint, view.password));
    });

    it("moves from generated certificates to cert-manager with the commands that the preview prints", async () => {
        const ca = await TestCa.make();
        const certManager = new SimulatedCertManager(stack.namespace, ca);
        await stack.configure({ tls: "cert-manager" });
        const commands = new Set((await stack.preview()).text.match(/pulumi config set .*/g));
        await typed(stack, `${[...commands].join("\n")}\n`);
        await certManager.during(stack.upped());
        await stack.configureAt("tlsMigration.stage", "switch");
        await certManager.during(stack.upped());
        await stack.unset("tlsMigration");
        await certManager.during(stack.upped());
        await waitFor("the new certificate", () => servedTo(ca.pem, view.endpoint));
    });

    it("moves from cert-manager back to generated certificates", async () => {
        await stack.configure({ tls: "generated" });
        const commands = new Set((await stack.preview()).text.match(/pulumi config set .*/g));
        await typed(stack, `${[...commands].join("\n")}\n`);
        await stack.upped();
        await stack.configureAt("tlsMigration.stage", "switch");
        await stack.upped();
        await stack.unset("tlsMigration");
        await stack.upped();
        const { caCert } = await stack.outputs();
        await waitFor("the new certificate", () => servedTo(caCert as string, view.endpoint));
    });

    it("loses its PVC on destroy only with deletePvcsOnDestroy, and not on a replacement", async () => {
        await stack.configure({ deletePvcsOnDestroy: "true" });
        await stack.upped();
        assert.ok(!(await stack.up("--replace", "**:StatefulSet::etcd")).ok);
        assert.equal((await pvc()).labels.team, "a");
        assert.ok((await stack.destroy()).ok);
        await waitFor("no pod and no PVC", async () => (await stack.kubectl("get", "pods,pvc", "-o", "name")) === "");
    });
});
