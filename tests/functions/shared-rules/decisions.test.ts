// Small decisions that both the scripts and the TypeScript make. Each table tests both sides.
import assert from "node:assert/strict";

import type { Cluster } from "../../../cli/cluster/cluster";
import { readPendingChange } from "../../../cli/cluster/pending-change";
import { findPendingRequest } from "../../../cli/cluster/recovery-request";
import type { ClusterState } from "../../../components/etcd-cluster/for-cli";
import { STAMP } from "../../../components/etcd-cluster/names";
import { GRACE_SECONDS } from "../../../components/etcd-cluster/settings/checks/pod-reserved-names";
import { Shell } from "../../support/shell/functions";
import { member, supported } from "../../support/unit/cli-view";

describe("the scripts and the TypeScript agree on", () => {
    it("whether a request of the command is pending", () => {
        // The time is 1000.
        const REQUESTS: [state: ClusterState, expires: string, isPending: boolean][] = [
            [{}, "1000", true],
            [{}, "999", false],
            [{ "recovery-begun": "0 n" }, "999", true],
            [{ recovered: "0 n" }, "1000", false],
            [{ "recovery-refused": "0 n" }, "1000", false],
            [{ recovered: "0 old", "recovery-refused": "1 old" }, "1000", true],
        ];
        for (const [state, expires, isPending] of REQUESTS) {
            const lines = Object.entries({ ...state, formed: "id", "recover-from": "0 n", expires });
            const inShell = new Shell(["lib/env"])
                .clusterState(...lines.map((line) => line.join(" ")))
                .succeeds(
                    `date() { echo 1000; }; cluster_state_read; [ "$(request_pending)" ] && ! request_has_expired '0 n'`,
                );
            const data = { request: "0 n", expires, "valid-for": "7" };
            const objects = [{ kind: "ConfigMap", metadata: { name: "db-recovery-command" }, data }];
            const inCommand = findPendingRequest(supported([member(0)], { state, objects })) !== undefined;
            assert.deepEqual([inShell, inCommand], [isPending, isPending], JSON.stringify([state, expires]));
        }
    });

    it("which changes to the pod template restart no member", async () => {
        const CHANGES: [kind: "annotation" | "variable", name: string, isIgnored: boolean][] = [
            ["annotation", "kubectl.kubernetes.io/restartedAt", true],
            ["annotation", "reloader.stakater.com/last-reloaded-from", true],
            ["annotation", STAMP, true],
            ["annotation", "example.com/other", false],
            ["variable", "STAKATER_KEYS_SECRET", true],
            ["variable", "OTHER", false],
        ];
        for (const [kind, name, isIgnored] of CHANGES) {
            // kubectl filters the annotations, by the names in the template that it is given. The script filters the variables.
            const answer =
                kind === "annotation"
                    ? `echo "$*" | grep -cF '"${name}"' | sed 's/1//; s/0/kept/'`
                    : `echo ', map[string]interface {}{"name":"${name}"}'`;
            const { out } = new Shell(["rollout/rollout"]).run(
                `kube() { ${answer}; }; pods_read_template new; cat "$STATE_DIR/template-new"`,
            );
            const template = (isNew: boolean): object => ({
                metadata: { annotations: isNew && kind === "annotation" ? { [name]: "1" } : {} },
                spec: { containers: [{ env: isNew && kind === "variable" ? [{ name }] : [] }] },
            });
            const get = async (_: string, revision: string) => ({
                data: { spec: { template: template(revision === "new") } },
            });
            const old = { ...member(0), pod: { metadata: { labels: { "controller-revision-hash": "old" } } } };
            const statefulSet = { status: { replicas: 1, updateRevision: "new" } };
            const cluster = { get } as unknown as Cluster;
            const inCommand = (await readPendingChange(cluster, [old], statefulSet)) === undefined;
            assert.deepEqual([out.length === 0, inCommand], [isIgnored, isIgnored], name);
        }
    });

    it("the pod's grace period", () => {
        const [hook, overdue] = new Shell(["lib/env"]).run("echo $PRE_STOP_SECONDS; echo $LEAVING_OVERDUE_SECONDS").out;
        assert.ok(Number(hook) + 30 <= GRACE_SECONDS && GRACE_SECONDS < Number(overdue));
    });
});
