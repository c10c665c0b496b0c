// `npm run status` and `shell` on a stack that plain `pulumi up` created, as in the README's quick start.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { KubeConfig } from "@kubernetes/client-node";

import { runWith } from "../../support/commands";
import { healthy } from "../../support/e2e/members-table";
import { onSharedStack } from "../../support/e2e/shared-stack";

describe("the commands on a stack that pulumi up created", () => {
    let directory: string;

    beforeEach(() => void (directory = fs.mkdtempSync(path.join(os.tmpdir(), "selected-stack-"))));
    afterEach(() => fs.rmSync(directory, { recursive: true, force: true }));

    it("use the stack's context without the passphrase, whatever the current context is", () =>
        onSharedStack(async (stack) => {
            const [cache, kubeconfig] = [path.join(directory, "cache"), path.join(directory, "kubeconfig")];
            fs.writeFileSync(kubeconfig, withAnotherCurrentContext(process.env.TEST_KUBECONFIG!));
            const env = {
                ...stack.environment,
                PULUMI_CONFIG_PASSPHRASE: undefined,
                PULUMI_ETCD_CACHE: cache,
                KUBECONFIG: kubeconfig,
            };
            const run = (...args: string[]) => runWith(env, ...args);

            await healthy(3, async () => (await run("status")).stdout);
            const line = "kubectl get statefulset -o name --namespace $(pulumi stack output namespace)";
            const { stdout, stderr } = await run("shell", "--stack", "test", line);
            assert.match(stderr, /^- using stack test$/m);
            assert.equal(stdout, `statefulset.apps/${stack.name}\n`);
            // The shared stack has no backups. The API server's answer shows that the command reached it.
            await assert.rejects(
                run("shell", "etcd-cluster backup now --stack test"),
                /backups are not enabled for this cluster.*not found/,
            );
            await assert.rejects(run("status", "--context", "another"), /127\.0\.0\.1:1\b/);
            assert.equal(fs.existsSync(cache), false, "the commands installed tools or created a stack");
        }));
});

/** The kubeconfig, with a current context that leads to no real cluster. */
function withAnotherCurrentContext(file: string): string {
    const config = new KubeConfig();
    config.loadFromFile(file);
    config.addCluster({ name: "another", server: "https://127.0.0.1:1", skipTLSVerify: false });
    config.addContext({ name: "another", cluster: "another", user: config.getUsers()[0]!.name });
    config.setCurrentContext("another");
    return config.exportConfig();
}
