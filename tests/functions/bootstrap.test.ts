// The conditions for bootstrapping a cluster, and the checks of a volume's identity.
import assert from "node:assert/strict";
import { createHash } from "crypto";

import { Shell, url } from "../support/shell/functions";

const START = ["member/start"];
const IDENTITY = "3c469e9d6c5875d37a43f353d4f88e61fcf812c66eee3457465a40b0da4153e0";

describe("the bootstrap", () => {
    const pod = (...state: string[]) =>
        new Shell(START, 1)
            .has("data/formation-nonce", "nonce")
            .clusterState("version 7", "initialClusterSize 3", ...state);
    const empty = ["member-0 empty a", "member-1 empty nonce", "member-2 empty c"];
    const step = (shell: Shell, code = "") => {
        const { out, said } = shell.run(
            `plan_write() { echo "plan_write $1 $3"; }\nreport_unreported_pvcs() { :; }\ncluster_state_read\n${code}\nif bootstrap_step; then echo may start; else echo waits; fi`,
        );
        return { out: out.join("; "), said };
    };
    const STARTS = "cluster_state_set member-1 started nonce 7; plan_write new token; may start";

    it("reports an empty volume first, and waits", () => {
        assert.equal(step(pod()).out, "cluster_state_set member-1 empty nonce; waits");
        assert.equal(
            step(pod("member-1 empty other")).out,
            "cluster_state_set member-1 empty nonce; waits",
            "another volume",
        );
        const lost = step(pod(), "cluster_state_set() { KUBE_ERROR=lost; return 1; }");
        assert.equal(lost.out, "waits");
        assert.match(lost.said, /cannot report to ConfigMap marker: lost/);
        assert.doesNotMatch(step(pod()).said, /cannot report/);
    });

    it("starts when every ordinal has reported an empty volume", () => {
        assert.equal(step(pod(...empty)).out, STARTS);
        assert.equal(step(pod("member-0 started a", ...empty.slice(1))).out, STARTS);
    });

    it("starts only in a cluster-state ConfigMap that Pulumi permits", () => {
        for (const permit of ["first", "none", "first second"]) {
            const { out, said } = step(pod("uid third", `bootstrap-in ${permit}`, ...empty));
            assert.equal(out, "waits");
            assert.match(said, /all volumes are empty, but this stack has had a cluster/);
        }
        for (const permit of ["third", "first third"]) {
            assert.equal(step(pod("uid third", `bootstrap-in ${permit}`, ...empty), "kube() { :; }").out, STARTS);
        }
    });

    describe("of a new stack with a store", () => {
        const NEW = ["uid first", "bootstrap-in first", ...empty];
        const STORE = "kube() { echo require; }";

        it("waits for the survey, and names the restore and the confirmation", () => {
            const { out, said } = step(pod(...NEW), STORE);
            assert.equal(out, "waits");
            assert.match(
                said,
                /etcd-cluster restore, or .* recoverSnapshot backup:latest .* confirmEmptyCluster first /,
            );
        });

        it("waits while it cannot tell whether the stack has a store", () => {
            assert.equal(step(pod(...NEW), "kube() { return 1; }").out, "waits");
        });

        for (const [when, state] of [
            ["after the survey", ["surveyed yes", ...NEW]],
            ["if an empty cluster is confirmed", ["bootstrap-in first first", ...NEW]],
            ["if another ordinal has started", ["member-0 started a", ...NEW]],
            ["from rendered YAML, which has no permit", ["uid first", ...empty]],
        ] as const) {
            it(`starts ${when}`, () => {
                assert.equal(step(pod(...state), STORE).out, STARTS);
            });
        }

        it("does not take the confirmation of an earlier stack", () => {
            assert.equal(step(pod("bootstrap-in first earlier", ...NEW), STORE).out, "waits");
        });
    });

    it("does not start when its own report cannot be written", () => {
        assert.equal(step(pod(...empty), "cluster_state_set() { return 1; }").out, "waits");
    });

    it("does not start while a snapshot is being restored, even if the request was withdrawn", () => {
        const begun = step(pod("recovery-begun 2 a file", ...empty));
        assert.equal(begun.out, "waits");
        assert.match(begun.said, /until ordinal 2 finishes or cancels its recovery/);
        const ownClaim = step(pod("recovery-begun 1 a file", ...empty));
        assert.equal(ownClaim.out, 'cluster_state_compare_and_set "recovery-begun":null; waits');
    });

    it("resumes only on the volume that it started on", () => {
        assert.equal(step(pod("member-1 started nonce")).out, "plan_write new token; may start");
        const replaced = step(pod("member-1 started other"));
        assert.equal(replaced.out, "waits");
        assert.match(replaced.said, /was replaced after the bootstrap began/);
    });

    it("waits for ordinals that have not reported or that hold data", () => {
        const waits = (lines: string[], reason: RegExp) => {
            const { out, said } = step(pod(...lines));
            assert.equal(out, "waits");
            assert.match(said, reason);
        };
        waits(empty.slice(0, 2), /cluster of 3: ordinal 2 has not reported\. /);
        waits([...empty.slice(0, 2), "member-2 data abc"], /ordinal 2 holds data of this cluster, which must come up/);
        waits([...empty.slice(0, 2), "member-2 foreign abc"], /ordinal 2 holds data of another cluster\. /);
        waits([...empty, "member-4 data abc"], /ordinal 4 holds data of this cluster/);
    });

    it("leaves an ordinal above the initial members waiting", () => {
        const later = new Shell(START, 3).has("data/formation-nonce", "nonce");
        const state = ["initialClusterSize 3", "member-3 empty nonce", "member-2 empty c", ...empty.slice(0, 2)];
        const { out, said } = step(later.clusterState(...state), "STS_REPLICAS=4");
        assert.equal(out, "waits");
        assert.match(said, /waiting for ordinals 0 to 2 to bootstrap/);
    });

    it("does nothing without a StatefulSet or a writable volume", () => {
        const refused = step(pod(...empty), "kube_read_statefulset() { KUBE_ERROR=refused; return 1; }");
        assert.equal(refused.out, "waits");
        assert.match(refused.said, /cannot read StatefulSet set: refused/);
        const full = step(pod(...empty), "disk_nonce() { return 1; }");
        assert.equal(full.out, "waits");
        assert.match(full.said, /cannot write to the volume/);
    });

    describe("initializes the cluster state in one write, which", () => {
        const initialize = (...state: string[]) => {
            const { out, said } = new Shell(START, 1)
                .clusterState("version 7", ...state)
                .run("head() { echo random; }\ncluster_state_read\nbootstrap_init_cluster_state || echo not");
            return { out: out.join(), said };
        };
        it("records the size and a random number for the IDs", () => {
            assert.match(
                initialize("size-at-formation 3").out,
                /^cluster_state_compare_and_set "initialClusterSize":"3","formation":"[0-9a-f]{16}"$/,
            );
            const unsized = initialize();
            assert.equal(unsized.out, "not");
            assert.match(unsized.said, /has no size-at-formation annotation/);
        });

        it("refuses a leftover recovery request, but not a snapshot restore", () => {
            assert.match(
                initialize("size-at-formation 3", "recover-from 1 a").out,
                /,"formation":"[0-9a-f]{16}","recovery-refused":"1 a"$/,
            );
            assert.doesNotMatch(initialize("size-at-formation 3", "recover-from 1 a f").out, /refused/);
        });

        it("must happen before any request is pending", () => {
            const { out } = new Shell(START)
                .clusterState("recover-from 1 a")
                .run("cluster_state_read; request_pending");
            assert.deepEqual(out, []);
        });
    });

    it("derives unique IDs, and keeps the IDs of a cluster that has no random number", () => {
        const id = (...state: string[]) =>
            new Shell(START, 1)
                .clusterState(...state)
                .run("cluster_state_read; bootstrap_member_id")
                .out.join();
        const digest = (token: string) =>
            createHash("sha1")
                .update(`${url(1)}${token}`)
                .digest("hex")
                .slice(0, 16)
                .replace(/^0*/, "");
        assert.equal(id(), digest("token"));
        assert.equal(id("formation 12ab"), digest("token 12ab"));
    });

    it("waits for an unreported PVC of a higher ordinal", () => {
        const claims = (code: string, ...state: string[]) =>
            new Shell(START, 1)
                .clusterState("initialClusterSize 3", ...state)
                .run(`${code}\ncluster_state_read\nreport_unreported_pvcs`)
                .out.join();
        const existing =
            "kube() { for each in $*; do case $each in datadir-set-3|datadir-set-8) echo persistentvolumeclaim/$each ;; esac; done; }";
        assert.match(
            claims(existing),
            /PersistentVolumeClaim datadir-set-3 has no pod .*PersistentVolumeClaim datadir-set-8 has no pod /,
        );
        assert.doesNotMatch(claims(existing, "member-3 empty a"), /datadir-set-3/);
        assert.equal(claims('kube() { case " $* " in *"datadir-set-2 "*) echo x/y ;; esac; }'), "", "it has a pod");
        assert.match(claims("kube() { KUBE_ERROR='(Forbidden)'; return 1; }"), /cannot read the PVCs .*: \(Forbidden/);
        const waits = step(pod(...empty), "report_unreported_pvcs() { echo 'a claim; '; }");
        assert.equal(waits.out, "waits");
        assert.match(waits.said, /WAITING to bootstrap a cluster of 3: a claim\. /);
    });

    it("identifies a volume by a nonce that is generated once", () => {
        const shell = new Shell(START);
        const [first, second] = shell.run("disk_nonce; disk_nonce").out;
        assert.match(first!, /^[0-9a-f]{32}$/);
        assert.equal(second, first);
        assert.notEqual(new Shell(START).run("disk_nonce").out[0], first);
    });

    it("treats only a WAL with another identity as foreign", () => {
        const foreign = (wal: boolean, identity?: string) => {
            const shell = new Shell(START);
            if (wal) {
                shell.has("data/default.etcd/member/wal/0.wal");
            }
            if (identity) {
                shell.has("data/identity", identity);
            }
            return shell.succeeds("identity_is_foreign");
        };
        assert.equal(new Shell(START).run("disk_expected_identity").out[0], IDENTITY);
        assert.equal(foreign(true, "other"), true);
        assert.equal(foreign(true, IDENTITY), false);
        assert.equal(foreign(true), false);
        assert.equal(foreign(false, "other"), false);
    });

    it("refuses a copy of another pod's data until a quorum can replace it", () => {
        const copied = (ordinal: string | undefined, wal = true) => {
            const shell = new Shell(START, 1);
            if (wal) {
                shell.has("data/default.etcd/member/wal/0.wal");
            }
            if (ordinal !== undefined) {
                shell.has("data/ordinal", ordinal);
            }
            return shell.succeeds("identity_is_cloned");
        };
        assert.deepEqual([copied("0"), copied("11")], [true, true]);
        assert.deepEqual([copied("1"), copied(undefined), copied(""), copied("0", false)], Array(4).fill(false));
        const waits = (code: string) => {
            const shell = new Shell(START, 1).has("data/ordinal", "0").has("data/default.etcd/member/wal/0.wal");
            const { said } = shell.run(
                `sleep() { exit; }\n${code}\ncluster_state_read() { :; }\nidentity_refuse_foreign_data`,
            );
            return [/REFUSED: .* holds a copy of the data of set-0/.test(said), shell.file("state/superseded")];
        };
        assert.deepEqual(waits("generation_disk_is_replaceable() { return 1; }"), [true, undefined]);
        assert.deepEqual(waits("generation_disk_is_replaceable() { :; }"), [false, "yes"], "it rejoins");
        const shell = new Shell(START, 1).has("data/ordinal", "0");
        shell.run("disk_record_member a");
        assert.equal(shell.file("data/ordinal"), "1", "a new member records its own ordinal");
    });

    it("writes a report only if the cluster state is readable and the report differs", () => {
        const reports = (shell: Shell) => shell.run("report_write 'empty a' && echo reported || echo not").out.join();
        assert.equal(reports(pod()), "cluster_state_set member-1 empty a,reported");
        assert.equal(reports(pod("member-1 empty a")), "reported");
        assert.equal(reports(new Shell(START, 1)), "not");
    });
});
