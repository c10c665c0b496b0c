// How the official Kubernetes provider creates an object and first updates it. Run these with `TEST_PLUGINS` too.
import assert from "node:assert/strict";
import * as k8s from "@pulumi/kubernetes";
import { TestStack } from "../../support/e2e/engine";
import { kubectl, withNamespace } from "./namespace";

describe("stand-in Kubernetes provider: an object's first update", function () {
    this.timeout(900_000);
    const namespace = withNamespace();
    let stack: TestStack;
    afterEach(() => stack.remove());

    it("keeps removed fields in its preview, until a real update has taken them over", async () => {
        let budget: object = { maxUnavailable: 1 };
        stack = await TestStack.create(() => {
            new k8s.policy.v1.PodDisruptionBudget("budget", {
                metadata: { name: "budget", namespace: namespace() },
                spec: { ...budget, selector: { matchLabels: { app: "none" } } },
            });
        });
        const managers = () =>
            kubectl(
                "get",
                "pdb",
                "budget",
                "-o",
                'jsonpath={.metadata.managedFields[?(@.operation=="Apply")].manager}',
            );
        assert.ok((await stack.up()).ok);
        assert.equal(await managers(), "");

        budget = { maxUnavailable: 2 };
        assert.ok((await stack.preview()).ok, "the preview must not conflict with the creator");
        budget = { minAvailable: 1 };
        assert.match((await stack.preview()).text, /minAvailable and maxUnavailable cannot be both set/);
        assert.ok((await stack.up()).ok);
        assert.match(await managers(), /^pulumi-kubernetes-\w+$/);

        budget = { maxUnavailable: 1 };
        assert.ok((await stack.preview()).ok);
    });

    it("is preceded by a preview that shows a UID which the object does not get", async () => {
        const uids: string[] = [];
        stack = await TestStack.create(() => {
            const map = new k8s.core.v1.ConfigMap("map", { metadata: { name: "map", namespace: namespace() } });
            return { seen: map.metadata.uid.apply((uid) => uids.push(uid)) };
        });
        assert.ok((await stack.preview()).ok && (await stack.up()).ok);
        assert.equal(new Set(uids.filter(Boolean)).size, 2);
    });
});
