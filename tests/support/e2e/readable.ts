// Checks that a cluster's objects stay small enough to read.
import assert from "node:assert/strict";

import { scriptsFor } from "../../../components/etcd-cluster/resources/shared/scripts";
import type { EtcdStack } from "./stack";

/**
 * Asserts size limits for a three-member cluster's pods and for the stack's state, and that a pod's scripts can be read there. Two init
 * containers, nine volumes and their mounts account for most of a pod's size.
 */
export async function assertReadable(stack: EtcdStack): Promise<void> {
    const pod = `${stack.name}-0`;
    const described = (await stack.kubectl("describe", "pod", pod)).split("\n");
    const conditions = described.findIndex((line) => line.startsWith("Conditions:"));
    assert.ok(conditions > 0 && conditions <= 145, `kubectl describe pod has its conditions on line ${conditions}`);
    const events = described.findIndex((line) => line.startsWith("Events:"));
    assert.ok(events > 0 && events <= 195, `kubectl describe pod has its events on line ${events}`);
    // Measure compact JSON, as the API server sends it. kubectl indents it.
    const bytes = JSON.stringify(JSON.parse(await stack.kubectl("get", "pod", pod, "-o", "json"))).length;
    assert.ok(bytes <= 20_000, `a pod is ${bytes} bytes of JSON`);

    const start = await stack.kubectl("exec", pod, "-c", "etcd", "--", "cat", "/scripts/member/start.sh");
    assert.equal(start, scriptsFor("member")["member/start.sh"]!.trim());
    // Measure compact JSON, as it is stored. A second copy of either archive of scripts would add more than 350 kB.
    const state = JSON.stringify(JSON.parse(await stack.exported())).length;
    assert.ok(state <= 1_200_000, `the stack's state is ${state} bytes`);
    console.log(
        `      conditions on line ${conditions}, events on line ${events}, a pod ${bytes} bytes, the state ${state} bytes`,
    );
}
