// Scaling under writes, through Pulumi config and through kubectl. Members join one at a time, no other member
// restarts, no write is lost, and Pulumi and Kubernetes agree afterwards.
import assert from "node:assert/strict";

import { servedTo } from "../../support/certificates";
import { EtcdView, type Member, type Pod } from "../../support/e2e/etcd";
import { changed, EtcdStack, type Outcome } from "../../support/e2e/stack";
import { joinedOneAtATime, listsDuring } from "../../support/shell/member-lists";
import { waitFor } from "../../support/shell/wait";
import { onSharedStack } from "../../support/e2e/shared-stack";

describe("scaling", () => {
    it("goes up and down by config and by kubectl under writes", async () => {
        await onSharedStack(async (stack, view) => {
            const members = await view.settled(3);
            const pods = await view.pods();
            const identity = await view.clusterId();
            const ca = String((await stack.outputs()).caCert);
            const certificate = await servedTo(ca, view.endpoints[0]!);
            const writer = view.writer();

            await stack.configure({ replicas: 5 });
            let grown!: Outcome;
            const lists = await listsDuring(
                () => view.members(),
                async () => {
                    grown = await stack.upped();
                    // No polling: `pulumi up` has already waited for the members.
                    await view.complete(5);
                },
            );
            joinedOneAtATime(lists);
            await unchanged(view, pods, members);
            await view.sameData();
            await agreed(stack);
            // One certificate covers all members, including future ones, so scaling creates none.
            const made = grown.steps.filter(({ type, op }) => type.startsWith("tls:") && op !== "same");
            assert.deepEqual(made, []);
            const last = view.endpoints[0]!.replace(`${stack.name}-0`, `${stack.name}-4`);
            assert.equal(await servedTo(ca, last), certificate);

            await stack.kubectl("scale", "statefulset", stack.name, "--replicas=3");
            assert.deepEqual(await view.settled(3), members);
            // kubectl owns the replica count at this point, and Pulumi must reclaim it without a conflict. The removed
            // members' volumes are reused by new members.
            const back = await stack.upped("--refresh");
            assert.equal(changed(back).update, 1, back.text);
            // The update ran a rollout, so the members are ready when `up` ends.
            await view.complete(5);
            await unchanged(view, pods, members);

            await stack.configure({ replicas: 3 });
            await stack.upped();
            assert.deepEqual(await view.complete(3), members);
            await agreed(stack);

            // Likewise, surplus members are gone when `up` ends, even if kubectl added them.
            await stack.kubectl("scale", "statefulset", stack.name, "--replicas=4");
            await view.settled(4);
            await stack.upped("--refresh");
            assert.deepEqual(await view.complete(3), members);
            await agreed(stack);

            await writer.stop();
            assert.ok(writer.acknowledged.size > 100, `only ${writer.acknowledged.size} writes`);
            assert.deepEqual(await writer.lost(view.endpoint), []);
            assert.equal(await view.clusterId(), identity);
            await unchanged(view, pods, members);
            await view.sameData();
        });
    });

    it("down is refused while the pods cannot be read, and the refusal's setting gets past the check", async () => {
        const stack = await EtcdStack.create({}, "etcd-deployer");
        try {
            await stack.upped();
            const { rules } = JSON.parse(await stack.kubectl("get", "role", "etcd-deployer", "-o", "json"));
            const listing = rules.find(({ resources }: { resources: string[] }) => resources.includes("endpoints"));
            listing.verbs = ["get", "watch"];
            await stack.kubectl("patch", "role", "etcd-deployer", "--type=merge", "-p", JSON.stringify({ rules }));
            await stack.configure({ replicas: 1 });

            const { ok, text } = await stack.up();
            assert.equal(ok, false, text);
            assert.match(text, /the scale-down cannot be checked: pods is forbidden.* set preflightChecks to false/);
            await (await EtcdView.of(stack)).complete(3);

            await stack.configure({ preflightChecks: "false" });
            const preview = await stack.preview();
            assert.ok(preview.ok, preview.text);
        } finally {
            await stack.remove();
        }
    });
});

/** Asserts that the original pods and members are still there and were not restarted. */
async function unchanged(view: EtcdView, pods: Pod[], members: Member[]): Promise<void> {
    // On a busy machine a slow probe can make a pod briefly unready. A restart changes it for good, so waiting is safe.
    await waitFor("the original pods", async () => {
        assert.deepEqual((await view.pods()).slice(0, pods.length), pods);
        return true;
    });
    assert.deepEqual((await view.members()).slice(0, members.length), members);
}

/** Neither the next `up` nor a refresh finds anything to do. */
async function agreed(stack: EtcdStack): Promise<void> {
    for (const outcome of [await stack.up(), await stack.refresh()]) {
        assert.ok(outcome.ok, outcome.text);
        assert.deepEqual(changed(outcome), {}, outcome.text);
    }
}
