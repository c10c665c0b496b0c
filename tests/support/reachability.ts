// Checks that a pod is reachable by name, through the cluster's caching DNS, as soon as it is Ready.
import assert from "node:assert/strict";
import { lookup } from "dns/promises";

import type { EtcdView } from "./e2e/etcd";
import { repeatDuring } from "./shell/wait";

/**
 * Runs `work`, and asserts that each new pod's name resolves to it when it is first seen Ready. Returns the number of
 * new pods.
 */
export async function readyMeansReachable(view: EtcdView, work: () => Promise<unknown>): Promise<number> {
    const seen = new Set((await view.pods()).map(({ uid }) => uid));
    const [before, stale] = [seen.size, [] as string[]];
    const look = async () => {
        for (const { name, address, uid } of (await view.pods()).filter((pod) => pod.ready && !seen.has(pod.uid))) {
            seen.add(uid);
            const { hostname } = new URL(view.endpoints[Number(name.split("-").pop())]!);
            const found = await lookup(hostname).catch(({ code }: NodeJS.ErrnoException) => ({ address: code }));
            if (found.address !== address) {
                stale.push(`${name} is Ready at ${address}, but its name resolves to ${found.address}`);
            }
        }
    };
    await repeatDuring(work, 500, look);
    await look();
    assert.deepEqual(stale, []);
    return seen.size - before;
}
