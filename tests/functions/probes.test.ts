// What the probes and members.sh report, given stubbed responses from etcd and Kubernetes.
import assert from "node:assert/strict";

import { fresh, learner, Shell, voter } from "../support/shell/functions";

/** Returns a probe's exit status and output. `answers`: the paths that succeed on its metrics port. */
function probe(script: "ready" | "live", shell: Shell, answers: string[]) {
    const { status, out } = shell.run(
        `timeout() { shift; "$@"; }
        wget() {
            for last in "$@"; do :; done
            for path in ${answers.map((path) => `'${path}'`).join(" ")}; do
                if [ "$last" = "http://127.0.0.1:2381/$path" ]; then return 0; fi
            done
            return 1
        }
        main`,
    );
    return [status, ...out];
}

describe("readiness", () => {
    const pod = (...files: string[]) => {
        const shell = new Shell(["member/probes/ready"]).has("state/status", "joining");
        files.forEach((name) => shell.has(`state/${name}`));
        return shell;
    };

    it("passes for a voter with a quorum and verified auth", () => {
        assert.deepEqual(probe("ready", pod("auth-verified"), ["readyz"]), [0]);
    });

    it("fails with the pod's status until auth is verified", () => {
        assert.deepEqual(probe("ready", pod(), ["readyz", "livez"]), [1, "joining"]);
    });

    it("fails when etcd does not serve, whether or not it is alive", () => {
        for (const answers of [[], ["livez", "readyz/data_corruption"]]) {
            const [status, said] = probe("ready", pod("auth-verified"), answers);
            assert.equal(status, 1);
            assert.match(String(said), /^etcd's \/readyz fails: no leader, or too slow to answer\. joining$/);
        }
    });

    it("fails under alarm CORRUPT, and says so", () => {
        const [status, said] = probe("ready", pod("auth-verified"), ["livez", "readyz/serializable_read"]);
        assert.equal(status, 1);
        assert.match(String(said), /^alarm CORRUPT: .*'Alarm CORRUPT'\.$/);
        const slow = probe("ready", pod("auth-verified"), ["livez", "readyz/data_corruption"]);
        assert.match(String(slow[1]), /^etcd's \/readyz fails/);
    });

    it("survives a full database, which one failed probe per minute reports", () => {
        const health = "health?serializable=true";
        const full = pod("auth-verified");
        const check = (...answers: string[]) => probe("ready", full, ["readyz", ...answers]);
        const [status, said] = check(`${health}&exclude=NOSPACE`);
        assert.equal(status, 1);
        assert.match(String(said), /^alarm NOSPACE: .* stays Ready .*'The database is full'\.$/);
        assert.deepEqual(check(`${health}&exclude=NOSPACE`), [0], "the next probe is soon");
        const later = (...answers: string[]) => {
            full.has("state/last-alarm", "0");
            return check(...answers);
        };
        assert.equal(later(`${health}&exclude=NOSPACE`)[0], 1);
        assert.deepEqual(later(health, `${health}&exclude=NOSPACE`), [0], "no alarm");
        assert.deepEqual(later(), [0], "another alarm, or too slow");
    });

    it("survives an expired certificate, which the same probe reports together with a full database", () => {
        const expired = pod("auth-verified").with({ TLS_DIR: "/tls" });
        const code = "expiry_has_passed() { return 0; }; has_full_alarm() { return 0; }; answers() { return 0; }; main";
        const { status, out } = expired.run(code);
        assert.equal(status, 1);
        assert.match(out.join("\n"), /^the certificate has expired, .*'Expired certificates'\.\nalarm NOSPACE: /);
        assert.equal(expired.run(code).status, 0, "the next probe is soon");
    });

    it("fails for a member that is leaving", () => {
        const leaver = pod("auth-verified", "leaving").has("state/status", "cannot leave the cluster yet: why");
        assert.deepEqual(probe("ready", leaver, ["readyz"]), [1, "cannot leave the cluster yet: why"]);
    });
});

describe("liveness", () => {
    const pod = (phase?: string) =>
        phase ? new Shell(["member/probes/live"]).has("state/phase", phase) : new Shell(["member/probes/live"]);

    it("passes when etcd answers, with or without a quorum", () => {
        assert.deepEqual(probe("live", pod("running"), ["livez"]), [0]);
    });

    it("fails when a running etcd does not answer", () => {
        assert.deepEqual(probe("live", pod("running"), ["readyz"]), [1, "etcd's /livez does not answer"]);
    });

    it("allows ten minutes for each defragmentation or snapshot from the leader", () => {
        for (const busy of ["etcd_disk_defrag_inflight", "etcd_server_snapshot_apply_in_progress_total"]) {
            const shell = pod("running");
            const statuses = (time: number, answer: string, metric = `${busy} 1`) =>
                shell.run(
                    `clock_read() { NOW=${time}; }\ntimeout() { ${answer}; }\netcd_http_get() { echo '${metric}'; }\nmain`,
                ).status;
            assert.deepEqual([statuses(1000, "false"), statuses(1590, "false"), statuses(1600, "false")], [0, 0, 1]);
            assert.deepEqual([statuses(1700, ":"), statuses(9000, "false"), statuses(9600, "false")], [0, 0, 1]);
            assert.equal(statuses(1, "false", `${busy} 0`), 1);
        }
    });

    describe("of an etcd that does not answer while it reads its database for a hash", () => {
        /** Probes at each time, with the page faults by then, and returns the exit statuses. */
        const statuses = (each: [time: number, faults: number | string][], code = "") => {
            const shell = pod("running");
            const silent = `timeout() { false; }; etcd_http_get() { false; }; pidof() { echo 7; }; ${code}`;
            return each.map(
                ([time, faults]) =>
                    shell.run(`${silent}\npage_faults() { echo ${faults}; }; clock_read() { NOW=${time}; }; main`)
                        .status,
            );
        };

        it("passes for ten minutes, once two probes have seen it read", () => {
            assert.deepEqual(
                statuses([
                    [980, 500],
                    [1000, 600],
                    [1599, 700],
                    [1600, 800],
                ]),
                [1, 0, 0, 1],
            );
        });

        it("fails once the reads stop, or cannot be counted", () => {
            assert.deepEqual(
                statuses([
                    [980, 500],
                    [1000, 600],
                    [1020, 699],
                    [1040, ""],
                    [1060, 900],
                ]),
                [1, 0, 1, 1, 1],
            );
        });

        it("fails if it reads only because it is almost out of memory", () => {
            assert.deepEqual(
                statuses(
                    [
                        [980, 500],
                        [1000, 9000],
                    ],
                    "memory_hint() { echo full; }",
                ),
                [1, 1],
            );
        });

        // Without a pid, the path would be /proc/stat, whose counters belong to the whole node.
        it("fails if there is no etcd process", () => {
            assert.deepEqual(
                statuses(
                    [
                        [980, 500],
                        [1000, 9000],
                    ],
                    "pidof() { false; }",
                ),
                [1, 1],
            );
        });

        it("counts the major page faults of the process", () => {
            const { out } = pod().run(`page_faults ${process.pid}`);
            assert.ok(Math.abs(Number(out[0]) - process.resourceUsage().majorPageFault) < 100, out[0]);
        });
    });

    it("passes while etcd is waiting or has just started", () => {
        for (const phase of [undefined, "waiting", "starting"]) {
            assert.deepEqual(probe("live", pod(phase), []), [0], phase);
        }
    });
});

describe("a starting etcd", () => {
    /** Probes at each time, with the CPU ticks used by then, and returns the exit statuses. */
    const statuses = (
        each: [time: number, ticks: number | string, pid?: number][],
        shell = new Shell(["member/probes/live"]),
    ) =>
        each.map(
            ([time, ticks, pid = 7]) =>
                shell
                    .has("state/phase", "starting")
                    .run(
                        `pidof() { echo ${pid}; }\ncpu_ticks() { echo ${ticks}; }\nclock_read() { NOW=${time}; }\nmain`,
                    ).status,
        );

    it("is alive as long as it uses CPU, however long that takes", () => {
        assert.deepEqual(statuses([...Array(8).keys()].map((i) => [1000 + i * 290, i * 10])), Array(8).fill(0));
    });

    it("is hung after five minutes without CPU time", () => {
        assert.deepEqual(
            statuses([
                [1000, 50],
                [1200, 55],
                [1299, 55],
                [1300, 59],
            ]),
            [0, 0, 0, 1],
        );
        assert.deepEqual(
            statuses([
                [1000, 50],
                [1200, 60],
                [1300, 60],
                [1500, 60],
            ]),
            [0, 0, 0, 1],
        );
    });

    it("counts as a new process if its PID changes or its CPU time drops", () => {
        assert.deepEqual(
            statuses([
                [1000, 50],
                [1400, 50, 8],
            ]),
            [0, 0],
        );
        assert.deepEqual(
            statuses([
                [1000, 50],
                [1400, 5],
            ]),
            [0, 0],
        );
        assert.deepEqual(
            statuses([
                [1000, 50],
                [1400, "''"],
            ]),
            [0, 0],
            "it has just ended",
        );
        const boot = new Shell(["member/probes/live"]).has("state/starting", "9000 7 50");
        assert.deepEqual(statuses([[1000, 50]], boot), [0]);
        const none = new Shell(["member/probes/live"]).has("state/phase", "starting").has("state/starting", "1 7 50");
        assert.equal(none.run("pidof() { return 1; }\nmain").status, 0);
    });

    it("is measured by the kernel's CPU accounting", () => {
        const used = (code: string) =>
            Number(
                new Shell(["member/probes/live"]).run(
                    `${code} &\npid=$!\ncommand sleep 1\ncpu_ticks $pid\nkill -9 $pid`,
                ).out[0],
            );
        assert.ok(used("command sleep 9") < 10);
        assert.ok(used("while :; do :; done") >= 10);
    });
});

describe("the member table", () => {
    const MEMBERS = ["members"];
    const metrics = (leads: number, learns = 0) =>
        `printf 'etcd_server_is_leader ${leads}\\netcd_server_is_learner ${learns}\\netcd_mvcc_db_total_size_in_bytes 2.5e+06\\netcd_server_version{server_version="3.6.1"} 1\\n'`;
    const silent = 'etcd_read_members() { CTL_ERROR="$1 refused"; return 1; }';

    /** The table, one member per line, without the heading. */
    const table = (list: string[], code = "") => {
        const { status, out, said } = new Shell(MEMBERS).run(
            `etcd_read_members() { :; }
            etcd_ctl() { :; }
            etcd_ask_others() { echo 'another is asked' >&2; return 1; }
            etcd_http_get() {
                case $1 in
                    http://set-0.*:2381/metrics) ${metrics(1)} ;;
                    http://set-1.*:2381/metrics) ${metrics(0)} ;;
                    http://set-2.*:2381/metrics) ${metrics(0, 1)} ;;
                    http://set-[01].*:2381/readyz) ;;
                    *) return 1 ;;
                esac
            }
            ${code}
            main`,
            list,
        );
        return { status, rows: out.slice(1).map((row) => row.split(/ +/).join(" ")), said };
    };
    const LEADER = "set-0 a0 leader 3.6.1 2.5MB healthy";

    it("shows each member's role and health", () => {
        const { status, rows, said } = table([voter(1), voter(0), learner(2)]);
        assert.deepEqual([status, said], [0, ""]);
        assert.deepEqual(rows, [
            LEADER,
            "set-1 a1 follower 3.6.1 2.5MB healthy",
            "set-2 a2 learner 3.6.1 2.5MB learner",
        ]);
    });

    it("uses the plaintext metrics port of TLS members", () => {
        assert.deepEqual(table([voter(0).replaceAll("http:", "https:")]).rows, [LEADER]);
    });

    it("shows alarms and explains them", () => {
        // etcdctl's output; 160 is a0. Newer protobuf versions sometimes print two spaces.
        const alarm = (line: string) => `etcd_ctl() { [ "$2 $3" = 'alarm list' ] || return 1; echo '${line}'; }`;
        const full = table([voter(1), voter(0)], alarm("memberID:160  alarm:NOSPACE "));
        assert.deepEqual(full.rows.slice(0, 2), [
            LEADER.replace("healthy", "NOSPACE"),
            "set-1 a1 follower 3.6.1 2.5MB healthy",
        ]);
        assert.match(full.rows[2]!, /^alarm NOSPACE: .* refuse writes.*'The database is full'\.$/);
        const differs = table([voter(0)], alarm("memberID:160 alarm:CORRUPT "));
        assert.match(differs.rows.join("\n"), / CORRUPT\nalarm CORRUPT: .*'Alarm CORRUPT'\.$/);
        // awk would read this ID as an infinite number.
        const infinite = table([voter(0, "25678963e534404")], alarm("memberID:168454622759044100 alarm:CORRUPT "));
        assert.match(infinite.rows[0]!, / CORRUPT$/);
        // Without a quorum the alarms cannot be listed, but the table is still printed.
        assert.deepEqual(table([voter(0)], "etcd_ctl() { return 1; }").rows, [LEADER]);
    });

    it("shows unreachable members, and sends no request for an unstarted one", () => {
        const { rows } = table([voter(7), voter(0)]);
        assert.deepEqual(rows, [LEADER, "set-7 a7 - - - unreachable"]);
        const anything = `etcd_http_get() { ${metrics(0)}; }`;
        assert.deepEqual(table([fresh(1)], anything).rows, ["(not started) a1 - - - unreachable"]);
    });

    it("comes from another member when the local one does not answer", () => {
        const { status, rows } = table([voter(0)], `${silent}\netcd_ask_others() { [ "$1" = 3 ]; }`);
        assert.deepEqual([status, rows], [0, [LEADER]]);
    });

    it("fails with the reason when no member answers", () => {
        const nobody = table([voter(0)], silent);
        assert.deepEqual([nobody.status, nobody.rows], [1, []]);
        assert.match(nobody.said, /no member answers: http:\/\/127\.0\.0\.1:2379 refused/);
        const unknown = `kube_read_statefulset() { KUBE_ERROR=refused; return 1; }\n${silent}\netcd_ask_others() { :; }`;
        assert.deepEqual(table([voter(0)], unknown).status, 1, "the number of other members is unknown");
    });
});

describe("an etcd that does not answer", () => {
    it("is blamed on memory only when it is close to the limit", () => {
        // A process that holds 5 MB stands in for etcd.
        const hint = (limit: number) =>
            new Shell(["member/probes/live"])
                .with({ MEMORY_LIMIT_MIB: String(limit) })
                .run(`ballast=$(head -c 5000000 /dev/zero | tr '\\0' x)\npidof() { echo $$; }\nmemory_hint`)
                .out.join();
        assert.match(hint(5), /almost out of memory, the limit is 5Mi.*Raise resources\.limits\.memory/);
        assert.equal(hint(1024), "");
    });
});
