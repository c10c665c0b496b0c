// The checks that every cluster must pass right after its first `pulumi up`.
import assert from "node:assert/strict";

import { seed } from "./data";
import { EtcdView } from "./etcd";
import type { EtcdStack, Outcome } from "./stack";
import { put } from "../shell/client";

/** Runs `up` and asserts one cluster of voters with equal data, auth on every URL, and no restarts. Then seeds data. */
export async function firstUp(
    stack: EtcdStack,
    replicas: number,
    scheme = "https:",
): Promise<Outcome & { view: EtcdView }> {
    const outcome = await stack.upped();
    const view = await EtcdView.of(stack);
    // No polling: `pulumi up` has already waited for the members.
    await view.complete(replicas);
    await view.clusterId();
    await view.sameData();
    assert.equal(view.endpoints.length, replicas);
    const urls = [view.endpoint, ...view.endpoints];
    assert.ok(
        urls.every((url) => url.startsWith(scheme)),
        urls.join(),
    );
    assert.deepEqual(
        (await view.pods()).map(({ restarts }) => restarts),
        Array.from({ length: replicas }, () => 0),
    );
    for (const url of urls) {
        await assert.rejects(put(url, "a", "b"), /user name is empty/);
    }
    await seed(view);
    return { ...outcome, view };
}
