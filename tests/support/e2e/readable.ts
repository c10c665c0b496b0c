// Checks that a cluster's objects stay small enough to read, and do not embed the scripts.
import assert from "node:assert/strict";

import { scriptsFor } from "../../../components/etcd-cluster/resources/shared/scripts";
import type { EtcdStack } from "./stack";

/** Every kind that the program creates, directly or through a controller. */
const KINDS = "all,configmap,secret,controllerrevision,pvc,pdb,networkpolicy,role,rolebinding,serviceaccount,event";

interface Listed {
    kind: string;
    metadata: { name: string };
}

/**
 * Asserts size limits for a three-member cluster's pods and for the stack's state, and that each script is stored in
 * one ConfigMap per workload. Two init containers, nine volumes and their mounts account for most of a pod's size.
 */
export async function assertReadable(stack: EtcdStack): Promise<void> {
    const pod = `${stack.name}-0`;
    const described = (await stack.kubectl("describe", "pod", pod)).split("\n");
    const conditions = described.findIndex((line) => line.startsWith("Conditions:"));
    assert.ok(conditions > 0 && conditions <= 140, `kubectl describe pod has its conditions on line ${conditions}`);
    const events = described.findIndex((line) => line.startsWith("Events:"));
    assert.ok(events > 0 && events <= 190, `kubectl describe pod has its events on line ${events}`);
    // Measure compact JSON, as the API server sends it. kubectl indents it.
    const bytes = JSON.stringify(JSON.parse(await stack.kubectl("get", "pod", pod, "-o", "json"))).length;
    assert.ok(bytes <= 20_000, `a pod is ${bytes} bytes of JSON`);

    const { items } = JSON.parse(await stack.kubectl("get", KINDS, "-o", "json")) as { items: Listed[] };
    const workloads = [scriptsFor("member"), scriptsFor("rollout")];
    for (const [file, script] of workloads.flatMap((scripts) => Object.entries(scripts))) {
        // Search for the JSON-escaped text. Skip the first line, which all scripts share.
        const begin = JSON.stringify(script.split("\n").slice(1).join("\n").slice(0, 100)).slice(1, -1);
        const holders = items.filter((item) => JSON.stringify(item).includes(begin));
        assert.deepEqual(
            holders.map(({ kind, metadata }) => [kind, metadata.name.startsWith(`${stack.name}-scripts-`)]),
            workloads.filter((scripts) => file in scripts).map(() => ["ConfigMap", true]),
            file,
        );
    }
    // Measure compact JSON, as it is stored. The state holds each ConfigMap three times: inputs, live and last applied.
    const state = JSON.stringify(JSON.parse(await stack.exported())).length;
    const scripts = 3 * JSON.stringify(workloads).length;
    assert.ok(state - scripts <= 250_000, `the stack's state is ${state} bytes, the scripts' part of it ${scripts}`);
    console.log(
        `      conditions on line ${conditions}, events on line ${events}, a pod ${bytes} bytes, the state ${state} bytes`,
    );
}
