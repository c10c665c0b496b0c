// What a pod does beside its etcd: when it acts, and when it does not.
import assert from "assert";

import { fresh, learner, Shell, url, voter } from "../support/shell/functions";

const LIBRARIES = ["member/start"];
const three = [voter(0), voter(1), voter(2)];
const always = "clock_every() { :; }";
const never = "clock_every() { return 1; }";

describe("what one member does for all", () => {
    it("is done by the leader at once, and by others when it had time for it", () => {
        const acts = (leads: number, rounds: number) =>
            new Shell(LIBRARIES).succeeds(`IS_LEADER=${leads} ROUNDS=${rounds}; round_is_my_turn`);
        assert.deepEqual([acts(1, 0), acts(0, 1), acts(0, 10), acts(0, 11)], [true, false, false, true]);
        const marks = (leads: number, rounds: number) =>
            new Shell(LIBRARIES)
                .marker("version 1")
                .run(`IS_LEADER=${leads} ROUNDS=${rounds}; if publish_bootstrapped; then echo done; fi`)
                .out.join(" ");
        assert.match(marks(1, 1), /^cluster_state_compare_and_set "formed":"id".* done$/);
        assert.equal(marks(0, 5), "");
        assert.match(marks(0, 11), /^cluster_state_compare_and_set .* done$/);
    });
});

describe("a round of duties", () => {
    const RECONCILER = [
        "disk_record_member_id",
        "publish_has_data",
        "recovery_finish",
        "publish_bootstrapped",
        "auth_verify",
        "address_update_peer_url",
    ];
    const more = [
        "publish_reconcile",
        "epoch_reconcile",
        "converge",
        "data_prune_quarantine",
        "promote",
        "preflight_recovery",
        "recovery_begin",
    ];
    const stubs = [...RECONCILER, ...more].map((name) => `${name}() { echo ${name}; }`).join("\n");
    const round = (code: string, shell = new Shell(LIBRARIES), leaderless = 0) =>
        shell
            .run(
                `${stubs}
                ${always}
                etcd_read_metrics() { HAS_LEADER=1 IS_LEADER=0 IS_LEARNER=0; }
                reconcile_try_remediation() { echo looks; }
                reconcile_poll() { CLUSTER_STATE_SEEN=yes; }
                downgrade_reconcile() { :; }
                LEADERLESS=${leaderless}
                ${code}
                if reconcile_round; then echo settled; else echo again; fi
                echo "leaderless $LEADERLESS"`,
            )
            .out.join(" ");
    const metrics = (has: number, leads = 0, learns = 0) =>
        `etcd_read_metrics() { HAS_LEADER=${has} IS_LEADER=${leads} IS_LEARNER=${learns}; }`;
    const WELL =
        "disk_record_member_id recovery_finish publish_bootstrapped publish_reconcile auth_verify epoch_reconcile address_update_peer_url";

    it("is done for a follower, and for a leader with what only a leader does", () => {
        assert.equal(round(""), `${WELL} data_prune_quarantine converge settled leaderless 0`);
        assert.equal(
            round(metrics(1, 1)),
            "disk_record_member_id recovery_finish publish_bootstrapped publish_reconcile auth_verify epoch_reconcile address_update_peer_url data_prune_quarantine converge settled leaderless 0",
        );
        assert.equal(round("", undefined, 7), `${WELL} data_prune_quarantine converge settled leaderless 0`);
        const leaving =
            "disk_record_member_id recovery_finish publish_bootstrapped publish_reconcile auth_verify epoch_reconcile address_update_peer_url data_prune_quarantine again leaderless 0";
        assert.equal(round("surplus_reconcile() { return 1; }"), leaving, "the next round comes soon");
    });

    it("leaves it to preStop to say what a member that leaves waits for", () => {
        const said = (shell: Shell) => {
            round("SERVER_ID=a0", shell);
            return shell.file("state/status");
        };
        assert.equal(said(new Shell(LIBRARIES)), "member a0 is up");
        assert.equal(said(new Shell(LIBRARIES).has("state/leaving")), undefined);
    });

    it("ends where something is not done yet", () => {
        assert.equal(round("etcd_read_metrics() { return 1; }"), "again leaderless 0");
        for (const [name, before] of [
            ["recovery_finish", "disk_record_member_id"],
            ["publish_bootstrapped", "disk_record_member_id recovery_finish"],
            [
                "address_update_peer_url",
                "disk_record_member_id recovery_finish publish_bootstrapped publish_reconcile auth_verify epoch_reconcile",
            ],
        ] as const) {
            assert.equal(round(`${name}() { return 1; }`), `${before} again leaderless 0`);
        }
        assert.equal(
            round("auth_verify() { return 1; }"),
            "disk_record_member_id recovery_finish publish_bootstrapped publish_reconcile epoch_reconcile again leaderless 0",
            "also whoever cannot log in tells of its disk",
        );
    });

    it("promotes a learner, and nothing else", () => {
        const shell = new Shell(LIBRARIES).has("data/joining", "0");
        assert.equal(round(metrics(1, 0, 1), shell), "disk_record_member_id promote again leaderless 0");
        assert.equal(
            round("etcd_has_quorum() { return 1; }", shell),
            "disk_record_member_id promote again leaderless 0",
            "etcd does not know yet that it is one",
        );
        assert.equal(shell.file("data/joining"), "0");
        round("etcd_has_quorum() { :; }", shell);
        assert.equal(shell.file("data/joining"), undefined, "a voter has joined");
    });

    it("looks for a way out as a learner that nobody promotes, for it is told of no lost leader", () => {
        const learns = (rounds: number, code = "") =>
            round(`${metrics(1, 0, 1)}\njoin_promote() { return 1; }\nROUNDS=${rounds}\n${code}`);
        assert.equal(learns(19), "disk_record_member_id again leaderless 0");
        assert.equal(learns(20), "disk_record_member_id looks again leaderless 0");
        assert.equal(learns(20, never), "disk_record_member_id again leaderless 0");
        const orphaned = (serves: string) => {
            const shell = new Shell(LIBRARIES);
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
        assert.equal(orphaned("return 1; }\nJOIN_EXISTING=url; x() { :"), "catching up", "its voters are others'");
        const asked = new Shell(LIBRARIES).has("state/recovery-since");
        round(metrics(1, 0, 1), asked);
        assert.notEqual(asked.file("state/recovery-since"), undefined, "the time for objections goes on");
    });

    it("tells how to ask anew for a recovery that was asked for before, and only then", () => {
        const tells = (...marker: string[]) =>
            new Shell(LIBRARIES)
                .marker("formed id", ...marker)
                .run("cluster_state_read\nreconcile_stale_request_hint")
                .out.join();
        assert.equal(tells(), "");
        assert.equal(tells("recover-from 1 a"), "", "it goes on");
        const snapshot = tells("recover-from 1 a f", "recovered 1 a f");
        assert.match(snapshot, / unset it before you choose an ordinal/);
        assert.doesNotMatch(snapshot, /replace/, "it would take the place of newer data");
        for (const over of ["recovered 1 a", "recovery-refused 1 a"]) {
            assert.match(
                tells("recover-from 1 a", over),
                / run pulumi up --replace '\*\*:RandomString::\*-recovery'\.$/,
            );
        }
    });

    it("without a leader tells the siblings, and after a while thinks of recovery", () => {
        assert.equal(round(metrics(0)), "disk_record_member_id again leaderless 1");
        const long = new Shell(LIBRARIES);
        assert.equal(round(metrics(0), long, 9), "disk_record_member_id publish_has_data looks again leaderless 10");
        assert.match(long.file("state/status") ?? "", /no leader/);
        assert.equal(
            round(`${metrics(0)}\n${never}`, undefined, 9),
            "disk_record_member_id publish_has_data again leaderless 10",
        );
        const asked = new Shell(LIBRARIES).has("state/recovery-since").has("state/status", "RECOVERY");
        round(metrics(0), asked, 9);
        assert.equal(asked.file("state/status"), "RECOVERY");
        round("", asked);
        assert.equal(asked.file("state/recovery-since"), undefined, "the next loss has its own time");
    });

    it("without a leader says first of all when it was scaled down, for then nothing is lost", () => {
        const peers = (...ids: string[]) =>
            ids.map((id) => `etcd_network_known_peers{Local="a0",Remote="${id}"} 1`).join("\n");
        const says = (code: string, text: string) => {
            const shell = new Shell(LIBRARIES).has("peers", text);
            round(`${metrics(0)}\ncp "$STATE_DIR/../peers" "$STATE_DIR/metrics.$$"\n${code}`, shell, 9);
            return shell.file("state/status") ?? "";
        };
        const down = says("STS_REPLICAS=1", peers("a1", "a2"));
        assert.match(down, /the cluster has 3 members, but StatefulSet set was scaled to 1/);
        assert.match(down, /No data is lost\. Scale up again.*--replicas=3/);
        assert.doesNotMatch(down, /No leader/);
        assert.match(says("STS_REPLICAS=1", peers("a0", "a1", "a2")), /--replicas=3/, "some versions count themselves");
        const lost = /fewer than a quorum.*No leader/;
        assert.match(says("STS_REPLICAS=3", peers("a1", "a2")), lost);
        assert.match(
            says("STS_REPLICAS=2", `${peers("a1", "a2").replace(/1$/, "0")}`),
            lost,
            "one that is no peer any more",
        );
        assert.match(says("STS_REPLICAS=0", peers("a1", "a2")), lost);
        assert.match(says("STS_LIVE=no STS_REPLICAS=1", peers("a1", "a2")), lost);
        assert.match(says("unset STS_LIVE STS_REPLICAS", peers("a1", "a2")), lost, "the API server does not answer");
        assert.match(says("STS_REPLICAS=1", "nothing"), lost, "a version that does not tell");
    });

    it("takes another StatefulSet for its own when it has lived beside it for a while", () => {
        const looks = (...each: [number, string][]) => {
            const shell = new Shell(LIBRARIES).has("state/statefulset-uid", "old");
            return each.map(([moment, code]) => {
                shell.run(`clock_read() { NOW=${moment}; }\n${code}\nkube_remember_statefulset`);
                return shell.file("state/statefulset-uid");
            });
        };
        const other = "STS_UID=new";
        assert.deepEqual(looks([1000, other], [1029, other], [1030, other]), ["old", "old", "new"]);
        assert.deepEqual(looks([1000, other], [1040, "STS_UID=newer"]), ["old", "old"], "two others");
        assert.deepEqual(looks([1000, other], [1010, "STS_UID=old"], [1040, other]), ["old", "old", "old"]);
        for (const doubt of ["STS_LIVE=no", "STS_SETTLED=no"]) {
            assert.deepEqual(looks([1000, other], [1040, `${other} ${doubt}`], [1050, other]), ["old", "old", "old"]);
        }
        const first = new Shell(LIBRARIES);
        first.run("STS_LIVE=no; kube_remember_statefulset");
        assert.equal(first.file("state/statefulset-uid"), "uid");
    });

    it("finds a way out in a recovery that it carries out, or that has left it behind", () => {
        const looks = (considers: number, overtaken: number) => {
            const shell = new Shell(LIBRARIES);
            const { out } = shell.run(
                `preflight_recovery() { return ${considers}; }
                generation_differs() { :; }
                generation_is_superseded() { return ${overtaken}; }
                recovery_begin() { echo begins; }
                kill() { echo "kill $1"; }
                etcd_ask_others() { return 1; }
                ETCD=child
                reconcile_try_remediation || true`,
            );
            return [...out, shell.file("state/fenced")];
        };
        assert.deepEqual(looks(0, 1), ["begins", "kill child", undefined]);
        assert.deepEqual(looks(1, 0), ["kill child", "yes"]);
        assert.deepEqual(looks(1, 1), [undefined]);
    });

    it("ends an etcd that the others have taken out, and that nobody tells", () => {
        const looks = (list: string[], code = "") =>
            new Shell(LIBRARIES)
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
        assert.equal(looks(three), "kill child");
        assert.equal(looks(three, "SERVER_ID=a1"), "");
        assert.equal(looks([]), "", "an empty list says nothing");
        for (const doubt of ["etcd_ask_others() { return 1; }", "STS_SEEN=no", "CLUSTER_STATE_SEEN=no"]) {
            assert.equal(looks(three, doubt), "", doubt);
        }
    });

    it("notes the ID that the data carries", () => {
        const remembers = (known?: string) => {
            const shell = new Shell(LIBRARIES);
            if (known) {
                shell.has("data/member-id", known);
            }
            const { out } = shell.run('file_write_durable() { echo written; file_write "$@"; }\ndisk_record_member_id');
            return [...out, shell.file("data/member-id")];
        };
        assert.deepEqual(remembers(), ["written", "a0"]);
        assert.deepEqual(remembers("b"), ["written", "a0"]);
        assert.deepEqual(remembers("a0"), ["a0"], "no write in every round");
    });

    it("keeps a duty to once in so many seconds", () => {
        const rarely = (last: string | undefined) => {
            const shell = new Shell(LIBRARIES);
            if (last) {
                shell.has("state/last-duty", last);
            }
            return shell
                .run("clock_read() { NOW=1000; }\nclock_every 10 duty && echo yes; clock_every 10 duty && echo again")
                .out.join();
        };
        assert.equal(rarely(undefined), "yes");
        assert.equal(rarely("995"), "");
        assert.equal(rarely("990"), "yes");
        assert.equal(rarely("1001"), "yes", "a moment ahead of now is of another boot");
    });

    it("notes since when something is the same, and begins anew when it is not", () => {
        const since = (noted: string | undefined, what: string) => {
            const shell = new Shell(LIBRARIES);
            if (noted) {
                shell.has("state/noted", noted);
            }
            const { out } = shell.run(`clock_read() { NOW=1000; }\nclock_first_seen "$STATE_DIR/noted" ${what}`);
            return [...out, shell.file("state/noted")];
        };
        assert.deepEqual(since(undefined, "a1"), ["1000", "1000 a1"]);
        assert.deepEqual(since("900 a1", "a1"), ["900", "900 a1"]);
        assert.deepEqual(since("900 a1", "a2"), ["1000", "1000 a2"]);
        assert.deepEqual(since("1001 a1", "a1"), ["1000", "1000 a1"], "of another boot");
        assert.deepEqual(since(undefined, ""), ["1000", "1000"]);
        assert.deepEqual(since("900", ""), ["900", "900"]);
    });

    it("measures time by how long the machine is up, whatever `date` says", () => {
        const clock = (code: string) =>
            new Shell(LIBRARIES)
                .has("up", "1000.75 1.5")
                .run(`UPTIME=$STATE_DIR/../up\ndate() { echo 5; }\n${code}`)
                .out.join();
        assert.equal(clock("now"), "1000");
        assert.deepEqual(
            ["940", "1000", "1001", "", "held"].map((since) => clock(`age "${since}"`)),
            ["60", "0", "", "", ""],
        );
        assert.deepEqual(
            ["940", "941", "1001", ""].map((since) => clock(`clock_elapsed "${since}" 60 && echo over`)),
            ["over", "", "", ""],
        );
    });

    it("tells siblings of data in a marker that knows of no cluster", () => {
        const tells = (code: string, ...marker: string[]) =>
            new Shell(LIBRARIES)
                .marker(...marker)
                .run(`${code}\npublish_has_data`)
                .out.join()
                .replace(/ [0-9a-f]{12}$/, "");
        assert.equal(tells(always), "cluster_state_set member-0 data");
        assert.equal(tells(always, "member-0 empty nonce"), "cluster_state_set member-0 data");
        assert.equal(tells(always, "member-0 data abc"), "");
        assert.equal(tells(always, "member-0 started abc"), "");
        assert.equal(tells(always, "formed id"), "");
        assert.equal(tells(never), "");
        assert.equal(tells(`${always}\ncluster_state_read\ncluster_state_read() { return 1; }`), "");
    });
});

describe("the marker says that the cluster has formed", () => {
    const marks = (shell: Shell, code = "") => {
        const { out, said } = shell.run(
            `disk_query_cluster_id() { echo id; }
            kill() { echo "kill $1"; }
            ETCD=child
            ${code}
            if publish_bootstrapped; then echo done; else echo again; fi`,
        );
        return { out: out.join(" "), said };
    };

    it("until it was seen, and the ID of the cluster is known: who cannot log in yet does not hear it", () => {
        const seen = () =>
            new Shell(LIBRARIES).has("data/formed").has("state/cluster-state-seen").marker("formed unknown");
        const unknown = seen();
        assert.equal(marks(unknown).out, "done");
        assert.equal(unknown.file("data/cluster-id"), "id");
    });

    const TOLD = 'cluster_state_compare_and_set "formed":"id","recovery-begun":null,"recovered":null';

    it("from the first leader on, once", () => {
        const shell = new Shell(LIBRARIES).marker();
        assert.equal(marks(shell).out, `${TOLD} done`);
        assert.deepEqual([shell.file("data/formed"), shell.file("state/cluster-state-seen")], ["yes", "yes"]);
        assert.equal(marks(shell, "cluster_state_read() { echo asked; }").out, "done", "the API server is left alone");
        assert.equal(marks(new Shell(LIBRARIES).marker(), never).out, `${TOLD} done`, "at once");
        const known = new Shell(LIBRARIES).marker("formed id");
        assert.equal(marks(known).out, "done");
        assert.equal(known.file("data/formed"), "yes");
    });

    it("or the pod waits; but not one whose disk knows it already", () => {
        for (const code of [
            "cluster_state_read() { return 1; }",
            "kube_read_statefulset() { return 1; }",
            "cluster_state_compare_and_set() { KUBE_ERROR=lost; return 1; }",
        ]) {
            const shell = new Shell(LIBRARIES).marker();
            const waiting = marks(shell, code);
            assert.equal(waiting.out, "again");
            assert.match(waiting.said, /cannot be written/);
            assert.equal(shell.file("data/formed"), undefined);
            assert.equal(marks(new Shell(LIBRARIES).marker().has("data/formed"), code).out, "done");
        }
        const rarely = new Shell(LIBRARIES).has("data/formed").marker();
        assert.equal(marks(rarely, never).out, "done");
        assert.equal(marks(rarely, always).out, `${TOLD} done`, "a marker that was made anew");
    });

    it("again, with all that this disk knows, when the marker was made anew, and all at once", () => {
        const knows = () => new Shell(LIBRARIES).has("data/life", "1 a").has("state/auth-verified");
        const tells = (shell: Shell, ...marker: string[]) =>
            shell
                .marker(...marker)
                .run("cluster_state_read\ngeneration_publish || echo again")
                .out.join();
        const all = 'cluster_state_compare_and_set "formed":"id","recovery-begun":null,"recovered":"1 a","root":"made"';
        assert.equal(tells(knows()), all);
        assert.equal(tells(new Shell(LIBRARIES)), TOLD);
        assert.equal(tells(knows(), "recover-from 2 b"), `${all},"recovery-refused":"2 b"`, "it was there before");
        assert.equal(tells(knows(), "initialClusterSize 3", "recover-from 2 b"), all, "it came later");
        assert.equal(tells(knows(), "recover-from 1 a"), all, "it was carried out");
    });

    it("and is looked after by a leader that can prove that it leads", () => {
        const tends = (code: string, ...marker: string[]) => {
            const shell = new Shell(LIBRARIES).marker(...marker).has("data/cluster-id", "c1");
            const { out } = shell.run(
                `cluster_state_read
                veto_recovery() { echo objects; }
                etcd_has_quorum() { :; }
                generation_reconcile() { echo settles; }
                etcd_read_members() { LIST='${[voter(0), voter(1)].join("\n")}'; }
                IS_LEADER=1
                ${code}
                publish_reconcile`,
            );
            return [...out, ...(shell.file("state/cluster-state-agreed") ? ["agreed"] : [])].join(" ");
        };
        assert.equal(tends(""), TOLD);
        assert.equal(tends("", "formed c1"), "objects settles agreed");
        assert.equal(tends("generation_reconcile() { return 1; }", "formed c1"), "objects");
        assert.equal(tends("", "formed unknown"), 'objects settles cluster_state_compare_and_set "formed":"c1" agreed');
        const recovered = 'disk_generation() { echo "1 a"; }';
        const both =
            'objects settles cluster_state_compare_and_set "formed":"c1","recovered":"1 a","recovered-members":"1 a|: a0 a1" agreed';
        assert.equal(tends(recovered, "formed unknown"), both, "who was held knew neither");
        assert.equal(tends(recovered, "formed c1"), both, "the marker is of before the recovery");
        for (const code of ["etcd_has_quorum() { return 1; }", "etcd_read_members() { return 1; }"]) {
            assert.equal(tends(`${recovered}\n${code}`, "formed c1"), "objects settles agreed");
        }
        assert.equal(tends(recovered, "formed c1", "recovered 1 a"), "objects settles agreed");
        assert.equal(tends("etcd_has_quorum() { return 1; }"), "");
        const follower = "IS_LEADER=0";
        assert.equal(
            tends(follower, "formed c1"),
            "objects agreed",
            "it may lead soon, and the leader may not see this",
        );
        assert.equal(tends(follower, "formed c2"), "objects");
        assert.equal(tends(follower), "");
        const overtaken = `${follower}; generation_is_superseded() { :; }; generation_stop_etcd() { echo aside; }`;
        assert.equal(tends(`${overtaken}; STS_SEEN=no`, "formed c2"), "objects", "who else there is is not known");
        assert.equal(tends(overtaken, "formed c2"), "objects aside");
        assert.equal(tends(overtaken, "formed c1"), "objects agreed");
        assert.equal(tends(`${overtaken}; generation_is_superseded() { return 1; }`, "formed c2"), "objects");
        assert.equal(
            tends("generation_reconcile() { return 1; }; round_poll_soon() { echo soon; }", "formed c1"),
            "objects soon",
        );
    });

    it("and tells a disk that was away during a recovery", () => {
        const shell = new Shell(LIBRARIES).marker("formed id", "recovered 1 a");
        assert.equal(marks(shell, "generation_is_superseded() { :; }").out, "kill child again");
        assert.equal(shell.file("state/fenced"), "yes");
        const looks = new Shell(LIBRARIES).marker("formed id", "recovered 1 a").has("data/formed");
        const silent = "generation_is_superseded() { return 1; }\nIS_LEADER=0";
        assert.equal(marks(looks, `${silent}\n${always}`).out, "again");
        assert.equal(marks(looks, `${silent}\n${never}`).out, "again", "looked at in every round from now on");
        const noted = marks(new Shell(LIBRARIES).marker("formed id"), "recovery_publish() { return 1; }");
        assert.equal(noted.out, "again");
        assert.doesNotMatch(noted.said, /cannot be written/);
    });
});

describe("an outdated peer URL", () => {
    const old = (ordinal: number) => voter(ordinal).replace(url(ordinal), `http://old-${ordinal}:2380`);
    const mends = (list: string[], code = "", ordinal = 1) => {
        const { out } = new Shell(LIBRARIES, ordinal).run(
            `etcd_read_members() { :; }
            etcd_ctl() { echo "$3 $4" >&3; }
            ${code}
            if address_update_peer_url 3>&1; then echo done; else echo again; fi`,
            list,
        );
        return out.join(" ");
    };

    it("is mended once, lowest ordinal first, while everybody is started", () => {
        assert.equal(mends(three), "done");
        assert.equal(mends([voter(0), old(1), voter(2)]), "update a1 again");
        assert.equal(mends([voter(0), old(1), old(2)]), "update a1 again");
        assert.equal(mends([old(0), old(1), voter(2)]), "done", "for now: ordinal 0 goes first, and may take its time");
        const unstarted = voter(2).replace("started", "unstarted");
        assert.equal(mends([voter(0), old(1), unstarted]), "again");
        assert.equal(mends([voter(0), voter(2)]), "again", "not in the list");
        assert.equal(mends(three, "etcd_read_members() { return 1; }"), "again");
        const done = new Shell(LIBRARIES, 1).has("state/url-updated");
        assert.equal(done.succeeds("etcd_read_members() { return 1; }; address_update_peer_url"), true);
    });
});

describe("a member that nobody wants", () => {
    const five = [...three, voter(3), voter(4)];
    /** Looks at these moments; what was removed at each. */
    const converges = (code: string, list = five, moments = [1000], shell = new Shell(LIBRARIES)) =>
        moments.map((moment) => {
            const { out } = shell.run(
                `clock_read() { NOW=${moment}; }
                etcd_read_members() { :; }
                kube_remember_statefulset() { :; }
                etcd_serves() { case " $DEAD " in *" $1 "*) return 1 ;; esac; }
                membership_remove() { echo "$2"; }
                IS_LEADER=1 DEAD=none STS_SEEN=yes
                ${code}
                surplus_reconcile || echo again`,
                list,
            );
            return out.join(" ");
        });

    it("is removed by the leader at the second look when it does not serve, and after some seconds when it does", () => {
        assert.deepEqual(converges("DEAD=3", five, [1000, 1002]), ["again", "a3 again"]);
        assert.deepEqual(converges("DEAD='3 4'", five, [1000, 1002]), ["again", "a4 again"]);
        assert.deepEqual(converges("", five, [1000, 1002, 1007, 1008]), ["again", "again", "again", "a4 again"]);
        assert.deepEqual(converges("", [...three, fresh(3)], [1000, 1002]), ["again", "a3 again"]);
        assert.deepEqual(converges("", [...three, learner(3)], [1000, 1002, 1008]), ["again", "again", "a3 again"]);
        assert.deepEqual(converges("", three), [""]);
    });

    it("is removed by any other wanted member when the leader does not", () => {
        const other = (code: string, moments: number[]) => converges(`IS_LEADER=0; ${code}`, five, moments);
        assert.deepEqual(other("DEAD=4", [1000, 1002, 1011, 1012]), ["again", "again", "again", "a4 again"]);
        assert.deepEqual(other("", [1000, 1012, 1019, 1020]), ["again", "again", "again", "a4 again"]);
    });

    it("is not taken for silent by one look, nor for one that was there for long", () => {
        const shell = new Shell(LIBRARIES);
        assert.deepEqual(converges("", five, [1000], shell), ["again"]);
        assert.deepEqual(converges("DEAD=4", five, [1002], shell), ["again"], "silent for the first time");
        assert.deepEqual(converges("DEAD=3", five, [1004], shell), ["again"], "another one");
        assert.deepEqual(converges("DEAD=3", five, [1006], shell), ["a3 again"]);
        assert.deepEqual(converges("", three, [1008], shell), [""]);
        assert.equal(shell.file("state/surplus"), undefined);
        assert.deepEqual(converges("", five, [1068], shell), ["again"], "the time begins anew");
        const boot = new Shell(LIBRARIES).has("state/surplus", "9999 serves a4");
        assert.deepEqual(converges("", five, [1000, 1008], boot), ["again", "a4 again"]);
    });

    it("costs a login once a minute, unless the replicas are others or somebody was there", () => {
        const shell = new Shell(LIBRARIES);
        const reads = (code: string, moments: number[], list = three) =>
            converges(`etcd_read_members() { echo read; }; ${code}`, list, moments, shell);
        assert.deepEqual(reads("", [1000, 1005, 1059, 1060, 1065]), ["read", "", "", "read", ""]);
        assert.deepEqual(reads("STS_REPLICAS=2", [1066, 1067]), ["read again", "read again"]);
        assert.deepEqual(reads("STS_REPLICAS=5", [1068, 1069], five), ["read", ""]);
        assert.deepEqual(reads("", [1070, 1071], five), ["read again", "read again"]);
        assert.deepEqual(reads("", [1072, 1073]), ["read", ""]);
        assert.deepEqual(reads("STS_SETTLED=no", [1074]), [""]);
        assert.deepEqual(reads("", [1075]), ["read"], "in doubt, nothing was settled");
        shell.has("state/no-surplus", "9999 3");
        assert.deepEqual(reads("", [1076]), ["read"], "a moment of another boot");
    });

    it("is kept when anything is in doubt", () => {
        for (const code of ["STS_LIVE=no", "STS_SETTLED=no", "STS_REPLICAS=0", "STS_REPLICAS=5"]) {
            const shell = new Shell(LIBRARIES).has("state/surplus", "900 silent a4");
            assert.deepEqual(converges(`DEAD=4; ${code}`, five, [1000], shell), [""], code);
            assert.equal(shell.file("state/surplus"), undefined);
        }
        const again = "kube_read_statefulset() { STS_REPLICAS=5; }";
        for (const code of [
            "STS_SEEN=no",
            "etcd_read_members() { return 1; }",
            again,
            "kube_read_statefulset() { return 1; }",
        ]) {
            const shell = new Shell(LIBRARIES).has("state/surplus", "900 silent a4");
            assert.deepEqual(converges(`DEAD=4; ${code}`, five, [1000], shell), ["again"], code);
        }
    });

    it("is no business of members that are not wanted themselves", () => {
        const shell = new Shell(LIBRARIES, 3).has("state/surplus", "900 silent a4");
        assert.deepEqual(converges("DEAD=4", five, [1000], shell), [""]);
    });

    it("is looked for more often while there is one", () => {
        const pause = (code: string, beyond?: string) => {
            const shell = new Shell(LIBRARIES);
            if (beyond) {
                shell.has("state/surplus", beyond);
            }
            return shell
                .run(`clock_read() { NOW=1000; }\nclock_every() { echo "$1"; return 1; }\n${code}\nreconcile_poll`)
                .out.join();
        };
        // Of itself a member knows as well, and is not connected to.
        const series = (name: string, own: number, other: number) =>
            `etcd_network_${name}_peers{Local="a",Remote="a"} ${own}\\netcd_network_${name}_peers{Local="a",Remote="b"} ${other}\\n`;
        const peers = (active: number) =>
            `printf '${series("known", 1, 1)}${series("active", 0, active)}' >"$STATE_DIR/metrics.$$"`;
        assert.equal(pause(': >"$STATE_DIR/metrics.$$"'), "5", "etcd before 3.6 does not tell");
        assert.deepEqual([pause(peers(0)), pause(`${peers(0)}; IS_LEADER=0`), pause(peers(1))], ["5", "24", "24"]);
        assert.deepEqual([pause("", "911 serves a4"), pause("", "910 serves a4")], ["2", "10"]);
    });
});

describe("marker and StatefulSet", () => {
    const looks = (code: string, shell = new Shell(LIBRARIES).marker("version 1")) =>
        shell
            .run(
                `IS_LEADER=0\n${code}\nreconcile_poll; echo "$CLUSTER_STATE_SEEN $STS_SEEN"; reconcile_poll; echo "$CLUSTER_STATE_SEEN $STS_SEEN"`,
            )
            .out.join();

    it("are read now and then, and again at once when that failed", () => {
        assert.equal(looks(""), "yes yes,no no");
        assert.equal(looks("VETO_SECONDS=1"), "yes yes,yes yes");
        assert.equal(looks("kube_read_statefulset() { kube_read_statefulset() { :; }; return 1; }"), "yes no,yes yes");
    });

    it("are read at once after a restart, for a recovery to object to, and not by a disk that is new", () => {
        const seen = (shell: Shell) => looks("ROUNDS=3; publish_bootstrapped", shell.marker("version 1", "formed id"));
        assert.equal(seen(new Shell(LIBRARIES).has("data/formed", "yes")), "yes yes,no no");
        assert.equal(seen(new Shell(LIBRARIES)), "no no,no no");
    });

    it("do not wait for each other: without a marker members still leave", () => {
        assert.equal(looks("", new Shell(LIBRARIES)), "no yes,no yes");
    });
});

describe("members of all numbers leave", () => {
    it("whoever of them is dead, by themselves or by the leader, and a quorum serves at every step", () => {
        // Up to seven members; of those that leave, as many are dead as a quorum can bear: none, the highest, or the lowest of them.
        const { out, said } = new Shell(["member/start"]).run(
            `etcd_ask_others() { VOTER=any; }
            etcd_read_members() { :; }
            transfer_leadership() { :; }
            etcd_serves() { case " $DEAD " in *" $1 "*) return 1 ;; esac; }
            etcd_ctl() {
                LIST=$(printf '%s\\n' "$LIST" | grep -v "^$4,")
                local voters=0 serving=0 line i
                for i in $(printf '%s\\n' "$LIST" | membership_to_ordinals | cut -d ' ' -f 1); do
                    voters=$((voters + 1))
                    if etcd_serves "$i"; then serving=$((serving + 1)); fi
                done
                if [ "$serving" -le $((voters / 2)) ]; then echo "$CASE: no quorum without $4"; fi
            }
            members() {
                local i
                for i in $(pod_ordinals "$1"); do echo "a$i, started, set-$i, http://set-$i.svc:2380, http://set-$i.svc:2379, false"; done
            }
            try() {
                local step=0
                CASE="$1 to $2, dead: $3, by $4" DEAD=$3 STS_REPLICAS=$2
                LIST=$(members "$1")
                while [ "$step" -lt 9 ] && membership_next_to_leave "$2"; do
                    membership_remove any "$LEAVER_ID" 2>/dev/null || echo "$CASE: $CTL_ERROR"
                    step=$((step + 1))
                done
                echo "$CASE: $(printf '%s\\n' "$LIST" | membership_to_ordinals | cut -d ' ' -f 1 | tr '\\n' ' ')"
            }
            for n in 2 3 4 5 6 7; do
                for m in $(seq 1 $((n - 1))); do
                    bearable=$(((n - 1) / 2))
                    if [ "$bearable" -gt $((n - m)) ]; then bearable=$((n - m)); fi
                    try $n $m '' all
                    try $n $m "$(pod_ordinals $n | tail -n $bearable | tr '\\n' ' ')" all
                    try $n $m "$(seq $m $((m + bearable - 1)) | tr '\\n' ' ')" all
                done
            done`,
        );
        assert.equal(said, "");
        assert.equal(out.length, 63);
        for (const line of out) {
            const [, to] = /^\d to (\d)/.exec(line)!;
            const wanted = [...Array(Number(to)).keys()].join(" ");
            assert.match(line, new RegExp(`: ${wanted} $`), line);
        }
    }).timeout(120_000);
});

describe("the copy of data that was set aside", () => {
    const keeps = (used: string, code = always) => {
        const shell = new Shell(LIBRARIES).has("data/set-aside/db");
        const { said } = shell.run(
            `df() { echo Filesystem; echo '/dev/x 1 1 1 ${used} /'; }\n${code}\ndata_prune_quarantine`,
        );
        assert.doesNotMatch(said, /ash:/, "no test of what is no number");
        return shell.file("data/set-aside/db") !== undefined;
    };

    it("goes when the volume fills up", () => {
        assert.equal(keeps("69%"), true);
        assert.equal(keeps("70%"), false);
        assert.equal(keeps("100%"), false);
        assert.equal(keeps("-"), true);
        assert.equal(keeps("100%", never), true);
        assert.equal(new Shell(LIBRARIES).run("clock_every() { echo asked; }\ndata_prune_quarantine").out.join(), "");
    });
});
