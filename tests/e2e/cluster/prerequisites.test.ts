// A stack like the production template, in a Kubernetes cluster that lacks the store's Secret, a client's namespace and the Prometheus CRDs.
import assert from "node:assert/strict";

import { Bucket } from "../../support/bucket";
import { cliOk } from "../../support/e2e/cli";
import { define, PROMETHEUS_TYPES, undefine } from "../../support/e2e/definitions";
import { kubectl } from "../../support/e2e/kubectl";
import { changed, EtcdStack, type Outcome } from "../../support/e2e/stack";
import { makeClusterAdmin } from "../../support/e2e/team";
import { runPrinted } from "../../support/runbook";

/** The settings that the one diagnostic of that severity names. */
function settingsIn({ told }: Outcome, severity: string): string[] {
    const found = told.filter((text) => text.startsWith(severity) && text.includes("prerequisites are missing"));
    const lines = [...new Set(found)].join("\n").matchAll(/^ *(\S+): \w+ \S+ does not exist/gm);
    return [...lines].map(([, setting]) => setting!);
}

describe("missing prerequisites", () => {
    const bucket = new Bucket();
    const ALL = ["clients.app.namespace", "backup.s3.secret", "monitoring", "monitoring"];
    let stack: EtcdStack;
    let apps: string;

    before(async () => {
        await Promise.all([bucket.start(), undefine(PROMETHEUS_TYPES)]);
        stack = await EtcdStack.create({ replicas: 1, backup: { ...bucket.backup } });
        stack.previews = true;
        apps = `${stack.namespace}-apps`;
        await stack.configureAll({
            clients: { app: { namespace: apps, access: [{ prefix: "/app/" }] } },
            monitoring: { enabled: true },
            monitoringNamespace: "monitoring",
        });
    });

    after(async () => {
        await kubectl("delete", "namespace", apps, "--ignore-not-found", "--wait=false");
        await Promise.all([stack?.remove(), bucket.remove(), undefine(PROMETHEUS_TYPES)]);
    });

    it("are named in a preview, as far as the deployer may read them", async () => {
        const preview = await stack.preview();
        assert.ok(preview.ok, preview.text);
        assert.deepEqual(settingsIn(preview, "warning"), ALL.slice(1), preview.text);
    });

    it("fail the first update together, before it creates anything", async () => {
        await makeClusterAdmin(stack.namespace);
        const refused = await stack.up();
        assert.ok(!refused.ok, refused.text);
        assert.deepEqual(settingsIn(refused, "error"), ALL, refused.text);
        assert.doesNotMatch(refused.text, /confirmEmptyCluster/);
        assert.equal(await stack.kubectl("get", "all,configmap", "--selector=k8s-app", "-o", "name"), "");
    });

    it("are all that the next update needs", async () => {
        await bucket.giveKeysTo(stack.namespace);
        await kubectl("create", "namespace", apps);
        await define(process.env.TEST_PROMETHEUS_OPERATOR!, PROMETHEUS_TYPES);
        assert.deepEqual(settingsIn(await stack.upped(), "warning"), []);
        assert.deepEqual(changed(await stack.preview()), {});
    });

    it("get only a warning in an existing stack, whose members can still be changed", async () => {
        await Promise.all([kubectl("delete", "namespace", apps), undefine(PROMETHEUS_TYPES)]);
        const uid = () => stack.kubectl("get", "pod", `${stack.name}-0`, "-o", "jsonpath={.metadata.uid}");
        const before = await uid();
        await stack.configure({ restartTrigger: "repair" });
        const repair = await stack.upped();
        assert.deepEqual(settingsIn(repair, "warning"), ["clients.app.namespace", "monitoring", "monitoring"]);
        assert.notEqual(await uid(), before);
    });

    it("do not block the restore that a new stack's refusal prints", async () => {
        await cliOk(stack, "etcdctl -- put k kept");
        await cliOk(stack, "backup now");
        await EtcdStack.with({ replicas: 1, backup: { ...bucket.backup } }, async (lost) => {
            await Promise.all([bucket.giveKeysTo(lost.namespace), makeClusterAdmin(lost.namespace)]);
            await lost.configureAll({ clients: { app: { namespace: apps, access: [{ prefix: "/app/" }] } } });
            const { text } = await lost.up();
            const [restore] = /pulumi config set recoverSnapshot \S+ && pulumi up/.exec(text) ?? assert.fail(text);
            await assert.rejects(runPrinted(lost, restore), /not found/);
            assert.equal(await cliOk(lost, "etcdctl -- get k --print-value-only"), "kept\n");
        });
    });
});
