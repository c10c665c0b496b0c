// A first `pulumi up` with a mistake in an immutable setting. The test runs the commands that the refusal prints.
import assert from "node:assert/strict";
import { execFile } from "child_process";
import * as path from "path";
import { promisify } from "util";

import { EtcdView } from "../../support/e2e/etcd";
import { EtcdStack } from "../../support/e2e/stack";
import { waitFor } from "../../support/shell/wait";

const CHECKOUT = path.join(__dirname, "../../..");

describe("a first pulumi up with a wrong immutable setting", () => {
    it("is undone by the commands that the refusal prints, which delete nothing once a cluster has bootstrapped", async () => {
        await EtcdStack.with({ replicas: 2, tls: "generated" }, async (stack) => {
            const { name } = stack;
            const clusterState = () => stack.kubectl("get", "configmap", `${name}-formation`, "-o", "jsonpath={.data}");

            await stack.configure({ storageClass: "misspelt" });
            await stack.upStoppedAt(() =>
                waitFor("the PVCs", async () => (await claims(stack)).includes("-1"), { limit: 120 }),
            );
            await stack.unset("storageClass");
            await stack.configure({ clusterDomain: "misspelt.local" });
            await refusedWith(stack, /storageClass changes from "misspelt"/);

            await stack.upStoppedAt(() =>
                waitFor("etcd to be started", async () => /"member-1":"started /.test(await clusterState()), {
                    limit: 180,
                }),
            );
            const old = await claims(stack);
            await stack.configure({ clusterDomain: "cluster.local" });
            await refusedWith(stack, /clusterDomain cannot be changed/);
            assert.equal(await claims(stack), "");
            assert.match(old, /datadir-infra-etcd-cluster-1/);

            await stack.upped();
            const view = await EtcdView.of(stack);
            const members = await view.settled(2);
            // The user runs the same commands again from the shell history.
            // The error also quotes the commands, so match the printed state.
            await assert.rejects(typed(stack, printed), /Stopped: this cluster has or had data: \{/);
            assert.deepEqual(await view.settled(2), members);
        });
    });
});

let printed = "";

const claims = (stack: EtcdStack) => stack.kubectl("get", "pvc", "-o", "name");

/** Asserts that `preview` is refused for that reason, then runs the commands that it prints. */
async function refusedWith(stack: EtcdStack, reason: RegExp): Promise<void> {
    const { ok, text } = await stack.preview();
    assert.ok(!ok);
    assert.match(text, reason);
    printed = /^ *\( set -eu\n[^]*?^ *\)$/m.exec(text)?.[0] ?? "";
    assert.match(printed, /pulumi destroy/);
    await typed(stack, printed);
}

/** Runs commands in a shell in the checkout. An environment variable confirms `pulumi destroy`. */
async function typed({ environment }: EtcdStack, commands: string): Promise<void> {
    const env = { ...environment, PULUMI_SKIP_CONFIRMATIONS: "true" };
    await promisify(execFile)("/bin/sh", ["-c", commands], { cwd: CHECKOUT, env, maxBuffer: 1 << 24 }).catch(
        (error: Error & { stdout: string; stderr: string }) => {
            throw new Error(`${error.message}\n${error.stdout}${error.stderr}`);
        },
    );
}
