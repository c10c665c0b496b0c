// Two Kubernetes clusters whose kubeconfigs have the same context name. An update stays on its own, and a state that a destroy or
// a refresh has lost on the other one comes back.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import * as k8s from "@pulumi/kubernetes";

import { exits } from "../../support/e2e/cli";
import { hashOfData, seed } from "../../support/e2e/data";
import { TestStack } from "../../support/e2e/engine";
import { EtcdView } from "../../support/e2e/etcd";
import { kubectl } from "../../support/e2e/kubectl";
import { changed, EtcdStack } from "../../support/e2e/stack";
import { assertOk, clusterWithoutMembers, errorsOf, withFreshStack } from "../../support/e2e/without-members";
import { ApiServer } from "../../support/shell/api";

const wayBackIn = (text: string): string => /^ *\( set -e$[^]*?^ *\)$/m.exec(text)![0];

describe("with a second Kubernetes cluster", () => {
    const directory = fs.mkdtempSync(path.join(os.tmpdir(), "other-cluster-"));
    const other = new ApiServer(directory, 16443);
    const KUBECONFIG = path.join(directory, "same-context");

    before(async () => {
        await other.start();
        fs.copyFileSync(other.kubeconfig, KUBECONFIG);
        await kubectl("--kubeconfig", KUBECONFIG, "config", "rename-context", "test", "local");
    });
    after(() => {
        other.stop();
        fs.rmSync(directory, { recursive: true });
    });

    it("the update after a destroy or a refresh there prints a way back that keeps the data, the CA and the logins", () =>
        EtcdStack.with({ replicas: 1, clients: { app: { access: [{ prefix: "/app/" }] } } }, async (stack) => {
            await stack.upped();
            const view = await EtcdView.of(stack);
            const hash = await seed(view, 2);
            const objects = () => stack.kubectl("get", "secret,statefulset,pod", "-o", "jsonpath={..uid}{..data}");
            const before = [await stack.outputs(), await objects()];
            const wrong = stack.withEnvironment({ KUBECONFIG });

            async function comesBack(cause: RegExp): Promise<void> {
                const [preview, update] = [await stack.preview(), await stack.up()];
                for (const { ok, text } of [preview, update]) {
                    assert.ok(!ok, text);
                    assert.match(text, cause);
                    assert.doesNotMatch(text, /clusterIdentifier/);
                }
                await exits(0, stack, wayBackIn(update.text));
                assert.deepEqual([await stack.outputs(), await objects()], before);
            }

            assert.ok((await wrong.destroy()).ok);
            await comesBack(/pulumi destroy has run against another Kubernetes cluster/);

            assert.ok((await wrong.refresh()).ok);
            await comesBack(/pulumi refresh runs against another Kubernetes cluster/);

            // With an object of the same name there, the refresh records that one instead of dropping it.
            await other.kubectl(["create", "namespace", stack.namespace]);
            await other.kubectl(["-n", stack.namespace, "create", "configmap", `${stack.name}-formation`]);
            assert.ok((await wrong.refresh()).ok);
            await comesBack(/pulumi refresh runs against another Kubernetes cluster/);

            assert.deepEqual(changed(await stack.preview()), {});
            assert.equal(await hashOfData(view), hash);

            const namesake = await stack.sibling(stack.name, { replicas: 1 });
            try {
                const commands = wayBackIn((await namesake.up()).text);
                assert.match(await exits(1, namesake, `${commands} || exit 1`), /no update in this backend has/);
            } finally {
                await namesake.remove();
            }
        }));

    it("a bare EtcdCluster stays on its cluster, also with a kubeconfig that is an object", async () => {
        const read = async (...flags: string[]): Promise<object> =>
            JSON.parse(await kubectl(...flags, "config", "view", "--flatten", "--minify", "-o", "json"));
        let kubeconfig = await read();
        const program = (namespace: string) => () => {
            const provider = new k8s.Provider("main", { kubeconfig: kubeconfig as unknown as string });
            clusterWithoutMembers("etcd", { namespace }, { provider });
        };
        await withFreshStack(program, async (stack, namespace) => {
            await other.kubectl(["create", "namespace", namespace]);
            kubeconfig = await read("--kubeconfig", KUBECONFIG);
            for (const outcome of [await stack.preview(), await stack.up()]) {
                assert.match(errorsOf(outcome), /this stack is on the Kubernetes cluster ca:\w+, but context local/);
            }
            assert.equal(await other.kubectl(["-n", namespace, "get", "configmap,secret", "-o", "name"]), "");
        });
    });
});

describe("a stack", () => {
    const program = (replicas: number) => (namespace: string) => () =>
        clusterWithoutMembers("etcd", { namespace, replicas });

    it("never updates the objects that another stack has created in place of its own", () =>
        withFreshStack(program(1), async (stack, namespace) => {
            await kubectl("-n", namespace, "delete", "all,cm,secret,sa,role,rolebinding,pdb,netpol", "-l", "k8s-app");
            const second = await TestStack.create(program(1)(namespace));
            try {
                assertOk(await second.up());
                const versions = () =>
                    kubectl("-n", namespace, "get", "cm,secret", "-o", "jsonpath={..resourceVersion}");
                const before = await versions();
                stack.program = program(3)(namespace);
                for (const outcome of [await stack.preview(), await stack.up(), await stack.up({ refresh: true })]) {
                    assert.match(errorsOf(outcome), /another stack has created the etcd cluster/);
                }
                assert.equal(await versions(), before);
            } finally {
                second.remove();
            }
        }));

    it("keeps its pin when a destroy stops at a protected resource", () =>
        EtcdStack.with({ replicas: 1 }, async (stack) => {
            await stack.upped();
            await exits(
                0,
                stack,
                "pulumi state protect --yes urn:pulumi:test::etcd::etcd:index:EtcdCluster\\$pulumi:index:Stash::etcd-complete",
            );
            assert.match((await stack.destroy()).text, /protected/);
            const edited = fs.readFileSync(stack.kubeconfig, "utf8").replace(/https:[^"]+/, "$&/other");
            fs.writeFileSync(stack.kubeconfig, edited);
            assert.match((await stack.preview()).text, /this stack is on the Kubernetes cluster/);
        }));
});
