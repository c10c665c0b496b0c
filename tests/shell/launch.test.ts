// The last steps before etcd runs: when member/start.sh decides anew, and what must be on the volume by then.
import assert from "assert";

import { Shell } from "../support/shell/functions";
import { failing, named } from "../support/shell/stubs";

const START = ["member/start"];
const WAL = "data/default.etcd/member/wal/0.wal";

describe("member/start.sh begins anew with its table", () => {
    const decides = (confirms: string) =>
        new Shell(START).has(WAL).has("data/recovering").run(`should_restore_snapshot() { echo looks; return 1; }
                fence_confirm_recovery() { ${confirms}; }
                restore_resume() { echo restores; exit; }
                fence_await_generation() { :; }
                ${named("plan_write")}
                decide`).out;

    it("when the word to go on alone was dropped, or has given way to one for a snapshot", () => {
        assert.deepEqual(decides(":"), ["looks", "plan_write"]);
        assert.deepEqual(decides("recovery_cancel"), ["looks", "looks", "plan_write"]);
        assert.deepEqual(decides(': >"$DATA_ROOT/restoring"'), ["looks", "looks", "restores"]);
    });

    it("without a pause, once, after it has written what may be all that was missing", () => {
        const { out } = new Shell(START).run(`n=0
            start_without_data() { n=$((n + 1)); echo looks; case $n in 1) AGAIN=yes ;; 3) exit ;; esac; return 1; }
            ${named("sleep")}
            decide`);
        assert.deepEqual(out, ["looks", "looks", "sleep", "looks"]);
    });

    it("but not after TERM, also when the member has left", () => {
        const { out, status } = new Shell(START)
            .has("state/leaving")
            .run(
                'idle_after_leaving() { echo rests; if [ "$TERMINATING" = yes ]; then exit 1; fi; TERMINATING=yes; }\nmain',
            );
        assert.deepEqual([out, status], [["rests"], 0]);
    });
});

describe("a copy of another pod's volume", () => {
    it("is not given up while marker and StatefulSet cannot be read", () => {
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

    it("only when the raised number of the disk is on it", () => {
        assert.deepEqual(launches(new Shell(START), failing("file_flush")), ["fails"]);
    });

    it("on a volume that names both its cluster and its ordinal, whichever was missing", () => {
        for (const there of ["data/identity", "data/ordinal"]) {
            const shell = new Shell(START).has(there, "0");
            assert.deepEqual(launches(shell), ["etcd"]);
            assert.match(`${shell.file("data/identity")} ${shell.file("data/ordinal")}`, /^[0-9a-f]{64} 0$/);
        }
    });

    it("without comparing its data when the cluster is new, although others serve", () => {
        const compares = (state: string) =>
            new Shell(START)
                .with({ COMPARE_AT_START: "CHECK=" })
                .run(`etcd_http_get() { :; }\nlaunch_set_initial_check ${state}\necho "$CHECK"`)
                .out.join();
        assert.deepEqual(["new", "existing"].map(compares), ["false", "true"]);
    });
});
