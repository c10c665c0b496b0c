// Each program in examples/ creates a cluster, and an application logs in to it.
import assert from "node:assert/strict";
import { execFile } from "child_process";
import * as fs from "fs";
import * as path from "path";
import { promisify } from "util";

import { must } from "../../../tools/support/run";
import { secretOf } from "../../support/e2e/application-secret";
import { kubectl } from "../../support/e2e/kubectl";
import { createTeam } from "../../support/e2e/team";
import { login, put } from "../../support/shell/client";
import { trust } from "../../support/trust";

const run = promisify(execFile);
const STACK = "test";

const UP = ["pulumi", "up", "--yes", "--skip-preview", "--non-interactive"];

/** How to deploy each example: with the CLI if its language host is available, and otherwise as an inline program. */
const HOW: Record<string, string[]> = {
    "several-clusters": UP,
    typescript: UP,
    yaml: UP,
    python: ["venv/bin/python", "run_inline.py", "up", STACK, "etcd-from-python"],
    go: ["./inline", "-test.v"],
};
/** The clusters that an example creates, each with its application. */
const MADE: Record<string, Record<string, string>> = {
    "several-clusters": { "etcd-orders": "orders", "etcd-sessions": "sessions" },
};
const ONE = { "infra-etcd-cluster": "orders" };

/** Asserts that an application's Secret gives access to its own keys and no others. */
async function assertOpens(namespace: string, cluster: string, application: string): Promise<void> {
    const secret = await secretOf({ namespace, name: cluster }, application);
    const { endpoint, username, password } = secret;
    trust(`${namespace}/${cluster}`, secret["ca.crt"]);
    const token = await login(endpoint, password, undefined, username);
    await put(endpoint, `/${application}/1`, "paid", token);
    await assert.rejects(put(endpoint, "/other", "paid", token), /permission denied/);
}

describe("examples", function () {
    this.timeout(900_000);
    const directory = process.env.TEST_EXAMPLES!;

    for (const [name, command] of Object.entries(HOW)) {
        it(`${name} creates its clusters, and their applications can log in`, async () => {
            const namespace = `examples-${name}`;
            const cwd = path.join(directory, name);
            const project = /^name: (.*)$/m.exec(fs.readFileSync(path.join(cwd, "Pulumi.yaml"), "utf8"))![1]!;
            const state = path.join(directory, "state");
            fs.mkdirSync(state, { recursive: true });
            const env = {
                ...process.env,
                KUBECONFIG: await createTeam(namespace),
                PULUMI_BACKEND_URL: `file://${state}`,
                PULUMI_CONFIG_PASSPHRASE: "test",
                STACK,
                PROJECT: project,
            };
            const pulumi = (...args: string[]) => run("pulumi", [...args, "--non-interactive"], { cwd, env });
            try {
                await pulumi("stack", "init", STACK);
                await pulumi("config", "set", "namespace", namespace);
                await pulumi("config", "set", "replicas", "1");
                await must(command, { cwd, env, timeout: 600_000 });
                for (const [cluster, application] of Object.entries(MADE[name] ?? ONE)) {
                    await assertOpens(namespace, cluster, application);
                }
                if (!(name in MADE)) {
                    const { username } = await secretOf({ namespace, name: "infra-etcd-cluster" }, "orders");
                    assert.equal((await pulumi("stack", "output", "username")).stdout.trim(), username);
                }
            } finally {
                await kubectl("delete", "namespace", namespace, "--wait=false");
            }
        });
    }
});
