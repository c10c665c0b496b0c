// What lets a cluster begin, step by step; and what a recovery of a lost quorum is made of.
import assert from "assert";
import { createHash } from "crypto";

import { Shell, url, voter } from "../support/shell/functions";

const LIBRARIES = ["member/start"];
const IDENTITY = "3c469e9d6c5875d37a43f353d4f88e61fcf812c66eee3457465a40b0da4153e0";

describe("formation, step by step", () => {
    const pod = (...marker: string[]) =>
        new Shell(LIBRARIES, 1)
            .has("data/formation-nonce", "nonce")
            .marker("version 7", "initialClusterSize 3", ...marker);
    const empty = ["member-0 empty a", "member-1 empty nonce", "member-2 empty c"];
    const forms = (shell: Shell, code = "") => {
        const { out, said } = shell.run(
            `plan_write() { echo "plan $1 $3"; }\nreport_unreported_pvcs() { :; }\ncluster_state_read\n${code}\nif bootstrap_step; then echo may start; else echo waits; fi`,
        );
        return { out: out.join("; "), said };
    };
    const STARTS = "cluster_state_set member-1 started nonce 7; plan_write new token; may start";

    it("reports an empty disk first, and looks again", () => {
        assert.equal(forms(pod()).out, "cluster_state_set member-1 empty nonce; waits");
        assert.equal(
            forms(pod("member-1 empty other")).out,
            "cluster_state_set member-1 empty nonce; waits",
            "another disk",
        );
        const lost = forms(pod(), "cluster_state_set() { KUBE_ERROR=lost; return 1; }");
        assert.equal(lost.out, "waits");
        assert.match(lost.said, /cannot report to ConfigMap marker: lost/);
        assert.doesNotMatch(forms(pod()).said, /cannot report/);
    });

    it("starts when everybody has reported an empty disk", () => {
        assert.equal(forms(pod(...empty)).out, STARTS);
        assert.equal(forms(pod("member-0 started a", ...empty.slice(1))).out, STARTS);
    });

    it("does not start when somebody wrote meanwhile", () => {
        assert.equal(forms(pod(...empty), "cluster_state_set() { return 1; }").out, "waits");
    });

    it("does not start beside a snapshot that is being restored, though it is asked for no more", () => {
        const begun = forms(pod("recovery-begun 2 a file", ...empty));
        assert.equal(begun.out, "waits");
        assert.match(begun.said, /until ordinal 2 has ended, or taken back, the recovery/);
        const knowsNothing = forms(pod("recovery-begun 1 a file", ...empty));
        assert.equal(knowsNothing.out, 'cluster_state_compare_and_set "recovery-begun":null; waits');
    });

    it("starts again on the disk that it was started on, and on no other", () => {
        assert.equal(forms(pod("member-1 started nonce")).out, "plan_write new token; may start");
        const replaced = forms(pod("member-1 started other"));
        assert.equal(replaced.out, "waits");
        assert.match(replaced.said, /was replaced after the bootstrap began/);
    });

    it("waits for those that have not reported, or hold data", () => {
        const waits = (lines: string[], reason: RegExp) => {
            const { out, said } = forms(pod(...lines));
            assert.equal(out, "waits");
            assert.match(said, reason);
        };
        waits(empty.slice(0, 2), /cluster of 3: ordinal 2 has not reported\. /);
        waits([...empty.slice(0, 2), "member-2 data abc"], /ordinal 2 holds data of this cluster, which must come up/);
        waits([...empty.slice(0, 2), "member-2 foreign abc"], /ordinal 2 holds data of another cluster\. /);
        waits([...empty, "member-4 data abc"], /ordinal 4 holds data of this cluster/);
    });

    it("waits as an ordinal beyond the first members", () => {
        const beyond = new Shell(LIBRARIES, 3).has("data/formation-nonce", "nonce");
        const marker = ["initialClusterSize 3", "member-3 empty nonce", "member-2 empty c", ...empty.slice(0, 2)];
        const { out, said } = forms(beyond.marker(...marker), "STS_REPLICAS=4");
        assert.equal(out, "waits");
        assert.match(said, /waiting for ordinals 0 to 2 to form/);
    });

    it("does nothing without a StatefulSet or a writable disk", () => {
        const refused = forms(pod(...empty), "kube_read_statefulset() { KUBE_ERROR=refused; return 1; }");
        assert.equal(refused.out, "waits");
        assert.match(refused.said, /cannot read StatefulSet set: refused/);
        const full = forms(pod(...empty), "disk_nonce() { return 1; }");
        assert.equal(full.out, "waits");
        assert.match(full.said, /cannot write to the volume/);
    });

    describe("begins with what belongs into the marker first, written at once by whoever comes first", () => {
        const opens = (...marker: string[]) => {
            const { out, said } = new Shell(LIBRARIES, 1)
                .marker("version 7", ...marker)
                .run("head() { echo random; }\ncluster_state_read\nbootstrap_init_cluster_state || echo not");
            return { out: out.join(), said };
        };
        it("the size, and a number that makes the IDs of this formation its own", () => {
            assert.match(
                opens("size-at-formation 3").out,
                /^cluster_state_compare_and_set "initialClusterSize":"3","formation":"[0-9a-f]{16}"$/,
            );
            const unsized = opens();
            assert.equal(unsized.out, "not");
            assert.match(unsized.said, /has no size at formation/);
        });

        it("a request that was left over in the stack, as refused; but not one for a snapshot", () => {
            assert.match(
                opens("size-at-formation 3", "recover-from 1 a").out,
                /,"formation":"[0-9a-f]{16}","recovery-refused":"1 a"$/,
            );
            assert.doesNotMatch(opens("size-at-formation 3", "recover-from 1 a f").out, /refused/);
        });

        it("and nothing is pending before that", () => {
            const { out } = new Shell(LIBRARIES).marker("recover-from 1 a").run("cluster_state_read; request_pending");
            assert.deepEqual(out, []);
        });
    });

    it("gives each formation IDs of its own; a marker from before keeps those that it had", () => {
        const id = (...marker: string[]) =>
            new Shell(LIBRARIES, 1)
                .marker(...marker)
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

    it("waits for a volume of a higher ordinal that has not reported", () => {
        const claims = (code: string, ...marker: string[]) =>
            new Shell(LIBRARIES, 1)
                .marker("initialClusterSize 3", ...marker)
                .run(`${code}\ncluster_state_read\nreport_unreported_pvcs`)
                .out.join();
        const there =
            "kube() { for each in $*; do case $each in datadir-set-3|datadir-set-8) echo persistentvolumeclaim/$each ;; esac; done; }";
        assert.match(claims(there), /PersistentVolumeClaim datadir-set-3, .*PersistentVolumeClaim datadir-set-8, /);
        assert.doesNotMatch(claims(there, "member-3 empty a"), /datadir-set-3/);
        assert.equal(claims('kube() { case " $* " in *"datadir-set-2 "*) echo x/y ;; esac; }'), "", "it has a pod");
        assert.equal(claims("kube() { KUBE_ERROR='Error (Forbidden): no'; return 1; }"), "", "rights from before");
        assert.match(claims("kube() { KUBE_ERROR=slow; return 1; }"), /are not known: slow/);
        const waits = forms(pod(...empty), "report_unreported_pvcs() { echo 'a claim; '; }");
        assert.equal(waits.out, "waits");
        assert.match(waits.said, /WAITING to bootstrap a cluster of 3: a claim\. /);
    });

    it("tells this disk by a number that is drawn once", () => {
        const shell = new Shell(LIBRARIES);
        const [first, second] = shell.run("disk_nonce; disk_nonce").out;
        assert.match(first!, /^[0-9a-f]{32}$/);
        assert.equal(second, first);
        assert.notEqual(new Shell(LIBRARIES).run("disk_nonce").out[0], first);
    });

    it("tells data of another cluster from ours, from data without a name, and from none", () => {
        const foreign = (wal: boolean, identity?: string) => {
            const shell = new Shell(LIBRARIES);
            if (wal) {
                shell.has("data/default.etcd/member/wal/0.wal");
            }
            if (identity) {
                shell.has("data/identity", identity);
            }
            return shell.succeeds("identity_is_foreign");
        };
        assert.equal(new Shell(LIBRARIES).run("disk_expected_identity").out[0], IDENTITY);
        assert.equal(foreign(true, "other"), true);
        assert.equal(foreign(true, IDENTITY), false);
        assert.equal(foreign(true), false);
        assert.equal(foreign(false, "other"), false);
    });

    it("tells a copy of another pod's data from its own, and from that of before", () => {
        const copied = (ordinal: string | undefined, wal = true) => {
            const shell = new Shell(LIBRARIES, 1);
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
            const shell = new Shell(LIBRARIES, 1).has("data/ordinal", "0").has("data/default.etcd/member/wal/0.wal");
            const { said } = shell.run(
                `sleep() { exit; }\n${code}\ncluster_state_read() { :; }\nidentity_refuse_foreign_data`,
            );
            return [/REFUSED: .* holds a copy of the data of set-0/.test(said), shell.file("state/superseded")];
        };
        assert.deepEqual(waits("generation_disk_is_replaceable() { return 1; }"), [true, undefined]);
        assert.deepEqual(waits("generation_disk_is_replaceable() { :; }"), [false, "yes"], "it joins anew");
        const shell = new Shell(LIBRARIES, 1).has("data/ordinal", "0");
        shell.run("disk_record_member a");
        assert.equal(shell.file("data/ordinal"), "1", "what joins here is its own");
    });

    it("reports to a marker that can be read, and only what it does not say yet", () => {
        const reports = (shell: Shell) => shell.run("report_write 'empty a' && echo reported || echo not").out.join();
        assert.equal(reports(pod()), "cluster_state_set member-1 empty a,reported");
        assert.equal(reports(pod("member-1 empty a")), "reported");
        assert.equal(reports(new Shell(LIBRARIES, 1)), "not");
    });
});

describe("recovery, step by step", () => {
    const pending = (...marker: string[]) =>
        new Shell(LIBRARIES)
            .marker(...marker)
            .run("cluster_state_read; request_pending")
            .out.join();

    it("is pending until it is carried out or refused", () => {
        assert.equal(pending("formed id", "recover-from 1 a"), "1 a");
        assert.equal(pending("formed id", "recover-from 1 b", "recovered 1 a", "recovery-refused 0 x"), "1 b");
        assert.equal(pending("formed id", "recover-from 1 a", "recovered 1 a"), "");
        assert.equal(pending("formed id", "recover-from 1 a", "recovery-refused 1 a"), "");
        assert.equal(pending(), "");
    });

    it("is objected to by a leader with a quorum, but not when it is this disk's own", () => {
        const proves = 'etcd_http_get() { [ "${1%%\\?*}" = "$LOCAL_METRICS_URL/readyz" ]; }';
        const objects = (shell: Shell, code = proves) =>
            shell.run(`${code}\ncluster_state_read\nveto_recovery`).out.join();
        const asked = () => new Shell(LIBRARIES).marker("formed id", "recover-from 1 a");
        assert.equal(objects(asked()), 'cluster_state_compare_and_set "recovery-refused":"1 a"');
        assert.equal(
            objects(asked(), `${proves}; etcd_http_get() { return 1; }`),
            "",
            "alone, and still called the leader",
        );
        assert.equal(objects(new Shell(LIBRARIES).marker("formed id")), "");
        const begun = ["formed id", "recover-from 1 a", "recovery-begun 1 a"];
        assert.equal(
            objects(new Shell(LIBRARIES).marker(...begun)),
            "",
            "it has begun, and cannot be refused any more",
        );
        assert.equal(objects(asked().has("data/life", "1 a")), "");
        assert.equal(
            objects(new Shell(LIBRARIES).marker().has("data/life", "1 a")),
            "",
            "a request that was taken back",
        );
        assert.equal(objects(new Shell(LIBRARIES).marker("formed id", "recover-from 1 a", "recovered 1 a")), "");
    });

    const considers = (shell: Shell, code = "") => {
        shell.run(
            `etcd_serves() { return 1; }
            veto_announce() { :; }
            ${code}
            if preflight_recovery; then recovery_begin; fi`,
            [voter(1)],
        );
        return {
            waits: shell.file("state/recovery-since"),
            goes: shell.file("data/recovering"),
        };
    };
    const named = () => new Shell(LIBRARIES, 1).marker("formed id", "recover-from 1 a");
    const nothing = { waits: undefined, goes: undefined };

    it("waits for an objection before the named member goes on alone", () => {
        const waiting = considers(named());
        assert.match(waiting.waits ?? "", /^\d+ 1 a$/);
        assert.deepEqual({ ...waiting, waits: undefined }, nothing);
        const since = considers(named().has("state/recovery-since", "1000 1 a"));
        assert.deepEqual(since, { waits: undefined, goes: "1 a" });
        const another = considers(named().has("state/recovery-since", "1000 1 z"));
        assert.equal(another.goes, undefined, "that time was for another request");
        assert.match(another.waits ?? "", / 1 a$/);
    });

    it("is passed on, where scripts of before look for it, before its time begins", () => {
        const passes = (code: string, ...marker: string[]) => {
            const shell = new Shell(LIBRARIES, 1).marker("formed id", "recover-from 1 a", ...marker);
            const stubs = 'etcd_serves() { return 1; }; veto_announce() { echo "announces $1"; }';
            const { out } = shell.run(`${stubs}\n${code}\npreflight_recovery || true`);
            return [...out, shell.file("state/recovery-since") === undefined ? "waits" : "begins"];
        };
        assert.deepEqual(passes(""), ["announces 1 a", "begins"]);
        assert.deepEqual(passes("", "announced 0 z"), ["announces 1 a", "begins"]);
        assert.deepEqual(passes("", "announced 1 a"), ["begins"]);
        const unheard = new Shell(LIBRARIES, 1).marker("formed id", "recover-from 1 a");
        const { said } = unheard.run(
            "etcd_serves() { return 1; }; veto_announce() { KUBE_ERROR=refused; return 1; }; preflight_recovery || true",
        );
        assert.match(said, /RECOVERY from the data of set-1 is waiting: it cannot be announced in .*: refused/);
        assert.equal(unheard.file("state/recovery-since"), "held", "its time has not begun");
    });

    it("is taken back where scripts of before look for it, once it is pending no more", () => {
        const withdraws = (...marker: string[]) =>
            new Shell(LIBRARIES, 1)
                .marker(...marker)
                .run("veto_clear_announcement() { echo withdraws; }\ncluster_state_read\nveto_clear_stale_announcement")
                .out.join();
        const read = "size-at-formation 3\nformed id";
        assert.equal(withdraws(read, "announced 1 a"), "withdraws", "asked for no more");
        assert.equal(withdraws(read, "announced 1 a", "recover-from 0 b"), "withdraws");
        assert.equal(withdraws(read, "announced 1 a", "recover-from 1 a", "recovered 1 a"), "withdraws");
        assert.equal(withdraws(read, "announced 1 a", "recover-from 1 a"), "");
        assert.equal(withdraws(read), "");
        assert.equal(withdraws("announced 1 a"), "", "the order of a program of before");
        const failed = new Shell(LIBRARIES, 1).marker(read, "announced 1 a");
        assert.equal(
            failed.succeeds(
                "veto_clear_announcement() { return 1; }; cluster_state_read; veto_clear_stale_announcement",
            ),
            true,
        );
        const { said } = named().run("etcd_serves() { return 1; }; veto_announce() { :; }; preflight_recovery || true");
        assert.match(
            said,
            /RECOVERY from the data of set-1 was requested; it begins unless a quorum vetoes it within 60 s/,
        );
    });

    it("is not begun by another, beside a voter that answers, or on a marker that cannot be read", () => {
        const other = new Shell(LIBRARIES, 2)
            .marker("formed id", "recover-from 1 a")
            .has("state/recovery-since", "1000 1 a");
        assert.deepEqual(considers(other), nothing);
        const answered = considers(named().has("state/recovery-since", "1000 1 a"), 'etcd_serves() { [ "$1" != 1 ]; }');
        assert.deepEqual(answered, nothing);
        for (const code of ["cluster_state_read() { return 1; }", "kube_read_statefulset() { return 1; }"]) {
            const blind = considers(named().has("state/recovery-since", "1000 1 a"), `cluster_state_read\n${code}`);
            assert.deepEqual(blind, { ...nothing, waits: "1000 1 a" }, "it may have been one call");
            const away = named().has("state/recovery-since", "1000 1 a").has("state/unread-since", "1");
            assert.deepEqual(considers(away, `cluster_state_read\n${code}`), nothing, "nobody can object meanwhile");
        }
        const itself = considers(named().has("state/recovery-since", "1000 1 a"), 'etcd_serves() { [ "$1" = 1 ]; }');
        assert.equal(itself.goes, "1 a", "whoever asks does not answer");
        const lived = considers(named().has("data/life", "1 a").has("state/recovery-since", "1000 1 a"));
        assert.deepEqual(lived, nothing, "it was carried out on this disk");
        const done = new Shell(LIBRARIES, 1)
            .marker("formed id", "recover-from 1 a", "recovered 1 a")
            .has("state/recovery-since", "1");
        assert.deepEqual(considers(done), nothing);
    });

    it("is over once etcd leads alone, and the disk has its new life", () => {
        const shell = new Shell(LIBRARIES).has("data/recovering", "1 a").has("data/forced");
        shell.run("recovery_finish");
        assert.equal(shell.file("data/life"), "1 a");
        assert.equal(shell.file("data/unnoted"), "1 a");
        assert.equal(shell.file("data/recovering") ?? shell.file("data/forced"), undefined);
        const idle = new Shell(LIBRARIES);
        idle.run("recovery_finish");
        assert.equal(idle.file("data/life"), undefined);
        // While it is stopped, to be started alone, its quorum may return.
        const stopping = new Shell(LIBRARIES).has("data/recovering", "1 a");
        stopping.run("recovery_finish");
        assert.deepEqual([stopping.file("data/life"), stopping.file("data/recovering")], [undefined, "1 a"]);
    });

    it("is written into the marker by the disk that carried it out, but never over one that began later", () => {
        const carriedOut = (unnoted: string, ...marker: string[]) =>
            new Shell(LIBRARIES)
                .has("data/life", "1 a")
                .has("data/unnoted", unnoted)
                .marker(...marker);
        const notes = (shell: Shell) => shell.run("cluster_state_read; recovery_publish && echo done || echo not").out;
        const written = ['cluster_state_compare_and_set "formed":"id","recovered":"1 a","recovery-begun":null', "done"];
        for (const marker of [
            ["formed id", "recovered 2 z", "recovery-begun 1 a", "recover-from 0 b"],
            ["formed id", "recovered 2 z", "recover-from 1 a"],
            ["recovered 2 z"],
        ]) {
            const shell = carriedOut("1 a", ...marker);
            assert.deepEqual(notes(shell), written);
            assert.equal(shell.file("data/unnoted"), undefined);
        }
        for (const later of ["recovered 2 z", "recovery-begun 2 z"]) {
            const shell = carriedOut("1 a", "formed id", later);
            assert.deepEqual(notes(shell), ["done"]);
            assert.equal(shell.file("data/unnoted"), "1 a");
        }
        assert.deepEqual(notes(carriedOut("2 b", "formed id")), ["done"], "it was stopped before this became its life");
        const idle = new Shell(LIBRARIES).has("data/life", "1 a").marker("formed id", "recover-from 1 a");
        assert.deepEqual(notes(idle), ["done"]);
        for (const code of ["cluster_state_compare_and_set() { return 1; }", "cluster_state_read() { return 1; }"]) {
            const shell = carriedOut("1 a", "formed id", "recover-from 1 a");
            assert.equal(shell.succeeds(`cluster_state_read; ${code}; recovery_publish`), false);
            assert.equal(shell.file("data/unnoted"), "1 a");
        }
    });

    it("takes away the backup that the program had put there for it, and nothing of a person's", () => {
        const leaves = (name: string) => {
            const life = `1 a ${name}`;
            const shell = new Shell(LIBRARIES).has("data/life", life).has("data/unnoted", life).has(`data/${name}`);
            shell.marker("formed id", `recover-from ${life}`).run("cluster_state_read; recovery_publish");
            assert.equal(shell.file("data/unnoted"), undefined);
            return shell.file(`data/${name}`) !== undefined;
        };
        assert.deepEqual(["backup-a.db", "backup-b.db", "snapshot.db"].map(leaves), [false, true, true]);
    });

    describe("is claimed in the marker at the last moment", () => {
        const claims = (code: string, ...marker: string[]) =>
            new Shell(LIBRARIES)
                .has("data/recovering", "1 a")
                .marker("formed id", ...marker)
                .run(`etcd_serves() { return 1; }\nREQUEST='1 a'\n${code}\nrecovery_claim && echo goes || echo drops`)
                .out.join();
        const CLAIM = 'cluster_state_compare_and_set "recovery-begun":"1 a"';

        it("while it is pending and nobody serves", () => {
            assert.equal(claims("", "recover-from 1 a"), `${CLAIM},goes`);
            assert.equal(claims("", "recover-from 1 a", "recovery-refused 1 a"), "drops");
            assert.equal(claims("", "recover-from 0 b"), "drops");
            assert.equal(claims(""), "drops");
            assert.equal(claims('etcd_serves() { [ "$1" = 2 ]; }', "recover-from 1 a"), "drops");
        });

        it("or was begun before, and not taken back before anything had happened", () => {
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

        it("and looks again when somebody wrote meanwhile, or the API server is away", () => {
            const refused = `cluster_state_compare_and_set() { echo 'recovery-refused 1 a' >>"$STATE_DIR/cluster-state"; return 1; }`;
            assert.equal(claims(refused, "recover-from 1 a"), "drops");
            const late = `n=0
                cluster_state_read() { n=$((n + 1)); [ "$n" -gt 2 ] && cp "$STATE_DIR/cluster-state" "$STATE_DIR/cluster-state.$$"; }`;
            assert.equal(claims(late, "recover-from 1 a"), `${CLAIM},goes`);
        });
    });

    it("is dropped when it cannot be claimed; but etcd that may have started alone never starts again", () => {
        const confirms = (code: string, forced = false) => {
            const shell = new Shell(LIBRARIES).has("data/recovering", "1 a").marker("formed id");
            if (forced) {
                shell.has("data/forced");
            }
            const { out, said } = shell.run(
                `preflight_recovery() { return 1; }
                disk_has_wal() { :; }
                data_quarantine() { echo "sets aside $(cat "$DATA_ROOT/recovering")"; }
                n=0
                sleep() { n=$((n + 1)); if [ "$n" -gt 2 ]; then echo waits; exit 0; fi; }
                ${code}
                fence_confirm_recovery`,
            );
            return { word: shell.file("data/recovering"), forced: shell.file("data/forced"), out: out.join(), said };
        };
        assert.equal(confirms("recovery_claim() { :; }").word, "1 a");
        const dropped = confirms("recovery_claim() { return 1; }");
        assert.deepEqual([dropped.word, dropped.out], [undefined, ""]);
        const no = "recovery_claim() { return 1; }";
        const held = confirms(`${no}\netcd_ask_others() { CTL_ERROR=silence; return 1; }`, true);
        assert.deepEqual([held.word, held.forced, held.out], ["1 a", "yes", "waits"], "for as long as it takes");
        assert.match(held.said, /HELD: the recovery from set-0 was refused after it had begun/);
        const overtaken = confirms(`${no}\netcd_ask_others() { :; }`, true);
        assert.deepEqual([overtaken.word, overtaken.forced], [undefined, undefined]);
        assert.equal(overtaken.out, "sets aside 1 a", "first that, then the word is dropped");
        const anew = (request: string) =>
            `recovery_claim() { [ "$REQUEST" = '1 b' ]; }
            etcd_ask_others() { return 1; }
            preflight_recovery() { REQUEST='${request}'; }`;
        const later = confirms(anew("1 b"), true);
        assert.deepEqual([later.word, later.out], ["1 b", ""], "a later word of a person is claimed as well");
        const snapshot = confirms(anew("1 c file"), true);
        assert.deepEqual([snapshot.word, snapshot.out], ["1 a", ""], "that of a snapshot goes first");
    });

    it("is held by what is wrong with the snapshot, which the marker says once", () => {
        const holds = (why: string, ...marker: string[]) =>
            new Shell(LIBRARIES)
                .marker(...marker)
                .run(`cluster_state_read; REQUEST='1 a f'; preflight_publish_obstacle '${why}'`)
                .out.join();
        assert.equal(holds("bad"), "cluster_state_set recovery-hold 1 a f: bad");
        assert.equal(holds("bad", "recovery-hold 1 a f: bad"), "");
        assert.equal(holds("", "recovery-hold 1 a f: bad"), "cluster_state_set recovery-hold ");
        assert.equal(holds(""), "");
        const shell = new Shell(LIBRARIES, 1)
            .marker("formed id", "recover-from 1 a f")
            .has("state/recovery-since", "1000 1 a");
        const { out, said } = shell.run(
            "etcd_serves() { return 1; }; veto_announce() { :; }; snapshot_file_problem() { echo 'f is not there'; }; preflight_recovery || echo waits",
        );
        assert.deepEqual(out, ["cluster_state_set recovery-hold 1 a f: f is not there", "waits"]);
        assert.match(said, /RECOVERY from ordinal \d is blocked: f is not there/);
        assert.equal(shell.file("state/recovery-since"), "held");
        const full = shell.run(
            "etcd_serves() { return 1; }; veto_announce() { :; }; volume_test_write() { return 1; }; preflight_recovery || echo waits",
        );
        assert.match(full.said, /RECOVERY from ordinal 1 is blocked: the volume of set-1 is not writable/);
        const joining = new Shell(LIBRARIES, 1)
            .marker("formed id", "recover-from 1 a")
            .has("data/joining", "0")
            .run("etcd_serves() { return 1; }; veto_announce() { :; }; preflight_recovery || echo waits");
        assert.match(joining.said, /is blocked: set-1 was still joining and never became a voter/);
        const right = shell.run(
            "etcd_serves() { return 1; }; veto_announce() { :; }; snapshot_file_problem() { :; }; preflight_recovery || echo waits",
        );
        assert.match(right.said, /RECOVERY from the snapshot/);
        assert.match(shell.file("state/recovery-since") ?? "", /^\d+ 1 a f$/, "its time begins when the file is right");
    });

    it("begins from the data, or from the snapshot, that was named", () => {
        const begins = (request: string) => {
            const shell = new Shell(LIBRARIES);
            shell.run(`REQUEST='${request}'; recovery_begin`);
            return [shell.file("data/recovering"), shell.file("data/restoring")];
        };
        assert.deepEqual(begins("1 a"), ["1 a", undefined]);
        assert.deepEqual(begins("1 a f"), [undefined, "1 a f"]);
    });

    it("is waited for by a pod without data, which says what for", () => {
        const waits = (request: string) =>
            new Shell(LIBRARIES, 1)
                .marker("formed id", `recover-from ${request}`)
                .run(`preflight_report_waiting '${request}'`).said;
        assert.match(waits("1 a"), /but it has no data/);
        assert.match(waits("0 a"), /until the recovery from ordinal 0/);
        assert.match(waits("1 a f"), /until the recovery from ordinal 1/);
    });
});
