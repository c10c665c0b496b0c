// Raising `storageSize`: Pulumi leaves the StatefulSet and its pods in place, and Kubernetes decides whether a PVC may
// grow.
import assert from "node:assert/strict";

import { PROVISIONER } from "../../../tools/dev-cluster/kubernetes/addons";
import { hashOfData, seed } from "../../support/e2e/data";
import { EtcdView } from "../../support/e2e/etcd";
import { kubectl, kubectlWith } from "../../support/e2e/kubectl";
import { changed, EtcdStack } from "../../support/e2e/stack";
import { firstUp } from "../../support/e2e/first-up";
import { makeClusterAdmin } from "../../support/e2e/team";
import { typed } from "../../support/runbook";

describe("volumes", () => {
    it("grow under running pods if their StorageClass allows it, and are left alone if it does not", async () => {
        const storageClass = `grows-${process.pid}`;
        const object = {
            apiVersion: "storage.k8s.io/v1",
            kind: "StorageClass",
            metadata: { name: storageClass },
            provisioner: PROVISIONER,
            volumeBindingMode: "WaitForFirstConsumer",
        };
        await kubectlWith(JSON.stringify(object), "apply", "-f", "-");
        try {
            // With an explicit quota and snapshot-count, the new size restarts no member.
            const etcdFlags = { "snapshot-count": "100" };
            const settings = { replicas: 1, storageClass, quotaBackendBytes: "200Mi", etcdFlags };
            await EtcdStack.with(settings, async (stack) => {
                const { view } = await firstUp(stack, 1);
                const sizes = () =>
                    stack.kubectl("get", "pvc", "-o", "jsonpath={..requests.storage} {..capacity.storage}");
                const uids = () => stack.kubectl("get", "statefulset,pod", "-o", "jsonpath={.items[*].metadata.uid}");
                const before = (await uids()).split(" ").slice(0, 2);

                await stack.configure({ storageSize: "2Gi" });
                const preview = await stack.preview();
                assert.ok(preview.ok, preview.text);
                assert.ok(
                    !preview.steps.some(({ op, type }) => /replace|delete/.test(op) && !/:Job$/.test(type)),
                    preview.text,
                );
                const refused = await stack.up();
                assert.ok(!refused.ok);
                assert.match(refused.told.join("\n"), /cannot be expanded to 2Gi: .*only dynamically provisioned pvc/);
                assert.equal(await sizes(), "1Gi 1Gi");

                await kubectl("patch", "storageclass", storageClass, "-p", '{"allowVolumeExpansion":true}');
                const outcome = await stack.upped();
                assert.equal(await sizes(), "2Gi 2Gi");
                assert.deepEqual((await uids()).split(" ").slice(0, 2), before, outcome.text);
                assert.deepEqual(changed(await stack.upped()), {});
                await view.settled(1);

                await stack.configure({ storageSize: "1Gi" });
                assert.match((await stack.preview()).text, /storageSize changes .*, which needs new volumes/);
            });
        } finally {
            await kubectl("delete", "storageclass", storageClass, "--wait=false");
        }
    });

    it("are replaced by larger ones if their provisioner never expands them", () =>
        EtcdStack.with({ replicas: 3 }, async (stack) => {
            await stack.upped();
            const view = await EtcdView.of(stack);
            const hash = await seed(view, 5);
            // The local driver ignores a PVC without this annotation.
            await stack.kubectl("annotate", "pvc", "--all", "volume.kubernetes.io/storage-provisioner-");
            await stack.configure({ storageSize: "2Gi" });
            const stalled = await stack.up();
            assert.match(stalled.text, /no driver has begun to expand/);

            await makeClusterAdmin(stack.namespace);
            await typed(
                stack,
                /pulumi config set --plaintext confirmStorageMigration \S+ && pulumi up/.exec(stalled.text)![0],
            );
            const sizes = await stack.kubectl("get", "pvc", "-l", "app=etcd", "-o", "jsonpath={..capacity.storage}");
            assert.match(sizes, /^2Gi( 2Gi)+$/);
            await view.settled(3);
            assert.equal(await hashOfData(view), hash);
        }));
});
