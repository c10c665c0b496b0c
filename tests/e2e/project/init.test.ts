// From an empty directory to a restored cluster, with only the installed package and permissions in one namespace.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { packageVersion } from "../../../cli/support/version";
import { resolve } from "../../../components/etcd-cluster/settings/options/resolve";
import { CLI_BIN } from "../../../tools/cli/etcd-cluster";
import { CHECKOUT } from "../../../tools/support/paths";
import { createBackupClaim, ON_VOLUME } from "../../support/e2e/backups";
import { exits, shell } from "../../support/e2e/cli";
import { emptyDirectory, installedProject } from "../../support/e2e/own-project";
import { EtcdStack, type Outcome } from "../../support/e2e/stack";
import { runbook } from "../../support/runbook";

const OFFLINE = { npm_config_offline: "true", npm_config_audit: "false" };

/** The Job gets one attempt, so it fails if it starts before its user exists. Any change replaces it. */
const APPLICATION = `
import * as k8s from "@pulumi/kubernetes";

const { secretName, namespace, username } = etcd.outputs.clients.orders;
const container = {
    name: "orders",
    image: "${String(resolve({}).images.etcd)}",
    command: ["etcdctl", "--cacert=/etcd/ca.crt", "--dial-timeout=30s", "--command-timeout=30s", "put", "/orders/user", username],
    env: [
        { name: "ETCDCTL_ENDPOINTS", value: etcd.outputs.endpoint },
        { name: "SERVICE", value: etcd.outputs.clientService },
        { name: "ETCDCTL_USER", value: username },
        { name: "ETCDCTL_PASSWORD", valueFrom: { secretKeyRef: { name: secretName, key: "password" } } },
    ],
    volumeMounts: [{ name: "etcd", mountPath: "/etcd" }],
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
};
const spec = {
    restartPolicy: "Never",
    securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: "RuntimeDefault" } },
    containers: [container],
    volumes: [{ name: "etcd", secret: { secretName } }],
};
new k8s.batch.v1.Job("application", { metadata: { name: "orders", namespace }, spec: { backoffLimit: 0, template: { spec } } });
`;

function assertSparesApplication({ ok, text, steps }: Outcome): void {
    assert.ok(ok, text);
    assert.ok(steps.some(({ name, op }) => name === "etcd-rollout" && op === "replace"));
    assert.deepEqual(
        steps.filter(({ name }) => name === "application").map(({ op }) => op),
        ["same"],
    );
}

const SOURCES: Record<string, () => string> = {
    "a tarball that an installed package has written": () =>
        `${installedProject()}/node_modules/.bin/etcd-cluster init .`,
    "a tag at a git URL": () =>
        `${CLI_BIN}/etcd-cluster init . --git file://${process.env.TEST_INITIALIZED}/repository#v${packageVersion()}`,
};

for (const [source, init] of Object.entries(SOURCES)) {
    describe(`a new project that depends on ${source}`, function () {
        this.bail(true);
        let stack: EtcdStack;
        const run = (line: string, code = 0) => exits(code, stack, line);
        const command = (words: string, code = 0) => run(`etcd-cluster --stack test ${words}`, code);
        const get = async (key: string) => (await command(`etcdctl -- get ${key} --print-value-only`)).trim();
        const login = async () => JSON.parse((await shell(stack, "pulumi stack output clients --json")).stdout).orders;

        before(async () => {
            stack = (await EtcdStack.inProject(emptyDirectory())).withEnvironment(OFFLINE);
        });
        after(() => stack.remove());

        it("gets a cluster from the commands that init prints", async () => {
            const printed = await run(`${init()} --context local -n ${stack.namespace} --stack test`);
            const commands = printed.split("\n").filter((line) => line.startsWith("  "));
            assert.match(await run(commands.join(" &&\n")), /^pods: 3 of 3 Ready$/m);
        });

        it("starts an application after its user exists", async () => {
            fs.appendFileSync(path.join(stack.project!, "index.ts"), APPLICATION);
            await run("npx --no-install tsc");
            await createBackupClaim(stack);
            await stack.configureAll({ clients: { orders: { access: [{ prefix: "/orders/" }] } }, backup: ON_VOLUME });
            await run("pulumi up");
            assert.deepEqual(await login(), {
                secretName: `${stack.name}-client-orders`,
                namespace: stack.namespace,
                username: await get("/orders/user"),
            });
        });

        it("leaves the application alone when it scales to five, restarts and adds a client", async () => {
            await run("pulumi config set replicas 5 && pulumi config set restartTrigger once");
            await run("pulumi config set --path clients.users.admin true");
            assertSparesApplication(await stack.preview());
            assertSparesApplication(await stack.up());
            const setup = /```sh\n(.*?)```/s.exec(
                fs.readFileSync(path.join(CHECKOUT, "docs/operations.md"), "utf8"),
            )![1];
            const status = `PATH=\${PATH#*:}\n${setup}etcd-cluster -n ${stack.namespace} status`;
            assert.match(await run(status), /^pods: 5 of 5 Ready$/m);
        });

        it("rotates the login, and gives the application the new one", async () => {
            const old = (await login()).username;
            const paused = await run("etcd-cluster rotate login orders", 4);
            assert.notEqual((await login()).username, old);
            assert.equal(await get("/orders/user"), (await login()).username);
            await run(/Then run: (.*)/.exec(paused)![1]!);
            assert.ok(!(await command("etcdctl -- user list")).includes(old));
        });

        it("restores a backup", async () => {
            await command("etcdctl -- put greeting before");
            await command("backup now");
            await command("etcdctl -- put greeting after");
            await command("restore backup:latest");
            assert.equal(await get("greeting"), "before");
        });
    });
}

describe("a stack of the checkout", () => {
    it("moves into a project of its own, where its preview shows no change", () =>
        EtcdStack.with({ replicas: 1 }, async (stack) => {
            await stack.configureSecret("rootPassword", "kept-in-the-file");
            await stack.upped();
            const [move] = runbook("Move a stack from a checkout", "docs/project.md");
            const commands = move!
                .replaceAll("../platform-etcd", emptyDirectory())
                .replace("Pulumi.STACK.yaml", stack.environment.PULUMI_OPTION_CONFIG_FILE!)
                .replaceAll("STACK", "test");
            const text = await exits(
                0,
                stack.withEnvironment(OFFLINE),
                `set -e; unset PULUMI_OPTION_CONFIG_FILE\n${commands}`,
            );
            assert.match(text, /Resources:\s+\d+ unchanged/);
        }));
});
