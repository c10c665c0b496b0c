// The reconcile loop: when each step acts, and when it does not.
import assert from "node:assert/strict";

import { Shell, url, voter } from "../support/shell/functions";

const START = ["member/start"];
const three = [voter(0), voter(1), voter(2)];
const always = "clock_every() { :; }";
const never = "clock_every() { return 1; }";

describe("a cluster-wide task", () => {
    it("is done by the leader at once, and by followers after ten rounds", () => {
        const isMyTurn = (isLeader: number, rounds: number) =>
            new Shell(START).succeeds(`IS_LEADER=${isLeader} ROUNDS=${rounds}; round_is_my_turn`);
        assert.deepEqual(
            [isMyTurn(1, 0), isMyTurn(0, 1), isMyTurn(0, 10), isMyTurn(0, 11)],
            [true, false, false, true],
        );
        const publishBootstrap = (isLeader: number, rounds: number) =>
            new Shell(START)
                .clusterState("version 1")
                .run(`IS_LEADER=${isLeader} ROUNDS=${rounds}; if publish_bootstrapped; then echo done; fi`)
                .out.join(" ");
        assert.match(publishBootstrap(1, 1), /^cluster_state_compare_and_set "formed":"id".* done$/);
        assert.equal(publishBootstrap(0, 5), "");
        assert.match(publishBootstrap(0, 11), /^cluster_state_compare_and_set .* done$/);
    });
});

describe("a reconcile round", () => {
    const STEPS = [
        "disk_record_member_id",
        "publish_has_data",
        "publish_bootstrapped",
        "auth_verify",
        "address_update_peer_url",
    ];
    const more = [
        "publish_reconcile",
        "epoch_reconcile",
        "scale_down_reconcile",
        "join_promote",
        "preflight_recovery",
        "recovery_begin",
    ];
    const stubs = [...STEPS, ...more].map((name) => `${name}() { echo ${name}; }`).join("\n");
    const round = (code: string, shell = new Shell(START), leaderless = 0) =>
        shell
            .run(
                `${stubs}
                ${always}
                etcd_read_metrics() { HAS_LEADER=1 IS_LEADER=0 IS_LEARNER=0; }
                reconcile_try_remediation() { echo remediates; }
                reconcile_poll() { CLUSTER_STATE_SEEN=yes; }
                downgrade_reconcile() { :; }
                LEADERLESS=${leaderless}
                ${code}
                if reconcile_round; then echo settled; else echo again; fi
                echo "leaderless $LEADERLESS"`,
            )
            .out.join(" ");
    const metrics = (hasLeader: number, isLeader = 0, isLearner = 0) =>
        `etcd_read_metrics() { HAS_LEADER=${hasLeader} IS_LEADER=${isLeader} IS_LEARNER=${isLearner}; }`;
    const HEALTHY =
        "disk_record_member_id publish_bootstrapped publish_reconcile auth_verify epoch_reconcile address_update_peer_url";

    it("runs every step in order, on followers and on the leader", () => {
        assert.equal(round(""), `${HEALTHY} scale_down_reconcile settled leaderless 0`);
        assert.equal(
            round(metrics(1, 1)),
            "disk_record_member_id publish_bootstrapped publish_reconcile auth_verify epoch_reconcile address_update_peer_url scale_down_reconcile settled leaderless 0",
        );
        assert.equal(round("", undefined, 7), `${HEALTHY} scale_down_reconcile settled leaderless 0`);
        const leaving =
            "disk_record_member_id publish_bootstrapped publish_reconcile auth_verify epoch_reconcile address_update_peer_url again leaderless 0";
        assert.equal(round("scale_down_reconcile() { return 1; }"), leaving, "the next round comes soon");
    });

    it("leaves the status of a leaving member to the preStop hook", () => {
        const status = (shell: Shell) => {
            round("SERVER_ID=a0", shell);
            return shell.file("state/status");
        };
        assert.equal(status(new Shell(START)), "member a0 is up\nreason-code: starting");
        assert.equal(status(new Shell(START).has("state/leaving")), undefined);
    });

    it("ends at the first step that is not finished", () => {
        assert.equal(round("etcd_read_metrics() { return 1; }"), "again leaderless 0");
        for (const [name, before] of [
            ["publish_bootstrapped", "disk_record_member_id"],
            [
                "address_update_peer_url",
                "disk_record_member_id publish_bootstrapped publish_reconcile auth_verify epoch_reconcile",
            ],
        ] as const) {
            assert.equal(round(`${name}() { return 1; }`), `${before} again leaderless 0`);
        }
        assert.equal(
            round("auth_verify() { return 1; }"),
            "disk_record_member_id publish_bootstrapped publish_reconcile epoch_reconcile address_update_peer_url again leaderless 0",
            "a member that cannot log in still publishes its epoch, and corrects its peer URL",
        );
    });

    it("only tries promotion on a learner", () => {
        const shell = new Shell(START).has("data/joining", "0");
        assert.equal(round(metrics(1, 0, 1), shell), "disk_record_member_id join_promote again leaderless 0");
        assert.equal(
            round("etcd_has_quorum() { return 1; }; etcd_http_get() { :; }", shell),
            "disk_record_member_id join_promote again leaderless 0",
            "etcd does not know yet that it is a learner",
        );
        assert.equal(shell.file("data/joining"), "0");
        round("etcd_has_quorum() { :; }; etcd_http_get() { :; }; etcd_read_members() { return 1; }", shell);
        assert.equal(shell.file("data/joining"), undefined, "a voter has joined, even if it cannot log in");
    });

    it("promotes a learner on etcd 3.4, which passes /readyz and has no learner metric after a snapshot", () => {
        const shell = new Shell(START).has("data/joining", "0");
        const oldEtcd = "etcd_has_quorum() { :; }; etcd_http_get() { return 1; }";
        assert.equal(
            round(`${oldEtcd}; etcd_read_members() { return 1; }`, shell),
            "disk_record_member_id join_promote again leaderless 0",
        );
        assert.equal(shell.file("data/joining"), "0");
        round(`${oldEtcd}; etcd_read_members() { :; }`, shell);
        assert.equal(shell.file("data/joining"), undefined);
    });

    it("tries remediation on a stuck learner, which never notices a lost leader", () => {
        const learnerRound = (rounds: number, code = "") =>
            round(`${metrics(1, 0, 1)}\njoin_promote() { return 1; }\nROUNDS=${rounds}\n${code}`);
        assert.equal(learnerRound(19), "disk_record_member_id again leaderless 0");
        assert.equal(learnerRound(20), "disk_record_member_id remediates again leaderless 0");
        assert.equal(learnerRound(20, never), "disk_record_member_id again leaderless 0");
        const orphaned = (serves: string) => {
            const shell = new Shell(START);
            round(
                `${metrics(1, 0, 1)}\nreconcile_was_scaled_down() { return 1; }\nexpiry_tls_error() { :; }
                join_promote() { if [ "$ORPHANED" = no ]; then log_status catching up; fi; return 1; }
                etcd_serves() { ${serves}; }\nROUNDS=20 SERVER_ID=a0\nreconcile_round || true`,
                shell,
            );
            return shell.file("state/status") ?? "";
        };
        assert.equal(orphaned(":"), "catching up");
        assert.match(orphaned("return 1"), /member a0 has no leader/);
        assert.equal(
            orphaned("return 1; }\nJOIN_EXISTING=url; x() { :"),
            "catching up",
            "its voters belong to the cluster that it joins",
        );
        const asked = new Shell(START).has("state/recovery-since");
        round(metrics(1, 0, 1), asked);
        assert.notEqual(asked.file("state/recovery-since"), undefined, "the veto period continues");
    });

    it("explains how to repeat a recovery request only if that request is finished", () => {
        const hint = (...state: string[]) =>
            new Shell(START)
                .clusterState("formed id", ...state)
                .run("cluster_state_read\nreconcile_stale_request_hint")
                .out.join();
        assert.equal(hint(), "");
        assert.equal(hint("configured 1 a", "recover-from 1 a"), "", "the request is still pending");
        const snapshot = hint("configured 1 a f", "recover-from 1 a f", "recovered 1 a f");
        assert.match(snapshot, / unset it before you choose an ordinal/);
        assert.doesNotMatch(snapshot, /replace/, "a repeated restore would overwrite newer data");
        assert.equal(hint("configured 1 a f"), snapshot);
        for (const over of ["recovered 1 a", "recovery-refused 1 a"]) {
            assert.match(
                hint("configured 1 a", "recover-from 1 a", over),
                / run pulumi up --replace '\*\*:RandomString::\*-recovery'\.$/,
            );
        }
    });

    it("reports its data and considers recovery after ten rounds without a leader", () => {
        assert.equal(round(metrics(0)), "disk_record_member_id again leaderless 1");
        const long = new Shell(START);
        assert.equal(
            round(metrics(0), long, 9),
            "disk_record_member_id publish_has_data remediates again leaderless 10",
        );
        assert.match(long.file("state/status") ?? "", /no leader/);
        assert.equal(
            round(`${metrics(0)}\n${never}`, undefined, 9),
            "disk_record_member_id publish_has_data again leaderless 10",
        );
        const asked = new Shell(START).has("state/recovery-since").has("state/status", "RECOVERY");
        round(metrics(0), asked, 9);
        assert.equal(asked.file("state/status"), "RECOVERY");
        round("", asked);
        assert.equal(asked.file("state/recovery-since"), undefined, "the next quorum loss gets a new veto period");
    });

    it("reports a scale-down as the cause of a lost leader, because no data is lost then", () => {
        const peers = (...ids: string[]) =>
            ids.map((id) => `etcd_network_known_peers{Local="a0",Remote="${id}"} 1`).join("\n");
        const statusOf = (code: string, text: string) => {
            const shell = new Shell(START).has("peers", text);
            round(`${metrics(0)}\ncp "$STATE_DIR/../peers" "$SCRATCH_DIR/metrics.$$"\n${code}`, shell, 9);
            return shell.file("state/status") ?? "";
        };
        const down = statusOf("STS_REPLICAS=1", peers("a1", "a2"));
        assert.match(down, /the cluster has 3 members, but StatefulSet set was scaled to 1/);
        assert.match(down, /No data is lost\. Scale up again.*--replicas=3/);
        assert.doesNotMatch(down, /No leader/);
        assert.match(
            statusOf("STS_REPLICAS=1", peers("a0", "a1", "a2")),
            /--replicas=3/,
            "some versions count themselves",
        );
        const lost = /fewer than a quorum.*No leader/;
        assert.match(statusOf("STS_REPLICAS=3", peers("a1", "a2")), lost);
        assert.match(
            statusOf("STS_REPLICAS=2", `${peers("a1", "a2").replace(/1$/, "0")}`),
            lost,
            "one peer was removed",
        );
        assert.match(statusOf("STS_REPLICAS=0", peers("a1", "a2")), lost);
        assert.match(statusOf("STS_LIVE=no STS_REPLICAS=1", peers("a1", "a2")), lost);
        assert.match(
            statusOf("unset STS_LIVE STS_REPLICAS", peers("a1", "a2")),
            lost,
            "the API server does not answer",
        );
        assert.match(statusOf("STS_REPLICAS=1", "nothing"), lost, "this version does not list its peers");
    });

    it("accepts a new StatefulSet as its own after 30 seconds", () => {
        const remember = (...each: [number, string][]) => {
            const shell = new Shell(START).has("state/statefulset-uid", "old");
            return each.map(([moment, code]) => {
                shell.run(`clock_read() { NOW=${moment}; }\n${code}\nkube_remember_statefulset`);
                return shell.file("state/statefulset-uid");
            });
        };
        const other = "STS_UID=new";
        assert.deepEqual(remember([1000, other], [1029, other], [1030, other]), ["old", "old", "new"]);
        assert.deepEqual(
            remember([1000, other], [1040, "STS_UID=newer"]),
            ["old", "old"],
            "two different StatefulSets",
        );
        assert.deepEqual(remember([1000, other], [1010, "STS_UID=old"], [1040, other]), ["old", "old", "old"]);
        for (const doubt of ["STS_LIVE=no", "STS_SETTLED=no"]) {
            assert.deepEqual(remember([1000, other], [1040, `${other} ${doubt}`], [1050, other]), [
                "old",
                "old",
                "old",
            ]);
        }
        const first = new Shell(START);
        first.run("STS_LIVE=no; kube_remember_statefulset");
        assert.equal(first.file("state/statefulset-uid"), "uid");
    });

    it("stops etcd for a recovery that starts here or that has superseded this member", () => {
        const remediate = (preflight: number, superseded: number) => {
            const shell = new Shell(START);
            const { out } = shell.run(
                `preflight_recovery() { return ${preflight}; }
                generation_differs() { :; }
                generation_is_superseded() { return ${superseded}; }
                recovery_begin() { echo begins; }
                kill() { echo "kill $1"; }
                etcd_ask_others() { return 1; }
                ETCD=child
                reconcile_try_remediation || true`,
            );
            return [...out, shell.file("state/fenced")];
        };
        assert.deepEqual(remediate(0, 1), ["begins", "kill child", undefined]);
        assert.deepEqual(remediate(1, 0), ["kill child", "yes"]);
        assert.deepEqual(remediate(1, 1), [undefined]);
    });

    it("stops an etcd that was removed without being notified", () => {
        const remediate = (list: string[], code = "") =>
            new Shell(START)
                .run(
                    `preflight_recovery() { return 1; }
                    generation_differs() { return 1; }
                    etcd_ask_others() { :; }
                    kill() { echo "kill $1"; }
                    ETCD=child SERVER_ID=f9
                    ${code}
                    reconcile_try_remediation || true`,
                    list,
                )
                .out.join();
        assert.equal(remediate(three), "kill child");
        assert.equal(remediate(three, "SERVER_ID=a1"), "");
        assert.equal(remediate([]), "", "an empty list is not evidence");
        for (const doubt of ["etcd_ask_others() { return 1; }", "STS_SEEN=no", "CLUSTER_STATE_SEEN=no"]) {
            assert.equal(remediate(three, doubt), "", doubt);
        }
    });

    it("records the member ID", () => {
        const record = (known?: string) => {
            const shell = new Shell(START);
            if (known) {
                shell.has("data/member-id", known);
            }
            const { out } = shell.run('file_write_durable() { echo written; file_write "$@"; }\ndisk_record_member_id');
            return [...out, shell.file("data/member-id")];
        };
        assert.deepEqual(record(), ["written", "a0"]);
        assert.deepEqual(record("b"), ["written", "a0"]);
        assert.deepEqual(record("a0"), ["a0"], "an unchanged ID is not written again");
    });

    it("limits a step to once per interval", () => {
        const rarely = (last: string | undefined) => {
            const shell = new Shell(START);
            if (last) {
                shell.has("state/last-step", last);
            }
            return shell
                .run("clock_read() { NOW=1000; }\nclock_every 10 step && echo yes; clock_every 10 step && echo again")
                .out.join();
        };
        assert.equal(rarely(undefined), "yes");
        assert.equal(rarely("995"), "");
        assert.equal(rarely("990"), "yes");
        assert.equal(rarely("1001"), "yes", "a time in the future is from another boot");
    });

    it("records when a value was first seen, and starts over when it changes", () => {
        const since = (recorded: string | undefined, what: string) => {
            const shell = new Shell(START);
            if (recorded) {
                shell.has("state/seen", recorded);
            }
            const { out } = shell.run(`clock_read() { NOW=1000; }\nclock_first_seen "$STATE_DIR/seen" ${what}`);
            return [...out, shell.file("state/seen")];
        };
        assert.deepEqual(since(undefined, "a1"), ["1000", "1000 a1"]);
        assert.deepEqual(since("900 a1", "a1"), ["900", "900 a1"]);
        assert.deepEqual(since("900 a1", "a2"), ["1000", "1000 a2"]);
        assert.deepEqual(since("1001 a1", "a1"), ["1000", "1000 a1"], "from another boot");
        assert.deepEqual(since(undefined, ""), ["1000", "1000"]);
        assert.deepEqual(since("900", ""), ["900", "900"]);
    });

    it("measures time by uptime, whatever `date` says", () => {
        const clock = (code: string) =>
            new Shell(START)
                .has("up", "1000.75 1.5")
                .run(`UPTIME=$STATE_DIR/../up\ndate() { echo 5; }\n${code}`)
                .out.join();
        assert.equal(clock("clock_now"), "1000");
        assert.deepEqual(
            ["940", "1000", "1001", "", "held"].map((since) => clock(`clock_age "${since}"`)),
            ["60", "0", "", "", ""],
        );
        assert.deepEqual(
            ["940", "941", "1001", ""].map((since) => clock(`clock_elapsed "${since}" 60 && echo over`)),
            ["over", "", "", ""],
        );
    });

    it("reports its data to a ConfigMap that knows no cluster", () => {
        const publish = (code: string, ...state: string[]) =>
            new Shell(START)
                .clusterState(...state)
                .run(`${code}\npublish_has_data`)
                .out.join()
                .replace(/ [0-9a-f]{12}$/, "");
        assert.equal(publish(always), "cluster_state_set member-0 data");
        assert.equal(publish(always, "member-0 empty nonce"), "cluster_state_set member-0 data");
        assert.equal(publish(always, "member-0 data abc"), "");
        assert.equal(publish(always, "member-0 started abc"), "");
        assert.equal(publish(always, "formed id"), "");
        assert.equal(publish(never), "");
        assert.equal(publish(`${always}\ncluster_state_read\ncluster_state_read() { return 1; }`), "");
    });
});

describe("an outdated peer URL", () => {
    const old = (ordinal: number) => voter(ordinal).replace(url(ordinal), `http://old-${ordinal}:2380`);
    const update = (list: string[], code = "", ordinal = 1) => {
        const { out } = new Shell(START, ordinal).run(
            `etcd_read_members() { :; }
            etcd_has_quorum() { :; }
            etcd_ctl() { echo "$3 $4" >&3; }
            ${code}
            if address_update_peer_url 3>&1; then echo done; else echo again; fi`,
            list,
        );
        return out.join(" ");
    };

    it("is updated once, lowest ordinal first, while all members are started", () => {
        assert.equal(update(three), "done");
        assert.equal(update([voter(0), old(1), voter(2)]), "update a1 again");
        assert.equal(update([voter(0), old(1), old(2)]), "update a1 again");
        assert.equal(update([old(0), old(1), voter(2)]), "done", "ordinal 0 goes first, and may take long");
        const unstarted = voter(2).replace("started", "unstarted");
        assert.equal(update([voter(0), old(1), unstarted]), "again");
        assert.equal(update([voter(0), voter(2)]), "again", "not in the list");
        assert.equal(update(three, "etcd_read_members() { return 1; }"), "again");
        const done = new Shell(START, 1).has("state/url-updated");
        assert.equal(done.succeeds("etcd_read_members() { return 1; }; address_update_peer_url"), true);
    });

    it("is updated at once, through another voter, by a member that cannot serve", () => {
        const behind = `etcd_has_quorum() { false; }; etcd_read_members() { false; }
            etcd_ask_others() { VOTER=other; }; etcd_ctl() { echo "$1 $3 $4" >&3; }`;
        assert.equal(update([old(0), old(1), voter(2)], behind), "other update a1 again");
        assert.equal(update([old(0), old(1), voter(2)], `${behind}; etcd_ask_others() { false; }`), "again");
    });
});

describe("the ConfigMap and the StatefulSet", () => {
    const poll = (code: string, shell = new Shell(START).clusterState("version 1")) =>
        shell
            .run(
                `IS_LEADER=0\n${code}\nreconcile_poll; echo "$CLUSTER_STATE_SEEN $STS_SEEN"; reconcile_poll; echo "$CLUSTER_STATE_SEEN $STS_SEEN"`,
            )
            .out.join();

    it("are polled periodically, and again at once after a failure", () => {
        assert.equal(poll(""), "yes yes,no no");
        assert.equal(poll("VETO_POLL_SECONDS=0"), "yes yes,yes yes");
        assert.equal(poll("kube_read_statefulset() { kube_read_statefulset() { :; }; return 1; }"), "yes no,yes yes");
    });

    it("are polled at once after a restart, to veto a recovery, but not on a new disk", () => {
        const seen = (shell: Shell) =>
            poll("ROUNDS=3; publish_bootstrapped", shell.clusterState("version 1", "formed id"));
        assert.equal(seen(new Shell(START).has("data/formed", "yes")), "yes yes,no no");
        assert.equal(seen(new Shell(START)), "no no,no no");
    });

    it("are read independently, so members can leave without the ConfigMap", () => {
        assert.equal(poll("", new Shell(START)), "no yes,no yes");
    });
});
