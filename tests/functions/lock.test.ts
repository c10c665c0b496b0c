// The lock of the Jobs, and the expiry of the command's requests.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";
import { at, sleepsUpTo } from "../support/shell/stubs";

/** A ConfigMap that takes the writes. `before` runs between the observation and the attempt. */
function attempt(lock: string | undefined, { before = "" } = {}) {
    const shell = new Shell(["rollout/rollout"])
        .with({ WITH_LOCK: "yes" })
        .clusterState("version 5", ...(lock ? [`lock ${lock}`] : []));
    return shell.run(`${at(1000)}
        cluster_state_set() { echo "set $2 if $3"; printf 'version %s\\nlock %s\\n' $(($3 + 1)) "$2" >"$STATE_DIR/cluster-state"; }
        cluster_state_read; lock_observe
        ${before}
        lock_run echo disrupted || echo "not: $KUBE_ERROR"`).out;
}

const TAKEN = ["set 5 pod set-0 if 5", "disrupted", "set 6 if 6"];

describe("the lock", () => {
    it("is held for one disruption if it is free, new, or this pod's own", () => {
        for (const lock of [undefined, "3", "3 pod set-0"]) {
            assert.deepEqual(attempt(lock), TAKEN);
        }
    });

    it("is not taken if someone has held it since the members were checked", () => {
        const before = `printf 'version 9\\nlock 8\\n' >"$STATE_DIR/cluster-state"`;
        assert.deepEqual(attempt("3", { before }), ["not: another disruption holds the lock, or has just held it"]);
    });

    it("is not taken if it cannot be read or written", () => {
        assert.deepEqual(attempt("3", { before: 'rm "$STATE_DIR/cluster-state"' }), ["not: unreadable"]);
        assert.deepEqual(attempt("3", { before: "cluster_state_set() { KUBE_ERROR=conflict; return 1; }" }), [
            "not: conflict",
        ]);
    });

    it("names its holder", () => {
        assert.deepEqual(attempt("3 etcd-cluster restart"), [
            "not: etcd-cluster restart holds the lock, or has just held it",
        ]);
    });

    it("is not released by a pod that has lost it", () => {
        const shell = new Shell(["rollout/rollout"])
            .with({ WITH_LOCK: "yes" })
            .clusterState("version 5", "lock 4 another");
        assert.deepEqual(shell.run("lock_rewrite ''").out, []);
    });

    it("is released once, in up to three attempts, and only on a fresh reading", () => {
        const release = (read: string, write: string) =>
            new Shell(["rollout/rollout"])
                .with({ WITH_LOCK: "yes" })
                .clusterState("version 5", "lock 4 pod set-0")
                .run(
                    `cluster_state_read; cluster_state_read() { echo read; ${read}; }; lock_write() { echo write; ${write}; }; lock_rewrite ''`,
                )
                .out.join(" ");
        assert.equal(release("true", "true"), "read write");
        assert.equal(release("true", "false"), "read write read write read write");
        assert.equal(release("false", "true"), "read read read");
    });

    it("is renewed every ten seconds, for as long as a defragmentation may take", () => {
        const renewals = (code: string) =>
            new Shell(["defrag/defragment"])
                .with({ WITH_LOCK: "yes" })
                .run(`${sleepsUpTo(30)}\n${code}\nLONGEST=25; lock_rewrite() { echo "$CLOCK $1"; }; renew_lock`).out;
        assert.deepEqual(renewals(""), ["10 pod set-0", "20 pod set-0"]);
        assert.deepEqual(renewals("sleep() { CLOCK=$((CLOCK + 10)); return 1; }"), [], "its sleep was killed");
    });
});

describe("a member whose PVC is being deleted", () => {
    it("keeps the rollout from stopping any other", () => {
        const stays = (ordinal: number) =>
            new Shell(["rollout/rollout"]).run(`
                kube() { printf 'datadir-set-0 <none>\\ndatadir-set-1 2026-01-01T00:00:00Z\\n'; }
                if disruption_others_stay ${ordinal}; then echo yes; else echo "$KUBE_ERROR"; fi`).out[0]!;
        assert.match(stays(0), /PVC of set-1 is being deleted.* doctor -n default --name set$/);
        assert.equal(stays(1), "yes");
    });

    it("keeps the rollout away from the lock, which its repair needs", () => {
        const { out, said } = new Shell(["rollout/rollout"]).run(`
            kube() { echo 'datadir-set-1 2026-01-01T00:00:00Z'; }
            volumes_outdated() { :; }; pods_outdated() { echo 2; }; etcd_read_metrics() { false; }
            lock_take() { echo taken; }
            restart_next`);
        assert.deepEqual([out, /PVC of set-1 is being deleted/.test(said)], [[], true]);
    });
});

describe("a request of the command", () => {
    const preflight = (request: string, ...state: string[]) =>
        new Shell(["member/start"]).clusterState("formed id", `recover-from ${request}`, ...state).run(`
            date() { echo 2001; }
            etcd_others_have_quorum() { return 1; }
            preflight_obstacle() { :; }
            veto_period_is_over() { echo proceeds; }
            preflight_recovery || true`).out;

    it("is refused by its member once it has expired", () =>
        assert.deepEqual(preflight("0 n", "expires 2000"), ['cluster_state_compare_and_set "recovery-refused":"0 n"']));

    it("does not expire early, after it has begun, during a download, or without a time", () => {
        const results = [
            preflight("0 n", "expires 2001"),
            preflight("0 n", "expires 2000", "recovery-begun 0 n"),
            preflight("0 n backup-n.db", "expires 2000"),
            preflight("0 n"),
        ];
        assert.deepEqual(results.flat(), Array(4).fill("proceeds"));
    });

    it("lends its time to no other request, and causes no error without one", () => {
        const expired = (...state: string[]) =>
            new Shell(["member/start"])
                .clusterState(...state)
                .run("cluster_state_read; request_has_expired '0 n' 2>&1 || echo no").out;
        assert.deepEqual(expired("recover-from 0 other", "expires 2000"), ["no"]);
        assert.deepEqual(expired("recover-from 0 n"), ["no"]);
    });
});

describe("a rollout whose Job is deleted", () => {
    it("finishes stopping a member and releases the lock before it exits", () => {
        const { out, status } = new Shell(["rollout/rollout"]).run(`trap 'exit 143' TERM
            stop() { kill $$; echo stopped; }
            lock_rewrite() { echo released; }
            restart_under_lock stop
            echo continues`);
        assert.deepEqual([out, status], [["stopped", "released"], 143]);
    });
});
