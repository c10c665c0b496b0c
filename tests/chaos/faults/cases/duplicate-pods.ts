/** Two pods for the same member, on one disk or on both sides of a partition. At most one of them may vote. */
import assert from "node:assert/strict";

import { etcdOf, nodeCutOff, seconds } from "../../../support/e2e/processes";
import { kubectlWith } from "../../../support/e2e/kubectl";
import { waitFor } from "../../../support/shell/wait";
import type { Case } from "../case";
import { nameOf, podOf, replaced } from "../pods";
import type { World } from "../world";

interface PodObject {
    metadata: { annotations: Record<string, string> };
    spec: { containers: { env: { name: string }[] }[] };
}

/** Creates a second pod for a running member, with the same PVC, node and POD_NAME. */
async function makeTwin({ stack }: World, name: string): Promise<string> {
    const { metadata, spec } = JSON.parse(await stack.kubectl("get", "pod", name, "-o", "json")) as PodObject;
    const [etcd] = spec.containers;
    etcd!.env = etcd!.env.map((each) => (each.name === "POD_NAME" ? { name: each.name, value: name } : each));
    const twin = `${name}-twin`;
    // The pod has no labels, so that neither the Services nor the StatefulSet select it.
    const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: twin, annotations: metadata.annotations }, spec };
    await kubectlWith(JSON.stringify(pod), "--namespace", stack.namespace, "create", "-f", "-");
    return twin;
}

export const DUPLICATE_PODS: Case[] = [
    {
        id: "47",
        title: "a second pod runs as the same member, on the same disk",
        injected: "a copy of a member's pod with the same PVC, node and POD_NAME, for 20 s",
        run: async (world) => {
            const ordinal = ((await world.view.leader()) + 1) % world.replicas;
            const before = await world.view.pods();
            const twin = await makeTwin(world, nameOf(world, ordinal));
            const look = (where: string) =>
                world.stack.kubectl("get", "pod", twin, "-o", `jsonpath={.status.${where}}`);
            await waitFor(
                "an etcd in the second pod",
                async () => etcdOf((await look("containerStatuses[0].containerID")).replace(/^.*\/\//, "")) > 0,
                { limit: 120, interval: 50 },
            );
            await seconds(20);
            // The file lock lets only one etcd open the data directory.
            assert.equal(await answers(world.view.urlOf({ address: await look("podIP") })), false, "both serve");
            assert.equal(await look("containerStatuses[0].ready"), "false");
            assert.deepEqual(await world.view.pods(), before, "the member's own pod was disturbed");
            await world.stack.kubectl("delete", "pod", twin, "--grace-period=0", "--force");
            await world.kept();
        },
    },
    {
        id: "47b",
        title: "a node is partitioned and its pod force-deleted, while its etcd keeps running",
        injected: "the node's link down for 60 s, kubectl delete pod --force meanwhile",
        run: async (world) => {
            const pods = await world.view.pods();
            const ordinal = pods.findIndex(({ node }) => node !== "node-1");
            const old = pods[ordinal]!;
            await nodeCutOff(old.node, async () => {
                await seconds(5);
                await world.stack.kubectl("delete", "pod", nameOf(world, ordinal), "--grace-period=0", "--force");
                await seconds(55);
                // The local volume binds the replacement pod to the unreachable node.
                assert.equal((await podOf(world, ordinal)).containerId, "", "the replacement pod runs on another node");
                etcdOf(old.containerId);
            });
            await replaced(world, ordinal, old.uid);
            await world.kept();
        },
    },
];

/** Whether an etcd serves at that URL. */
async function answers(url: string): Promise<boolean> {
    try {
        await fetch(`${url}/version`, { signal: AbortSignal.timeout(3000) });
        return true;
    } catch {
        return false;
    }
}
