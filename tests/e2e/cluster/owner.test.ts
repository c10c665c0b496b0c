// A new component must not take over the objects of a live cluster: Pulumi would delete them with the old component.
import assert from "node:assert/strict";

import * as pulumi from "@pulumi/pulumi";

import { TestStack } from "../../support/e2e/engine";
import { kubectl } from "../../support/e2e/kubectl";
import { assertOk, clusterWithoutMembers, errorsOf, withFreshStack } from "../../support/e2e/without-members";

const NAME = "infra-etcd-cluster";
const original = (namespace: string) => () => clusterWithoutMembers("etcd", { namespace });

const objectsIn = (namespace: string) =>
    kubectl("-n", namespace, "get", "sts,svc,cm,secret,sa,role,pdb", "-o", "jsonpath={.items[*].metadata.uid}");

/** The error, which the preview and an update without one must both give. */
async function refusal(stack: TestStack): Promise<string> {
    const [preview, update] = [errorsOf(await stack.preview()), errorsOf(await stack.up())];
    [preview, update].forEach((text) => assert.match(text, /refused, nothing was changed: .* exists already/));
    return preview;
}

describe("a new component with the name of a live cluster", () => {
    it("is refused after a rename and after a move, and the printed alias keeps every object", () =>
        withFreshStack(original, async (stack, namespace) => {
            const before = await objectsIn(namespace);
            const parents = [() => undefined, () => new pulumi.ComponentResource("test:index:Platform", "platform")];
            for (const parent of parents) {
                let aliases: string[] = [];
                stack.program = () => clusterWithoutMembers("store", { namespace }, { parent: parent(), aliases });
                aliases = JSON.parse(/aliases: (\[".*"\])/.exec(await refusal(stack))![1]!);
                assertOk(await stack.preview());
                assertOk(await stack.up());
                assert.equal(await objectsIn(namespace), before);
            }
        }));

    it("gets a template for the alias if the cluster has no record of its owner", () =>
        withFreshStack(original, async (stack, namespace) => {
            await kubectl("-n", namespace, "annotate", "statefulset", NAME, "etcd-cluster/owner-");
            stack.program = () => clusterWithoutMembers("store", { namespace });
            assert.match(await refusal(stack), /aliases: \[\{ name: "PREVIOUS-NAME" \}\]/);

            await kubectl("-n", namespace, "delete", "statefulset", NAME);
            assert.match(await refusal(stack), /PREVIOUS-NAME/, "the other objects are still in use");
            stack.program = () => clusterWithoutMembers("store", { namespace }, { aliases: [{ name: "etcd" }] });
            assertOk(await stack.preview({ refresh: true }));
        }));

    it("is refused in a second stack, even with upsertExistingObjects, until the first is destroyed", () =>
        withFreshStack(original, async (first, namespace) => {
            const before = await objectsIn(namespace);
            const config = { "kubernetes:upsertExistingObjects": "true" };
            const second = await TestStack.create(original(namespace), { config });
            try {
                assert.match(await refusal(second), /another stack[^]*choose another name or namespace/);
                assertOk(await second.destroy());
                assert.equal(await objectsIn(namespace), before);
                assertOk(await first.destroy());
                assertOk(await second.preview());
            } finally {
                second.remove();
            }
        }));
});
