// The steps of a recovery from quorum loss: request, veto period, claim and completion.
import assert from "node:assert/strict";

import { Shell, voter } from "../support/shell/functions";

const START = ["member/start"];

describe("a recovery", () => {
    const pending = (...state: string[]) =>
        new Shell(START)
            .clusterState(...state)
            .run("cluster_state_read; request_pending")
            .out.join();

    it("is pending until it is completed or refused", () => {
        assert.equal(pending("formed id", "recover-from 1 a"), "1 a");
        assert.equal(pending("formed id", "recover-from 1 b", "recovered 1 a", "recovery-refused 0 x"), "1 b");
        assert.equal(pending("formed id", "recover-from 1 a", "recovered 1 a"), "");
        assert.equal(pending("formed id", "recover-from 1 a", "recovery-refused 1 a"), "");
        assert.equal(pending(), "");
    });

    it("is vetoed by a leader with a quorum, unless that leader is the recovered member", () => {
        const hasQuorum = 'etcd_http_get() { [ "${1%%\\?*}" = "$LOCAL_METRICS_URL/readyz" ]; }';
        const vetoes = (shell: Shell, code = hasQuorum) =>
            shell.run(`${code}\ncluster_state_read\nveto_recovery`).out.join();
        const requested = () => new Shell(START).clusterState("formed id", "recover-from 1 a");
        assert.equal(vetoes(requested()), 'cluster_state_compare_and_set "recovery-refused":"1 a"');
        assert.equal(
            vetoes(requested(), `${hasQuorum}; etcd_http_get() { return 1; }`),
            "",
            "an isolated member that still calls itself leader",
        );
        assert.equal(vetoes(new Shell(START).clusterState("formed id")), "");
        const begun = ["formed id", "recover-from 1 a", "recovery-begun 1 a"];
        assert.equal(vetoes(new Shell(START).clusterState(...begun)), "", "too late to refuse");
        assert.equal(vetoes(requested().has("data/life", "1 a")), "");
        assert.equal(vetoes(new Shell(START).clusterState().has("data/life", "1 a")), "", "a withdrawn request");
        assert.equal(vetoes(new Shell(START).clusterState("formed id", "recover-from 1 a", "recovered 1 a")), "");
    });

    const considers = (shell: Shell, code = "") => {
        shell.run(
            `etcd_serves() { return 1; }
            ${code}
            if preflight_recovery; then recovery_begin; fi`,
            [voter(1)],
        );
        return {
            waits: shell.file("state/recovery-since"),
            goes: shell.file("data/recovering"),
        };
    };
    const named = () => new Shell(START, 1).clusterState("formed id", "recover-from 1 a");
    const nothing = { waits: undefined, goes: undefined };

    it("waits for the veto period before the named member starts alone", () => {
        const waiting = considers(named());
        assert.match(waiting.waits ?? "", /^\d+ 1 a$/);
        assert.deepEqual({ ...waiting, waits: undefined }, nothing);
        const since = considers(named().has("state/recovery-since", "1000 1 a"));
        assert.deepEqual(since, { waits: undefined, goes: "1 a" });
        const another = considers(named().has("state/recovery-since", "1000 1 z"));
        assert.equal(another.goes, undefined, "that period was for another request");
        assert.match(another.waits ?? "", / 1 a$/);
    });

    it("says that the veto period has begun", () => {
        const { said } = named().run("etcd_serves() { return 1; }; preflight_recovery || true");
        assert.match(
            said,
            /RECOVERY from the data of set-1 was requested; it begins unless a quorum vetoes it within 60 s/,
        );
    });

    it("does not begin on another ordinal, while a voter serves, or with an unreadable cluster state", () => {
        const other = new Shell(START, 2)
            .clusterState("formed id", "recover-from 1 a")
            .has("state/recovery-since", "1000 1 a");
        assert.deepEqual(considers(other), nothing);
        const answered = considers(named().has("state/recovery-since", "1000 1 a"), 'etcd_serves() { [ "$1" != 1 ]; }');
        assert.deepEqual(answered, nothing);
        for (const code of ["cluster_state_read() { return 1; }", "kube_read_statefulset() { return 1; }"]) {
            const unreadable = considers(
                named().has("state/recovery-since", "1000 1 a"),
                `cluster_state_read\n${code}`,
            );
            assert.deepEqual(
                unreadable,
                { ...nothing, waits: "1000 1 a" },
                "one failed call does not reset the period",
            );
            const away = named().has("state/recovery-since", "1000 1 a").has("state/unread-since", "1");
            assert.deepEqual(
                considers(away, `cluster_state_read\n${code}`),
                nothing,
                "no member can veto during an outage",
            );
        }
        const itself = considers(named().has("state/recovery-since", "1000 1 a"), 'etcd_serves() { [ "$1" = 1 ]; }');
        assert.equal(itself.goes, "1 a", "the named member itself does not count");
        const completed = considers(named().has("data/life", "1 a").has("state/recovery-since", "1000 1 a"));
        assert.deepEqual(completed, nothing, "this volume already completed it");
        const done = new Shell(START, 1)
            .clusterState("formed id", "recover-from 1 a", "recovered 1 a")
            .has("state/recovery-since", "1");
        assert.deepEqual(considers(done), nothing);
    });

    it("is published by the volume that completed it, but never over a later recovery", () => {
        const completed = (unnoted: string, ...state: string[]) =>
            new Shell(START)
                .has("data/life", "1 a")
                .has("data/unnoted", unnoted)
                .clusterState(...state);
        const publishes = (shell: Shell) =>
            shell.run("cluster_state_read; recovery_publish && echo done || echo not").out;
        const written = ['cluster_state_compare_and_set "formed":"id","recovered":"1 a","recovery-begun":null', "done"];
        for (const state of [
            ["formed id", "recovered 2 z", "recovery-begun 1 a", "recover-from 0 b"],
            ["formed id", "recovered 2 z", "recover-from 1 a"],
            ["recovered 2 z"],
        ]) {
            const shell = completed("1 a", ...state);
            assert.deepEqual(publishes(shell), written);
            assert.equal(shell.file("data/unnoted"), undefined);
        }
        for (const later of ["recovered 2 z", "recovery-begun 2 z"]) {
            const shell = completed("1 a", "formed id", later);
            assert.deepEqual(publishes(shell), ["done"]);
            assert.equal(shell.file("data/unnoted"), "1 a");
        }
        assert.deepEqual(
            publishes(completed("2 b", "formed id")),
            ["done"],
            "it stopped before the generation was recorded",
        );
        const idle = new Shell(START).has("data/life", "1 a").clusterState("formed id", "recover-from 1 a");
        assert.deepEqual(publishes(idle), ["done"]);
        for (const code of ["cluster_state_compare_and_set() { return 1; }", "cluster_state_read() { return 1; }"]) {
            const shell = completed("1 a", "formed id", "recover-from 1 a");
            assert.equal(shell.succeeds(`cluster_state_read; ${code}; recovery_publish`), false);
            assert.equal(shell.file("data/unnoted"), "1 a");
        }
    });

    it("deletes the backup that the program fetched for it, and no other file", () => {
        const keeps = (name: string) => {
            const generation = `1 a ${name}`;
            const shell = new Shell(START)
                .has("data/life", generation)
                .has("data/unnoted", generation)
                .has(`data/${name}`);
            shell.clusterState("formed id", `recover-from ${generation}`).run("cluster_state_read; recovery_publish");
            assert.equal(shell.file("data/unnoted"), undefined);
            return shell.file(`data/${name}`) !== undefined;
        };
        assert.deepEqual(["backup-a.db", "backup-b.db", "snapshot.db"].map(keeps), [false, true, true]);
    });

    describe("is claimed in the cluster state at the last moment", () => {
        const claims = (code: string, ...state: string[]) =>
            new Shell(START)
                .has("data/recovering", "1 a")
                .clusterState("formed id", ...state)
                .run(`etcd_serves() { return 1; }\nREQUEST='1 a'\n${code}\nrecovery_claim && echo goes || echo drops`)
                .out.join();
        const CLAIM = 'cluster_state_compare_and_set "recovery-begun":"1 a"';

        it("if it is pending and no member serves", () => {
            assert.equal(claims("", "recover-from 1 a"), `${CLAIM},goes`);
            assert.equal(claims("", "recover-from 1 a", "recovery-refused 1 a"), "drops");
            assert.equal(claims("", "recover-from 0 b"), "drops");
            assert.equal(claims(""), "drops");
            assert.equal(claims('etcd_serves() { [ "$1" = 2 ]; }', "recover-from 1 a"), "drops");
        });

        it("or if it had already begun, unless it was withdrawn before any change", () => {
            assert.equal(claims("", "recovery-begun 1 a", "recover-from 1 a"), "goes");
            assert.equal(claims('touch "$DATA_ROOT/forced"', "recovery-begun 1 a"), "goes");
            assert.equal(claims("", "recovery-begun 1 a", "recovery-refused 1 a", "recover-from 1 a"), "drops");
            const refuses = `etcd_serves() { :; }
                cluster_state_compare_and_set() { echo "$*"; echo 'formed id' >"$STATE_DIR/cluster-state"; }`;
            for (const code of [refuses, `${refuses}\ntouch "$DATA_ROOT/forced"`]) {
                const refused = '"recovery-begun":null,"recovery-refused":"1 a",drops';
                assert.equal(claims(code, "recovery-begun 1 a", "recover-from 1 a"), refused, "a quorum came back");
            }
            const back = `cluster_state_compare_and_set() { echo "$*"; echo 'formed id' >"$STATE_DIR/cluster-state"; }`;
            assert.equal(claims(back, "recovery-begun 1 a"), '"recovery-begun":null,drops');
        });

        it("and retried after a conflict or while the API server is down", () => {
            const refused = `cluster_state_compare_and_set() { echo 'recovery-refused 1 a' >>"$STATE_DIR/cluster-state"; return 1; }`;
            assert.equal(claims(refused, "recover-from 1 a"), "drops");
            const late = `n=0
                cluster_state_read() { n=$((n + 1)); [ "$n" -gt 2 ] && cp "$STATE_DIR/cluster-state" "$STATE_DIR/cluster-state.$$"; }`;
            assert.equal(claims(late, "recover-from 1 a"), `${CLAIM},goes`);
        });
    });

    it("is cancelled if it cannot be claimed, but data that etcd may have changed stays fenced", () => {
        const confirms = (code: string, forced = false) => {
            const shell = new Shell(START).has("data/recovering", "1 a").clusterState("formed id");
            if (forced) {
                shell.has("data/forced");
            }
            const { out, said } = shell.run(
                `preflight_recovery() { return 1; }
                disk_has_wal() { :; }
                data_quarantine() { echo "quarantines $(cat "$DATA_ROOT/recovering")"; }
                n=0
                sleep() { n=$((n + 1)); if [ "$n" -gt 2 ]; then echo waits; exit 0; fi; }
                ${code}
                fence_confirm_recovery`,
            );
            return { request: shell.file("data/recovering"), forced: shell.file("data/forced"), out: out.join(), said };
        };
        assert.equal(confirms("recovery_claim() { :; }").request, "1 a");
        const dropped = confirms("recovery_claim() { return 1; }");
        assert.deepEqual([dropped.request, dropped.out], [undefined, ""]);
        const no = "recovery_claim() { return 1; }";
        const fenced = confirms(`${no}\netcd_ask_others() { CTL_ERROR=silence; return 1; }`, true);
        assert.deepEqual([fenced.request, fenced.forced, fenced.out], ["1 a", "yes", "waits"], "indefinitely");
        assert.match(fenced.said, /HELD: the recovery from set-0 was refused after it had begun/);
        const superseded = confirms(`${no}\netcd_ask_others() { :; }`, true);
        assert.deepEqual([superseded.request, superseded.forced], [undefined, undefined]);
        assert.equal(superseded.out, "quarantines 1 a", "the data is quarantined before the request is dropped");
        const newRequest = (request: string) =>
            `recovery_claim() { [ "$REQUEST" = '1 b' ]; }
            etcd_ask_others() { return 1; }
            preflight_recovery() { REQUEST='${request}'; }`;
        const later = confirms(newRequest("1 b"), true);
        assert.deepEqual([later.request, later.out], ["1 b", ""], "a later request is claimed too");
        const snapshot = confirms(newRequest("1 c file"), true);
        assert.deepEqual([snapshot.request, snapshot.out], ["1 a", ""], "a snapshot restore takes precedence");
    });

    it("is blocked by a bad snapshot or volume, and publishes the reason once", () => {
        const publishes = (why: string, ...state: string[]) =>
            new Shell(START)
                .clusterState(...state)
                .run(`cluster_state_read; REQUEST='1 a f'; preflight_publish_obstacle '${why}'`)
                .out.join();
        assert.equal(publishes("bad"), "cluster_state_set recovery-hold 1 a f: bad");
        assert.equal(publishes("bad", "recovery-hold 1 a f: bad"), "");
        assert.equal(publishes("", "recovery-hold 1 a f: bad"), "cluster_state_set recovery-hold ");
        assert.equal(publishes(""), "");
        const shell = new Shell(START, 1)
            .has("secrets/root-password/password")
            .clusterState("formed id", "recover-from 1 a f")
            .has("state/recovery-since", "1000 1 a");
        const { out, said } = shell.run(
            "etcd_serves() { return 1; }; snapshot_file_problem() { echo 'f is not there'; }; preflight_recovery || echo waits",
        );
        assert.deepEqual(out, ["cluster_state_set recovery-hold 1 a f: f is not there", "waits"]);
        assert.match(said, /RECOVERY from ordinal \d is blocked: f is not there/);
        assert.equal(shell.file("state/recovery-since"), "held");
        const full = shell.run(
            "etcd_serves() { return 1; }; volume_test_write() { return 1; }; preflight_recovery || echo waits",
        );
        assert.match(full.said, /RECOVERY from ordinal 1 is blocked: the volume of set-1 is not writable/);
        const joining = new Shell(START, 1)
            .clusterState("formed id", "recover-from 1 a")
            .has("data/joining", "0")
            .run("etcd_serves() { return 1; }; preflight_recovery || echo waits");
        assert.match(joining.said, /is blocked: set-1 was still joining and never became a voter/);
        const valid = shell.run(
            "etcd_serves() { return 1; }; snapshot_file_problem() { :; }; preflight_recovery || echo waits",
        );
        assert.match(valid.said, /RECOVERY from the snapshot/);
        assert.match(
            shell.file("state/recovery-since") ?? "",
            /^\d+ 1 a f$/,
            "the veto period begins once the file is valid",
        );
    });

    it("begins from the named data or snapshot", () => {
        const begins = (request: string) => {
            const shell = new Shell(START);
            shell.run(`REQUEST='${request}'; recovery_begin`);
            return [shell.file("data/recovering"), shell.file("data/restoring")];
        };
        assert.deepEqual(begins("1 a"), ["1 a", undefined]);
        assert.deepEqual(begins("1 a f"), [undefined, "1 a f"]);
    });

    it("makes a pod without data wait and report why", () => {
        const waits = (request: string) =>
            new Shell(START, 1)
                .clusterState("formed id", `recover-from ${request}`)
                .run(`preflight_report_waiting '${request}'`).said;
        assert.match(waits("1 a"), /but it has no data/);
        assert.match(waits("0 a"), /until the recovery from ordinal 0/);
        assert.match(waits("1 a f"), /until the recovery from ordinal 1/);
    });
});
