// Pulumi's behaviour apart from creating resources: a repeated update changes nothing, an impossible one fails with a
// clear error, and nothing is deleted unless the user asks for it.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { changed, EtcdStack } from "../../support/e2e/stack";
import { makeClusterAdmin } from "../../support/e2e/team";
import { ApiServer } from "../../support/shell/api";
import { onSharedStack } from "../../support/e2e/shared-stack";

describe("engine behaviour", () => {
    it("changes nothing on a second update, and refuses settings that cannot be changed in place", async () => {
        await onSharedStack(async (stack) => {
            for (const outcome of [await stack.up(), await stack.refresh(), await stack.preview()]) {
                assert.ok(outcome.ok, outcome.text);
                assert.deepEqual(changed(outcome), {}, outcome.text);
                assert.ok(outcome.changes.same! > 0, outcome.text);
            }
            const uid = () => stack.kubectl("get", "statefulset", stack.name, "-o", "jsonpath={.metadata.uid}");
            const before = await uid();
            const frozen = {
                name: "other",
                namespace: "other",
                storageSize: "512Mi",
                storageClass: "other",
                storageSelector: { a: "b" },
                initialClusterToken: "other",
                version: "3.4.42",
                allowVulnerableVersion: "true",
                tls: "off",
            };
            await stack.configure(frozen);
            await stack.configureSecret("rootPassword", "another password");
            const reasons = [
                /name cannot be changed from "infra-etcd-cluster" to "other"/,
                new RegExp(`namespace cannot be changed from "${stack.namespace}" to "other"`),
                /storageSize changes from "1Gi" to "512Mi", which needs new volumes/,
                /storageClass changes from the default to "other"/,
                /storageSelector changes from .* to \{"a":"b"\}/,
                /initialClusterToken cannot be changed from the default to "other"/,
                /version cannot be changed from 3.7.5 to 3.4.42: all members have used the newer minor/,
                /rootPassword cannot be changed: /,
                /tls cannot be changed from generated to off in one step/,
                /nothing was changed/,
            ];
            for (const outcome of [await stack.preview(), await stack.up()]) {
                assert.ok(!outcome.ok, outcome.text);
                reasons.forEach((reason) => assert.match(outcome.text, reason));
                assert.doesNotMatch(outcome.text, /another password/);
            }
            for (const key of [...Object.keys(frozen), "rootPassword"]) {
                await stack.unset(key);
            }
            await stack.configure({ namespace: stack.namespace });

            assert.equal(await uid(), before);
            assert.deepEqual(changed(await stack.up()), {});
        });
    });

    it("stays on its Kubernetes cluster whatever the current context is, and creates nothing on another", async () => {
        const directory = fs.mkdtempSync(path.join(os.tmpdir(), "other-cluster-"));
        const other = new ApiServer(directory, 16443);
        try {
            await other.start();
            await onSharedStack(async (stack) => {
                // The first file sets the current context.
                const KUBECONFIG = [other.kubeconfig, stack.kubeconfig].join(path.delimiter);
                const switched = stack.withEnvironment({ KUBECONFIG });
                for (const outcome of [await switched.up(), await switched.up("--refresh")]) {
                    assert.ok(outcome.ok, outcome.text);
                    assert.deepEqual(changed(outcome), {}, outcome.text);
                }
                await stack.configure({ "kubernetes:context": "test" });
                const running = switched.withEnvironment({ PULUMI_RUN_PROGRAM: "true" });
                const refused = [
                    await switched.preview(),
                    await switched.up(),
                    await switched.up("--refresh"),
                    await running.only("refresh"),
                    await running.only("destroy"),
                ];
                const reason =
                    /this stack is on the Kubernetes cluster (ca:\w+), but context test leads to (ca:\w+) \(/;
                for (const outcome of refused) {
                    assert.ok(!outcome.ok, outcome.text);
                    assert.match(outcome.text, reason);
                }
                assert.equal(
                    await other.kubectl(["get", "statefulsets,configmaps", "-n", "default", "-o", "name"]),
                    "",
                );
                // The user can declare that it is the same Kubernetes cluster with a new CA.
                await stack.configure({ "stack:kubernetesCluster": reason.exec(refused[0]!.text)![2]! });
                const believed = await switched.preview();
                assert.ok(believed.ok, believed.text);
                await stack.unset("stack:kubernetesCluster");

                await stack.unset("kubernetes:context");
                assert.match((await switched.preview()).text, reason);
                const warned = await stack.preview();
                assert.ok(warned.ok, warned.text);
                assert.match(
                    warned.text,
                    /does not name its Kubernetes context[^]*\n *pulumi config set kubernetes:context local\n/,
                );
                await stack.configure({ "kubernetes:context": "local" });
                assert.deepEqual(changed(await stack.up()), {});
            });
        } finally {
            other.stop();
            fs.rmSync(directory, { recursive: true });
        }
    });

    it("lists all invalid settings in one error, and creates nothing then or when Kubernetes is unreachable", async () => {
        await EtcdStack.with({ replicas: 0, storageSize: "big", version: "3.3.27" }, async (stack) => {
            await stack.configure({ clientServiceType: "Internal" });
            for (const outcome of [await stack.preview(), await stack.up()]) {
                assert.ok(!outcome.ok);
                assert.match(outcome.text, /has 4 problems/);
                assert.match(outcome.text, /replicas is 0; allowed: an integer from 1 to 9/);
                assert.match(outcome.text, /storageSize is "big"; allowed: a positive Kubernetes quantity/);
                assert.match(outcome.text, /version is "3.3.27"; allowed: 3.5.37 or later/);
                assert.match(
                    outcome.text,
                    /clientServiceType is "Internal"; allowed: ClusterIP, NodePort or LoadBalancer/,
                );
            }
            await stack.configure({ replicas: "three" });
            const outcome = await stack.preview();
            assert.ok(!outcome.ok);
            assert.match(outcome.text, /replicas.*integer/);

            await stack.configure({
                replicas: 1,
                storageSize: "1Gi",
                version: "3.7.5",
                clientServiceType: "ClusterIP",
            });
            await stack.unset("kubernetes:context");
            for (const unnamed of [await stack.preview(), await stack.up()]) {
                assert.ok(!unnamed.ok);
                assert.match(unnamed.text, /nothing was created: [^]*\n *pulumi config set kubernetes:context local\n/);
            }
            assert.equal(await stack.kubectl("get", "all,secret,role,pdb", "-o", "name"), "");
            await stack.configure({ "kubernetes:context": "local" });
            // An account cannot tell that a namespace in which it has no role is missing.
            await makeClusterAdmin(stack.namespace);
            await stack.configure({ namespace: "nowhere" });
            const warned = await stack.preview();
            assert.ok(warned.ok, warned.text);
            assert.match(warned.text, /Namespace nowhere does not exist\./);
            const homeless = await stack.up();
            assert.ok(!homeless.ok);
            assert.match(homeless.text, /nothing was created: [^]*\n *kubectl .*create namespace nowhere\n/);
            assert.doesNotMatch(homeless.text, /failed, trying again|Retry #/);
            await stack.configure({ namespace: stack.namespace });
            const nowhere = await stack.withEnvironment({ KUBECONFIG: "/nowhere", HOME: "/nowhere" }).up();
            assert.ok(!nowhere.ok);
            assert.match(nowhere.text, /nothing was changed: .* the kubeconfig selects no cluster/);
            assert.equal(await stack.kubectl("get", "all,secret,role,pdb", "-o", "name"), "");
        });
    });
});
