// Small decisions that both the scripts and the TypeScript make. Each table tests both sides.
import assert from "node:assert/strict";
import { runInNewContext } from "vm";

import type { Cluster } from "../../../cli/cluster/cluster";
import { readPendingChange } from "../../../cli/cluster/pending-change";
import { reasonToCopy } from "../../../cli/features/migrate/chart/method";
import type { Source } from "../../../cli/features/migrate/chart/source";
import { FULL } from "../../../cli/cluster/live-size";
import { findPendingRequest } from "../../../cli/cluster/recovery-request";
import { STAMP } from "../../../components/etcd-cluster/names";
import { defragmentationOverdue } from "../../../components/etcd-cluster/resources/monitoring/storage-alerts";
import { GRACE_SECONDS } from "../../../components/etcd-cluster/settings/checks/pod-reserved-names";
import { largestQuota } from "../../../components/etcd-cluster/settings/formats/database-quota";
import { Shell } from "../../support/shell/functions";
import { member, supported } from "../../support/unit/cli-view";

const MIB = 2 ** 20;

describe("the scripts and the TypeScript agree on", () => {
    it("which etcd versions can be joined", () => {
        const VERSIONS = {
            "3.4.5": true,
            "3.5.0": false,
            "3.5.9": false,
            "3.5.19": false,
            "3.5.20": true,
            "3.6.1": true,
        };
        for (const [version, canJoin] of Object.entries(VERSIONS)) {
            const inShell = new Shell(["member/start"])
                .with({ JOIN_EXISTING: "url" })
                .succeeds(`etcd_http_get() { echo '{"etcdserver":"${version}"}'; }; adoption_keeps_promotions`);
            const source = { versions: [version], members: [], down: [] } as unknown as Source;
            assert.deepEqual([inShell, reasonToCopy(source) === undefined], [canJoin, canJoin], version);
        }
    });

    it("whether a request of the command is pending", () => {
        // The time is 1000.
        const REQUESTS: [state: Record<string, string>, expires: string, isPending: boolean][] = [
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

    /** A shell of the defragmentation Job that has read one database, with sizes in MiB. */
    const withDatabase = (...sizes: [total: number, used: number, quota: number]): Shell =>
        new Shell(["defrag/defragment"]).has(
            "state/databases",
            `0 follower ${sizes.map((mib) => mib * MIB).join(" ")}`,
        );

    it("which databases need defragmentation", () => {
        const DATABASES: [total: number, used: number, quota: number, isDue: boolean][] = [
            [99, 1, 1000, false],
            [101, 1, 1000, true],
            [200, 111, 1000, false],
            [200, 109, 1000, true],
            [799, 600, 1000, false],
            [801, 600, 1000, true],
            [900, 801, 1000, false],
            [900, 799, 1000, true],
        ];
        // Without its selectors and aggregation, the alert's expression is arithmetic.
        const condition = defragmentationOverdue("", "0 * * * *")
            .expr.replace(/^max by \(.*?\)/, "")
            .replace(/\{\}|\^|\band\b|\bor\b/g, (word) => ({ "^": "**", and: "&&", or: "||" })[word] ?? "");
        for (const [total, used, quota, isDue] of DATABASES) {
            const fires: boolean = runInNewContext(condition, {
                etcd_mvcc_db_total_size_in_bytes: total * MIB,
                etcd_mvcc_db_total_size_in_use_in_bytes: used * MIB,
                etcd_server_quota_backend_bytes: quota * MIB,
            });
            const inShell = withDatabase(total, used, quota).succeeds("databases_next_candidate");
            assert.deepEqual([inShell, fires], [isDue, isDue], `${used} of ${total}`);
        }
    });

    it("when a database is too full to disarm alarm NOSPACE", () => {
        for (const [total, isFull] of [[899, false] as const, [901, true] as const]) {
            const inShell = withDatabase(total, total, 1000).succeeds('[ "$(databases_nearly_full)" ]');
            assert.deepEqual([inShell, total > FULL * 1000], [isFull, isFull]);
        }
    });

    it("the largest database that a volume can defragment", () => {
        for (const [volume, largest] of [[512, 128] as const, [1024, 256] as const, [8192, 3840] as const]) {
            const fits = (total: number): boolean =>
                withDatabase(total, total, total)
                    .with({ VOLUME_BYTES: String(volume * MIB) })
                    .succeeds("FULL=' 0 '; databases_next_candidate");
            assert.deepEqual(
                [fits(largest), fits(largest + 1), largestQuota(volume * MIB)],
                [true, false, largest * MIB],
            );
        }
    });

    it("the pod's grace period", () => {
        const [hook, overdue] = new Shell(["lib/env"]).run("echo $PRE_STOP_SECONDS; echo $LEAVING_OVERDUE_SECONDS").out;
        assert.ok(Number(hook) + 30 <= GRACE_SECONDS && GRACE_SECONDS < Number(overdue));
    });
});
