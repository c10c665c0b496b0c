// The last steps before etcd runs: when member/start.sh decides again, and what the volume must record first.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";
import { failing, named } from "../support/shell/stubs";

const START = ["member/start"];
const WAL = "data/default.etcd/member/wal/0.wal";

describe("member/start.sh restarts its decision table", () => {
    const decides = (confirms: string) =>
        new Shell(START).has(WAL).has("data/recovering").run(`should_restore_snapshot() { echo checks; return 1; }
                fence_confirm_recovery() { ${confirms}; }
                restore_resume() { echo restores; exit; }
                fence_await_generation() { :; }
                ${named("plan_write")}
                decide`).out;

    it("when a recovery is cancelled or replaced by a snapshot restore", () => {
        assert.deepEqual(decides(":"), ["checks", "plan_write"]);
        assert.deepEqual(decides("recovery_cancel"), ["checks", "checks", "plan_write"]);
        assert.deepEqual(decides(': >"$DATA_ROOT/restoring"'), ["checks", "checks", "restores"]);
    });

    it("once without a pause after a write that may unblock it", () => {
        const { out } = new Shell(START).run(`n=0
            start_without_data() { n=$((n + 1)); echo checks; case $n in 1) AGAIN=yes ;; 3) exit ;; esac; return 1; }
            ${named("sleep")}
            decide`);
        assert.deepEqual(out, ["checks", "checks", "sleep", "checks"]);
    });

    it("but not after TERM, even if the member has left", () => {
        const { out, status } = new Shell(START)
            .has("state/leaving")
            .run(
                'idle_after_leaving() { echo idles; if [ "$TERMINATING" = yes ]; then exit 1; fi; TERMINATING=yes; }\nmain',
            );
        assert.deepEqual([out, status], [["idles"], 0]);
    });
});

describe("a cloned volume", () => {
    it("is not quarantined while the cluster state and the StatefulSet are unreadable", () => {
        const shell = new Shell(START).has(WAL).has("data/ordinal", "1");
        const { said } = shell.run(
            "generation_disk_is_replaceable() { :; }\nsleep() { exit; }\nidentity_refuse_foreign_data",
        );
        assert.match(said, /REFUSED: the volume of set-0 holds a copy of the data of set-1/);
        assert.equal(shell.file("state/superseded"), undefined);
    });
});

describe("etcd is launched", () => {
    const launches = (shell: Shell, code = "") =>
        shell
            .has("state/plan", "restart\nset-0=url\ntoken")
            .run(
                `${named("etcd")}\nreconcile_loop() { :; }\nprocess_stop_reconcile() { :; }\n${code}\nlaunch_etcd || echo fails`,
            ).out;

    it("only after the incremented epoch is on disk", () => {
        assert.deepEqual(launches(new Shell(START), failing("file_flush")), ["fails"]);
    });

    it("with both the identity and the ordinal recorded, whichever was missing", () => {
        for (const existing of ["data/identity", "data/ordinal"]) {
            const shell = new Shell(START).has(existing, "0").has("data/namespace", "default");
            assert.deepEqual(launches(shell), ["etcd"]);
            assert.match(`${shell.file("data/identity")} ${shell.file("data/ordinal")}`, /^[0-9a-f]{64} 0$/);
        }
    });

    it("with a missing namespace recorded, and the volume's owner unchanged", () => {
        const shell = new Shell(START).has("data/identity", "other").has("data/ordinal", "1");
        assert.deepEqual(launches(shell), ["etcd"]);
        assert.deepEqual(
            ["identity", "ordinal", "namespace"].map((name) => shell.file(`data/${name}`)),
            ["other", "1", "default"],
        );
    });

    it("with a token key of its own only for inherited data, and then out of the clients' reach", () => {
        const flags = (shell: Shell) => launches(shell, 'etcd() { echo "$*"; }; env() { shift 2; "$@"; }').join();
        assert.match(
            flags(new Shell(START).has("data/inherited", "volume")),
            /--listen-client-urls=http:\/\/127\.0\.0\.1:\d+ .* --auth-token=jwt,sign-method=HS256/,
        );
        assert.match(flags(new Shell(START)), /--listen-client-urls=\S+:2379 .* --pre-vote=true$/);
    });

    it("without the initial data check in a new cluster, even if other members serve", () => {
        const compares = (state: string) =>
            new Shell(START)
                .with({ COMPARE_AT_START: "CHECK=" })
                .run(`etcd_http_get() { :; }\nlaunch_set_initial_check ${state}\necho "$CHECK"`)
                .out.join();
        assert.deepEqual(["new", "existing"].map(compares), ["false", "true"]);
    });
});
