// How member/start.sh decides and handles etcd's exit, and how member/pre-stop.sh leaves the cluster and transfers leadership.
import assert from "node:assert/strict";

import { fresh, learner, Shell, voter } from "../support/shell/functions";

const START = ["member/start"];
const STOP = ["member/pre-stop"];
const others = [voter(0), voter(2)];

describe("data on the volume", () => {
    const removed = (list: string[], code = "", files = ["state/exited", "data/member-id"]) => {
        const shell = new Shell(START, 1).clusterState();
        files.forEach((file) => shell.has(file, "a1"));
        return shell.succeeds(
            `etcd_ask_others() { :; }; cluster_state_read; ${code || ":"}; data_member_was_removed`,
            list,
        );
    };

    it("is obsolete when etcd has exited and the other members' list lacks its ID", () => {
        assert.equal(removed(others), true);
        assert.equal(removed([...others, voter(1)]), false);
        assert.equal(removed([...others, voter(1, "b1")]), true, "only the ID counts");
    });

    it("is kept if any of that is unknown", () => {
        assert.equal(removed(others, "", ["data/member-id"]), false);
        assert.equal(removed(others, "", ["state/exited"]), false);
        assert.equal(removed([]), false);
        for (const name of ["cluster_state_read", "kube_read_statefulset", "etcd_ask_others"]) {
            assert.equal(removed(others, `${name}() { return 1; }`), false, name);
        }
    });

    const failed = (failures: string, list: string[], code = ":") => {
        const shell = new Shell(START, 1).clusterState().has("data/member-id", "a1");
        if (failures) {
            shell.has("data/joining", failures);
        }
        const { out, said } = shell.run(
            `etcd_ask_others() { :; }; cluster_state_read; ${code}; data_join_failed && echo yes || echo no`,
            list,
        );
        assert.equal(said, "");
        return out.at(-1);
    };

    it("of a learner is obsolete after three crashes without a promotion", () => {
        const list = [...others, learner(1)];
        assert.equal(failed("3", list), "yes");
        assert.equal(failed("2", list), "no");
        assert.equal(failed("", list), "no");
        assert.equal(failed("3", [...others, voter(1)]), "no");
        assert.equal(failed("3", others), "no");
        for (const name of ["cluster_state_read", "kube_read_statefulset", "etcd_ask_others"]) {
            assert.equal(failed("3", list, `${name}() { return 1; }`), "no", name);
        }
    });
});

describe("member/start.sh decides", () => {
    const decides = (code: string, shell = new Shell(START, 1)) => {
        const { out } = shell.run(
            `identity_is_foreign() { return 1; }
            disk_has_wal() { return 1; }
            data_member_was_removed() { return 1; }
            data_join_failed() { return 1; }
            start_without_data() { echo starts; echo new >"$STATE_DIR/plan"; }
            data_quarantine() { echo quarantine; disk_has_wal() { return 1; }; }
            plan_write() { echo "plan $1"; }
            sleep() { echo "sleep $1"; }
            ${code}
            decide`,
        );
        return out.join(" ");
    };
    const wal = "disk_has_wal() { :; }";

    it("to restart on existing data, unless it is obsolete", () => {
        assert.equal(decides(wal), "plan restart");
        assert.equal(decides(`${wal}\ndata_member_was_removed() { :; }`), "quarantine starts");
        assert.equal(decides(`${wal}\ndata_join_failed() { :; }`), "quarantine starts");
        assert.equal(decides(`${wal}\nfence_await_rollback() { touch "$STATE_DIR/superseded"; }`), "quarantine starts");
        assert.equal(decides(wal, new Shell(START).has("state/superseded")), "plan restart", "it is checked again");
        assert.equal(
            decides(`${wal}\nfence_await_generation() { echo generation; }\nfence_await_rollback() { echo rollback; }`),
            "generation rollback plan restart",
        );
    });

    it("to recover once the request is confirmed, and starts over if it is cancelled", () => {
        const recovering = () => new Shell(START).has("data/recovering", "1 a");
        const checks = `${wal}\nfence_await_generation() { STATE_WAS_READ=no; echo checks; }`;
        assert.equal(
            decides(`${checks}\nfence_confirm_recovery() { echo confirms; }`, recovering()),
            "confirms plan restart",
        );
        const dropped = `${checks}\nfence_confirm_recovery() { echo drops; rm "$DATA_ROOT/recovering"; }`;
        assert.equal(decides(dropped, recovering()), "drops checks plan restart");
        const given = `${wal}
            fence_await_generation() { STATE_WAS_READ=no; echo given; echo '1 a' >"$DATA_ROOT/recovering"; fence_await_generation() { :; }; }
            fence_confirm_recovery() { echo confirms; }`;
        assert.equal(decides(given), "given confirms plan restart");
    });

    it("to retry a start without data, less often after a while", () => {
        assert.equal(decides(""), "starts");
        const lost = new Shell(START).has("state/fenced").has("state/superseded").has("state/exited");
        assert.equal(decides("", lost), "starts");
        assert.equal(
            lost.file("state/fenced") ?? lost.file("state/superseded") ?? lost.file("state/exited"),
            undefined,
            "stale state files are removed",
        );
        const rounds = decides(
            'n=0\nstart_without_data() { n=$((n + 1)); echo new >"$STATE_DIR/plan"; [ "$n" -gt 61 ]; }',
        ).split("sleep ");
        assert.deepEqual([rounds[1], rounds[59], rounds[60], rounds.length], ["0.5 ", "0.5 ", "2 ", 62]);
    });

    it("nothing while the volume holds foreign data", () => {
        assert.equal(
            decides("identity_is_foreign() { :; }\nidentity_refuse_foreign_data() { echo refused; exit; }"),
            "refused",
        );
        const waits = new Shell(START).run(
            `n=0
            identity_is_foreign() { n=$((n + 1)); [ "$n" -lt 5 ]; }
            report_write() { echo report; return 1; }
            identity_refuse_foreign_data`,
        );
        assert.deepEqual(waits.out, ["report", "report"]);
    });

    it("from the cluster state whether to bootstrap, join or wait", () => {
        const starts = (shell: Shell) =>
            shell
                .run(
                    "join_step() { echo join; }\nbootstrap_step() { echo bootstrap; }\nstart_without_data || echo waits",
                )
                .out.join();
        assert.equal(starts(new Shell(START).clusterState("initialClusterSize 3")), "bootstrap");
        assert.equal(starts(new Shell(START).clusterState("formed id")), "join");
        assert.equal(starts(new Shell(START)), "waits");
    });
});

describe("member/start.sh runs etcd", () => {
    const launches = (shell: Shell, code = "") => {
        const { out } = shell.run(
            `etcd() { echo "$*" >"$STATE_DIR/etcd"; return 7; }
            env() { shift 2; "$@"; }
            reconcile_loop() { :; }
            file_flush() { :; }
            ${code}
            result=0; launch_etcd || result=$?; echo "$result"`,
        );
        return { status: out.at(-1), etcd: shell.file("state/etcd") ?? "" };
    };
    const planned = (state: string) => new Shell(START).has("state/plan", `${state}\nset-0=url\ntoken 12`);

    it("as planned", () => {
        const { status, etcd } = launches(planned("new"));
        assert.equal(status, "7");
        assert.match(etcd, /--initial-cluster-token=token 12 --initial-cluster-state=new --initial-cluster=set-0=url/);
        assert.doesNotMatch(etcd, /force-new-cluster/);
        assert.match(launches(planned("restart")).etcd, /--initial-cluster-state=existing/);
    });

    it("on the loopback address while its auth may be off, unless it is to stay off", () => {
        const listensOn = (env: Record<string, string>) => {
            const shell = planned("new").has("data/default.etcd/unprotected").with(env);
            return /--listen-client-urls=(\S+)/.exec(launches(shell).etcd)![1];
        };
        assert.equal(listensOn({}), "http://127.0.0.1:2379");
        assert.equal(listensOn({ AUTH: "off" }), "http://0.0.0.0:2379");
        assert.equal(listensOn({ ADOPT: "yes" }), "http://0.0.0.0:2379");
    });

    it("with --force-new-cluster and on the private port during a recovery", () => {
        const alone = planned("restart").has("data/recovering", "1 a");
        assert.match(launches(alone).etcd, /--listen-client-urls=http:\/\/127.0.0.1:2377 .*--force-new-cluster/);
        assert.equal(alone.file("data/forced"), "yes");
    });

    it("after recording the owner of the data", () => {
        const taken = planned("restart");
        launches(taken);
        assert.match(taken.file("data/identity") ?? "", /^[0-9a-f]{64}$/);
        assert.equal(taken.file("data/ordinal"), "0");
        const named = planned("restart")
            .has("data/identity", "known")
            .has("data/ordinal", "0")
            .has("data/namespace", "default");
        launches(named);
        assert.equal(named.file("data/identity"), "known");
    });

    it("with the initial data check while a quorum serves without it", () => {
        const variable = "ETCD_FEATURE_GATES=InitialCorruptCheck=";
        const gates = (code: string, env: Record<string, string> = { COMPARE_AT_START: variable }) => {
            const shell = planned("restart").with(env);
            const etcd = 'etcd() { echo "${ETCD_FEATURE_GATES:-}" >"$STATE_DIR/gates"; }';
            launches(shell, `${etcd}\n${code}`);
            return shell.file("state/gates");
        };
        const asked = 'etcd_serves() { echo "$1 ${2:-}" >>"$STATE_DIR/asked"; [ "$1" = 4 ]; }';
        assert.equal(gates(asked), "InitialCorruptCheck=true");
        assert.equal(gates('etcd_serves() { [ "$1" = 0 ]; }'), "InitialCorruptCheck=false", "only this member serves");
        assert.equal(gates("etcd_serves() { :; }", {}), "");
        const shell = planned("restart").with({ COMPARE_AT_START: variable });
        launches(shell, asked);
        assert.deepEqual(shell.file("state/asked")?.split("\n").sort(), [
            "1 --quick",
            "2 --quick",
            "3 --quick",
            "4 --quick",
        ]);
        const timeouts = new Shell(START).run(
            'etcd_http_get() { echo "$2" >&2; }; etcd_serves 1 --quick; etcd_serves 1',
        );
        assert.equal(timeouts.said, "1\n3\n");
    });

    const handleExit = (status: number, seconds: number, pause: number, shell = new Shell(START), code = "") => {
        const { out } = shell.run(
            `idle_after_leaving() { echo idles; exit; }
            sleep() { :; }
            PAUSE=${pause}
            ${code}
            handle_exit ${status} ${seconds}
            echo "pause $PAUSE"`,
        );
        return out.join();
    };

    it("and restarts it after a growing pause", () => {
        assert.equal(handleExit(1, 1, 1), "pause 2");
        assert.equal(handleExit(1, 1, 8), "pause 16");
        assert.equal(handleExit(1, 1, 16), "pause 16");
        assert.equal(handleExit(1, 60, 16), "pause 2");
        assert.equal(handleExit(1, 59, 4), "pause 8");
    });

    it("unless the pod is terminating or has left", () => {
        const stopped = new Shell(START).has("data/member-id", "a0").has("data/epoch", "3");
        assert.equal(
            handleExit(0, 1, 1, stopped, "TERMINATING=yes"),
            "cluster_state_set epoch-0 a0 4",
            "an earlier copy is outdated",
        );
        const away = "TERMINATING=yes\ncluster_state_set() { return 1; }";
        assert.equal(handleExit(0, 1, 1, new Shell(START), away), "");
        const left = new Shell(START).has("state/leaving");
        assert.equal(handleExit(0, 1, 1, left), "pause 1");
        assert.equal(left.file("state/exited"), undefined, "the exit was expected");
    });

    it("and counts the crashes of a joining learner", () => {
        const counts = (status: number, failures?: string) => {
            const shell = failures ? new Shell(START).has("data/joining", failures) : new Shell(START);
            handleExit(status, 1, 1, shell);
            return shell.file("data/joining");
        };
        assert.equal(counts(1, "1"), "2");
        assert.equal(counts(0, "1"), "1");
        assert.equal(counts(1), undefined);
    });

    it("and preserves its exit status", () => {
        const { out } = new Shell(START).run(
            `for status in 0 7; do
                (exit "$status") &
                result=0; process_run_child $! || result=$?; echo "$result"
            done`,
        );
        assert.deepEqual(out, ["0", "7"]);
    });

    const mains = (code: string, shell = new Shell(START)) =>
        shell
            .run(
                `decide() { echo decide; echo new >"$STATE_DIR/plan"; }
                launch_etcd() { echo launch; return 3; }
                handle_exit() { echo "exit $1"; exit; }
                idle_after_leaving() { echo idles; exit; }
                ${code}
                main`,
            )
            .out.join(" ");

    it("in a loop", () => {
        assert.equal(mains(""), "decide launch exit 3");
        assert.equal(mains("TERMINATING=yes"), "");
        assert.equal(mains('process_run_child() { wait "$1"; TERMINATING=yes; }'), "decide");
        assert.equal(mains("", new Shell(START).has("state/leaving")), "idles");
        const forgets = 'idle_after_leaving() { echo idles; rm "$STATE_DIR/leaving"; }';
        assert.equal(mains(forgets, new Shell(START).has("state/leaving")), "idles decide launch exit 3");
        const again = 'n=0\ndecide() { :; }\nsleep() { n=$((n + 1)); echo again; if [ "$n" -gt 1 ]; then exit; fi; }';
        assert.equal(mains(again), "again again");
    });
});

describe("member/pre-stop.sh", () => {
    const leaves = (code: string, ordinal = 3, uid = "uid") =>
        new Shell(STOP, ordinal)
            .has("state/statefulset-uid", uid)
            .succeeds(
                `etcd_ask_others() { return 1; }; sleep() { HOOK_BEGAN=$((HOOK_BEGAN - 10)); }; ${code}; scale_down_should_leave`,
            );

    it("leaves only if the StatefulSet that started the pod was scaled down", () => {
        assert.equal(leaves(":"), true);
        assert.equal(leaves(":", 2), false);
        assert.equal(leaves(":", 3, "another"), false);
        assert.equal(leaves("STS_LIVE=no"), false);
        assert.equal(leaves("STS_REPLICAS=0"), false);
        assert.equal(leaves("STS_REPLICAS=4"), false);
        assert.equal(leaves("kube_read_statefulset() { return 1; }"), false);
    });

    const asks = (code: string, id = "a3") =>
        new Shell(STOP, 3)
            .has("state/statefulset-uid", "uid")
            .has("data/member-id", id)
            .run(
                `etcd_ask_others() { LIST='${[...others, voter(3)].join("\n")}'; }
                sleep() { echo waits; HOOK_BEGAN=$((HOOK_BEGAN - 10)); }
                ${code}
                if scale_down_should_leave; then echo leaves; else echo restarts; fi`,
            )
            .out.join(" ");

    it("retries a silent API server until the timeout or until the member is removed", () => {
        const refused = (text: string) => `kube_read_statefulset() { KUBE_ERROR='${text}'; return 1; }`;
        assert.equal(asks(refused("refused")), "waits waits waits waits waits waits restarts");
        assert.equal(asks(`${refused("refused")}\nsleep() { kube_read_statefulset() { :; }; }`), "leaves");
        assert.equal(asks(refused("refused"), "a9"), "restarts", "it was removed");
        assert.equal(
            asks(refused("Error from server (NotFound): no")),
            "restarts",
            "the StatefulSet was deleted first",
        );
        assert.equal(asks("STS_UID=another"), "waits waits waits waits waits waits restarts", "it may be adopted");
        assert.equal(asks("STS_REPLICAS=4"), "restarts");
    });

    it("takes another step only while there is time", () => {
        const inTime = (seconds: number) =>
            new Shell(STOP).succeeds(`HOOK_BEGAN=$(($(clock_now) - ${seconds})); scale_down_has_time_left`);
        assert.equal(inTime(0), true);
        assert.equal(inTime(129), true);
        assert.equal(inTime(131), false);
    });

    const transfers = (list: string[], code = "", ordinal = 0) =>
        new Shell(STOP, ordinal).run(
            `etcd_read_metrics() { IS_LEADER=1; }
            etcd_read_members() { :; }
            etcd_serves() { :; }
            etcd_ctl() { echo "$2 $3" >&3; }
            ${code}
            leadership_transfer 3>&1`,
            list,
        ).out;
    const three = [voter(0), voter(1), voter(2)];

    it("transfers leadership to the lowest started voter that serves", () => {
        assert.deepEqual(transfers(three), ["move-leader a1"]);
        assert.deepEqual(transfers(three, "", 1), ["move-leader a0"]);
        assert.deepEqual(transfers([voter(0), learner(1), voter(2)]), ["move-leader a2"]);
        assert.deepEqual(transfers([voter(0), voter(1).replace("started", "unstarted"), voter(2)]), ["move-leader a2"]);
        assert.deepEqual(transfers([voter(0), fresh(1), voter(2)]), ["move-leader a2"]);
        assert.deepEqual(transfers(three, 'etcd_serves() { [ "$1" = 2 ]; }'), ["move-leader a2"]);
        const refused = 'etcd_ctl() { echo "$2 $3" >&3; [ "$3" = a2 ]; }';
        assert.deepEqual(transfers(three, refused), ["move-leader a1", "move-leader a2"]);
    });

    it("transfers nothing without leadership, a member list or time", () => {
        assert.deepEqual(transfers(three, "etcd_read_metrics() { IS_LEADER=0; }"), []);
        assert.deepEqual(transfers(three, "IS_LEADER=1\netcd_read_metrics() { return 1; }"), []);
        assert.deepEqual(transfers(three, "etcd_read_members() { return 1; }"), []);
        assert.deepEqual(transfers(three, "clock_elapsed() { :; }"), []);
    });

    /** Runs `scale_down_leave` to its end; every sleep takes ten seconds. */
    const leave = (code: string, list = [...others, voter(3)], ordinal = 3) => {
        const shell = new Shell(STOP, ordinal).has("data/member-id", `a${ordinal}`).has("state/leaving", "1");
        shell.has("state/statefulset-uid", "uid").has("list", list.join("\n"));
        const { out, said } = shell.run(
            `etcd_ask_others() { LIST=$(cat "$STATE_DIR/../list"); }
            etcd_read_members() { etcd_ask_others; }
            etcd_serves() { case " $DEAD " in *" $1 "*) return 1 ;; esac; }
            leadership_transfer() { echo transfer; }
            membership_remove() {
                echo "remove $2"
                grep -v "^$2," "$STATE_DIR/../list" >"$STATE_DIR/../less"
                mv "$STATE_DIR/../less" "$STATE_DIR/../list"
            }
            sleep() { HOOK_BEGAN=$((HOOK_BEGAN - 10)); }
            DEAD=none
            ${code}
            scale_down_leave`,
        );
        return { out: out.join(" "), said, leaving: shell.file("state/leaving") };
    };

    it("has left when the member list confirms it", () => {
        assert.equal(leave("").out, "transfer remove a3");
        assert.match(leave("").said, /left the cluster/);
        assert.equal(leave("", others).out, "", "it was already removed");
        const never = leave("PRE_STOP_SECONDS=45; membership_remove() { echo tries; return 1; }");
        assert.equal(never.out, "transfer tries transfer tries transfer tries");
        assert.match(never.said, /not removed in time/);
        assert.match(
            leave("etcd_ask_others() { CTL_ERROR=silence; return 1; }").said,
            /cannot leave the cluster yet: silence/,
        );
        assert.match(leave("etcd_ask_others() { LIST=; return 1; }").said, /not removed in time/, "the list is old");
    });

    it("removes dead members first, then the highest ordinal, including members that miss their turn", () => {
        const five = [voter(0), voter(1), voter(2), voter(3), voter(4)];
        const waits = "sleep() { echo waits; HOOK_BEGAN=$((HOOK_BEGAN - 10)); }";
        assert.equal(
            leave(waits, five).out,
            "waits waits remove a4 waits transfer remove a3 waits",
            "the other member gets its turn",
        );
        assert.equal(leave("DEAD=4; clock_elapsed() { return 1; }", five).out, "remove a4 transfer remove a3");
        const low = [voter(0), voter(1), voter(2)];
        assert.equal(
            leave("STS_REPLICAS=1 DEAD=1; clock_elapsed() { return 1; }", low, 2).out,
            "remove a1 transfer remove a2",
        );
        assert.equal(
            leave("STS_REPLICAS=1 DEAD='1 2'; clock_elapsed() { return 1; }", low, 2).out,
            "transfer remove a2",
        );
        const joining = [voter(0), voter(1), voter(2), fresh(3)];
        assert.equal(
            leave("STS_REPLICAS=2; clock_elapsed() { return 1; }", joining, 2).out,
            "remove a3 transfer remove a2",
        );
    });

    it("cancels leaving if the ordinal is desired again, but not after an API error or for a recreated StatefulSet", () => {
        for (const code of ["STS_REPLICAS=4", "STS_LIVE=no", "STS_REPLICAS=0", "STS_REPLICAS=4 STS_UID=another"]) {
            const { out, leaving, said } = leave(code);
            assert.deepEqual([out, leaving], ["transfer", undefined], code);
            assert.match(said, /not leaving after all/);
        }
        assert.equal(leave("kube_read_statefulset() { return 1; }").out, "transfer remove a3");
        assert.equal(leave("STS_UID=another").out, "transfer remove a3");
    });

    it("stops when its etcd has exited and no other member answers", () => {
        const { said, leaving } = leave(
            `echo waiting >$STATE_DIR/phase; etcd_ask_others() { CTL_ERROR=refused; return 1; }`,
        );
        assert.doesNotMatch(said, /not removed in time/);
        assert.equal(leaving, "1");
    });

    it("asks every ordinal that may exist", () => {
        const maxPods = (code: string) => new Shell(STOP, 3).run(`${code}\nscale_down_max_pods`).out.join();
        assert.deepEqual(["STS_PODS=2", "STS_PODS=7", "STS_REPLICAS=6", "unset STS_PODS STS_REPLICAS"].map(maxPods), [
            "4",
            "7",
            "6",
            "4",
        ]);
    });

    it("trusts only members of its data's cluster", () => {
        const asks = 'etcd_ask_others() { echo "$*"; }\nscale_down_ask_cluster';
        assert.deepEqual(new Shell(STOP, 3).has("data/cluster-id", "c1").run(asks).out, ["4 c1 --ignore-corruption"]);
    });

    const stops = (code: string) => {
        const shell = new Shell(STOP, 3);
        const { out } = shell.run(
            `scale_down_should_leave() { :; }
            leadership_transfer() { echo transfer; }
            scale_down_leave() { echo leave; }
            clock_read() { NOW=1000; }
            ${code}
            stop_member`,
        );
        return [...out, shell.file("state/leaving") ?? "stays"].join(" ");
    };

    it("sets the leaving flag, with a timestamp, before it leaves", () => {
        assert.equal(stops(""), "leave 1000");
        assert.equal(stops("scale_down_should_leave() { return 1; }"), "transfer stays");
    });

    it("exits on time even if a step hangs", () => {
        const ends = (code: string) =>
            new Shell(STOP, 3).run(`sleep() { command sleep 0.1; }\nPRE_STOP_SECONDS=1\n${code}\nmain; echo ended`);
        const hangs = ends("stop_member() { echo begins >&2; command sleep 50 >/dev/null 2>&1; echo never >&2; }");
        assert.deepEqual(hangs.out, ["ended"]);
        assert.match(hangs.said, /exited with status 143; stopping etcd/);
        const soon = ends("stop_member() { echo done >&2; }");
        assert.deepEqual([soon.out, soon.said], [["ended"], "done\n"]);
    });
});
