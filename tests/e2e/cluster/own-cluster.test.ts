// The npm commands on a user's own Kubernetes cluster, played by the test cluster. They use the named cluster and keep
// its volumes.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { KubeConfig } from "@kubernetes/client-node";

import { kubectl } from "../../support/e2e/kubectl";
import { cache, createCache, runWith } from "../../support/commands";
import { healthy } from "../../support/e2e/members-table";

const on =
    (changes: NodeJS.ProcessEnv) =>
    (command: string, ...args: string[]) =>
        runWith(changes, command, "--context", "local", ...args);

describe("the commands on a user's own Kubernetes cluster", () => {
    before(createCache);

    it("use the cluster that --context names, and keep its volumes", async () => {
        const KUBECONFIG = process.env.TEST_KUBECONFIG!;
        const own = on({ KUBECONFIG });
        const { stdout, stderr } = await own("up");
        assert.match(stderr, /using your cluster: context local, server https:\/\/172\.30\.0\.1:6443/);
        assert.equal(stdout.match(/ healthy$/gm)?.length, 3);
        await healthy(3, async () => (await own("status")).stdout);

        // --context overrides the current context, also for a kubectl that is run in the shell.
        const named = on({ KUBECONFIG: selectingAnother(KUBECONFIG) });
        const typed = await named("shell", "kubectl get statefulset -A -o name");
        assert.match(typed.stdout, /^statefulset.apps\/infra-etcd-cluster$/m);

        const without = on({ KUBECONFIG, PATH: pathWithout("kubectl") });
        const { stdout: changes, stderr: said } = await without("up");
        assert.match(changes, /Resources:\n +\d+ unchanged\n\n/);
        assert.match(said, /the cluster is up; no member table, because kubectl is not on PATH; install it/);
        await assert.rejects(without("status"), /error: kubectl is not on PATH; install it/);
        await own("down");
        assert.match(await kubectl("get", "pvc"), /datadir-infra-etcd-cluster-0/);
        assert.equal(await kubectl("get", "statefulset", "-o", "name"), "");
        await kubectl("delete", "pvc", "--all");
    });
});

/** A copy of the kubeconfig whose current context names a cluster that does not exist. */
function selectingAnother(kubeconfig: string): string {
    const config = new KubeConfig();
    config.loadFromFile(kubeconfig);
    config.addCluster({ name: "another", server: "https://127.0.0.1:1", skipTLSVerify: true });
    config.addContext({ name: "another", cluster: "another", user: config.getUsers()[0]!.name });
    config.setCurrentContext("another");
    const file = path.join(cache, "another.yaml");
    fs.writeFileSync(file, config.exportConfig());
    return file;
}

/** A PATH with every available program except one. */
function pathWithout(program: string): string {
    const directory = fs.mkdtempSync(path.join(cache, "path-"));
    const directories = process.env.PATH!.split(":").filter((each) => fs.existsSync(each));
    for (const each of directories) {
        for (const name of fs.readdirSync(each).filter((other) => other !== program)) {
            const link = path.join(directory, name);
            if (!fs.existsSync(link)) {
                fs.symlinkSync(path.join(each, name), link);
            }
        }
    }
    return directory;
}
