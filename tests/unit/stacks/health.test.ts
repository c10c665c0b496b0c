import assert from "node:assert/strict";

import type { V1Pod } from "@kubernetes/client-node";

import { rotationRefusals } from "../../../components/etcd-cluster/update/guards/password-rotation";
import { healthWarning } from "../../../stacks/health";

const pod = (name: string, ready: boolean, terminated?: object, deletionTimestamp?: Date) =>
    ({
        metadata: { name, deletionTimestamp },
        status: {
            conditions: [{ type: "Ready", status: ready ? "True" : "False" }],
            containerStatuses: [{ name: "etcd", lastState: { terminated } }],
        },
    }) as V1Pod;

describe("the health check at the end of pulumi up", () => {
    const warning = (...pods: V1Pod[]) => healthWarning("data", "db", pods);

    it("ignores terminating pods, and Ready pods that crashed earlier", () => {
        assert.equal(
            warning(pod("db-0", true, { reason: "OOMKilled" }), pod("db-1", false, {}, new Date())),
            undefined,
        );
    });

    it("names the pods that are down, and their last crash", () => {
        assert.match(warning()!, /^etcd is down: StatefulSet db has no pods.*pulumi up --refresh/);
        assert.equal(
            warning(
                pod("db-0", true),
                pod("db-1", false, { message: "CRASHED: full\n" }),
                pod("db-2", false, { reason: "OOMKilled" }),
            ),
            [
                "etcd is degraded: 2 of 3 pods are not Ready. To see why: etcd-cluster doctor -n data --name db",
                "  db-1 last exited with: CRASHED: full",
                "  db-2 last exited with: out of memory. Raise resources.limits.memory.",
            ].join("\n"),
        );
    });
});

describe("previousRootPassword", () => {
    const refusalsOf = (before: Record<string, unknown>, after: Record<string, unknown>, succeeded: boolean) =>
        rotationRefusals({ before, after, succeeded, kubectl: "kubectl -n data" });
    const rotating = { name: "db", namespace: "data", previousRootPassword: "old-password" };

    it("may be removed only after a pulumi up that succeeded", () => {
        const [refusal] = refusalsOf(rotating, {}, false);
        assert.match(refusal!, /cannot be removed or replaced yet[^]*kubectl -n data get secret db-root-password/);
        assert.doesNotMatch(refusal!, /old-password/);
        assert.deepEqual(refusalsOf(rotating, {}, true), []);
        assert.deepEqual(refusalsOf(rotating, { previousRootPassword: "corrected" }, false), []);
        assert.deepEqual(refusalsOf({}, {}, false), []);
    });

    it("blocks a second rotation after a failed one, unless it returns to the previous password", () => {
        const first = { ...rotating, rootPassword: "second" };
        const then = (rootPassword: string) =>
            refusalsOf(first, { previousRootPassword: "second", rootPassword }, false);
        assert.deepEqual([then("third").length, then("old-password").length], [1, 0]);
    });
});
