// What the kubelet and people are told of a pod, by answers of etcd and Kubernetes that are made up.
import assert from "assert";

import { fresh, learner, Shell, voter } from "../support/shell/functions";

/** The exit status and the words of a probe; `answers`: the paths that etcd answers on its metrics port. */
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

    it("is a voter with a quorum, whose auth is proven", () => {
        assert.deepEqual(probe("ready", pod("auth-verified"), ["readyz"]), [0]);
    });

    it("is not given before auth is proven; what the pod does meanwhile is shown", () => {
        assert.deepEqual(probe("ready", pod(), ["readyz", "livez"]), [1, "joining"]);
    });

    it("is taken away by an etcd that does not serve, alive or not", () => {
        for (const answers of [[], ["livez", "readyz/data_corruption"]]) {
            const [status, said] = probe("ready", pod("auth-verified"), answers);
            assert.equal(status, 1);
            assert.match(String(said), /^etcd's \/readyz fails: no leader, or too slow to answer\. joining$/);
        }
    });

    it("is taken away by alarm CORRUPT, and says so", () => {
        const [status, said] = probe("ready", pod("auth-verified"), ["livez", "readyz/serializable_read"]);
        assert.equal(status, 1);
        assert.match(String(said), /^alarm CORRUPT: .*'Alarm CORRUPT'\.$/);
        const slow = probe("ready", pod("auth-verified"), ["livez", "readyz/data_corruption"]);
        assert.match(String(slow[1]), /^etcd's \/readyz fails/);
    });

    it("is left by a full database, which one failed probe a minute tells of", () => {
        const health = "health?serializable=true";
        const full = pod("auth-verified");
        const look = (...answers: string[]) => probe("ready", full, ["readyz", ...answers]);
        const [status, said] = look(`${health}&exclude=NOSPACE`);
        assert.equal(status, 1);
        assert.match(String(said), /^alarm NOSPACE: .* stays Ready .*'The database is full'\.$/);
        assert.deepEqual(look(`${health}&exclude=NOSPACE`), [0], "the next probe is soon");
        const later = (...answers: string[]) => {
            full.has("state/last-alarm", "0");
            return look(...answers);
        };
        assert.equal(later(`${health}&exclude=NOSPACE`)[0], 1);
        assert.deepEqual(later(health, `${health}&exclude=NOSPACE`), [0], "no alarm");
        assert.deepEqual(later(), [0], "another alarm, or too slow");
    });

    it("is left by a certificate that has ended, which the same probe tells of, beside a full database", () => {
        const ended = pod("auth-verified").with({ TLS_DIR: "/tls" });
        const code = "expiry_has_passed() { return 0; }; has_full_alarm() { return 0; }; answers() { return 0; }; main";
        const { status, out } = ended.run(code);
        assert.equal(status, 1);
        assert.match(out.join("\n"), /^the certificate has ended: .*'Expired certificates'\.\nalarm NOSPACE: /);
        assert.equal(ended.run(code).status, 0, "the next probe is soon");
    });

    it("is taken away from a member that leaves", () => {
        const leaver = pod("auth-verified", "leaving").has("state/status", "leaving the cluster, but not yet: why");
        assert.deepEqual(probe("ready", leaver, ["readyz"]), [1, "leaving the cluster, but not yet: why"]);
    });
});

describe("liveness", () => {
    const pod = (phase?: string) =>
        phase ? new Shell(["member/probes/live"]).has("state/phase", phase) : new Shell(["member/probes/live"]);

    it("is an etcd that answers, with a quorum or without", () => {
        assert.deepEqual(probe("live", pod("running"), ["livez"]), [0]);
    });

    it("ends with an etcd that has served and does not answer", () => {
        assert.deepEqual(probe("live", pod("running"), ["readyz"]), [1, "etcd's /livez does not answer"]);
    });

    it("gives each time that the database is written anew, or is taken in from the leader, ten minutes", () => {
        for (const busy of ["etcd_disk_defrag_inflight", "etcd_server_snapshot_apply_in_progress_total"]) {
            const shell = pod("running");
            const looks = (moment: number, answer: string, metric = `${busy} 1`) =>
                shell.run(
                    `clock_read() { NOW=${moment}; }\ntimeout() { ${answer}; }\netcd_http_get() { echo '${metric}'; }\nmain`,
                ).status;
            assert.deepEqual([looks(1000, "false"), looks(1590, "false"), looks(1600, "false")], [0, 0, 1]);
            assert.deepEqual([looks(1700, ":"), looks(9000, "false"), looks(9600, "false")], [0, 0, 1]);
            assert.equal(looks(1, "false", `${busy} 0`), 1);
        }
    });

    it("is not asked of an etcd that waits or has just been started", () => {
        for (const phase of [undefined, "waiting", "starting"]) {
            assert.deepEqual(probe("live", pod(phase), []), [0], phase);
        }
    });
});

describe("an etcd that starts", () => {
    /** Looks at these moments, with what it has used by then; the exit status of each. */
    const looks = (
        each: [moment: number, ticks: number | string, pid?: number][],
        shell = new Shell(["member/probes/live"]),
    ) =>
        each.map(
            ([moment, ticks, pid = 7]) =>
                shell
                    .has("state/phase", "starting")
                    .run(
                        `pidof() { echo ${pid}; }\ncpu_ticks() { echo ${ticks}; }\nclock_read() { NOW=${moment}; }\nmain`,
                    ).status,
        );

    it("is alive as long as it does something, however long that takes", () => {
        assert.deepEqual(looks([...Array(8).keys()].map((i) => [1000 + i * 290, i * 10])), Array(8).fill(0));
    });

    it("hangs when it has used no processor time for five minutes", () => {
        assert.deepEqual(
            looks([
                [1000, 50],
                [1200, 55],
                [1299, 55],
                [1300, 59],
            ]),
            [0, 0, 0, 1],
        );
        assert.deepEqual(
            looks([
                [1000, 50],
                [1200, 60],
                [1300, 60],
                [1500, 60],
            ]),
            [0, 0, 0, 1],
        );
    });

    it("is another one under another number, or when it has used less", () => {
        assert.deepEqual(
            looks([
                [1000, 50],
                [1400, 50, 8],
            ]),
            [0, 0],
        );
        assert.deepEqual(
            looks([
                [1000, 50],
                [1400, 5],
            ]),
            [0, 0],
        );
        assert.deepEqual(
            looks([
                [1000, 50],
                [1400, "''"],
            ]),
            [0, 0],
            "it has just ended",
        );
        const boot = new Shell(["member/probes/live"]).has("state/starting", "9000 7 50");
        assert.deepEqual(looks([[1000, 50]], boot), [0]);
        const none = new Shell(["member/probes/live"]).has("state/phase", "starting").has("state/starting", "1 7 50");
        assert.equal(none.run("pidof() { return 1; }\nmain").status, 0);
    });

    it("is measured by what the kernel counts", () => {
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

    /** The table, a member a line, without the heading. */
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

    it("says of each member what it is and whether it serves", () => {
        const { status, rows, said } = table([voter(1), voter(0), learner(2)]);
        assert.deepEqual([status, said], [0, ""]);
        assert.deepEqual(rows, [
            LEADER,
            "set-1 a1 follower 3.6.1 2.5MB healthy",
            "set-2 a2 learner 3.6.1 2.5MB learner",
        ]);
    });

    it("asks the metrics port of members that speak TLS without it", () => {
        assert.deepEqual(table([voter(0).replaceAll("http:", "https:")]).rows, [LEADER]);
    });

    it("shows alarms, which no probe does, and what each means", () => {
        // What etcdctl prints; 160 is a0. Newer protocol buffers put two spaces there at times.
        const alarm = (line: string) => `etcd_ctl() { [ "$2 $3" = 'alarm list' ] || return 1; echo '${line}'; }`;
        const full = table([voter(1), voter(0)], alarm("memberID:160  alarm:NOSPACE "));
        assert.deepEqual(full.rows.slice(0, 2), [
            LEADER.replace("healthy", "NOSPACE"),
            "set-1 a1 follower 3.6.1 2.5MB healthy",
        ]);
        assert.match(full.rows[2]!, /^alarm NOSPACE: .* refuse writes.*'The database is full'\.$/);
        const differs = table([voter(0)], alarm("memberID:160 alarm:CORRUPT "));
        assert.match(differs.rows.join("\n"), / CORRUPT\nalarm CORRUPT: .*'Alarm CORRUPT'\.$/);
        // To awk such an ID is a number, and infinite.
        const infinite = table([voter(0, "25678963e534404")], alarm("memberID:168454622759044100 alarm:CORRUPT "));
        assert.match(infinite.rows[0]!, / CORRUPT$/);
        // Without a quorum nobody tells; the table is shown all the same.
        assert.deepEqual(table([voter(0)], "etcd_ctl() { return 1; }").rows, [LEADER]);
    });

    it("says who cannot be asked, and asks nobody about a member that never started", () => {
        const { rows } = table([voter(7), voter(0)]);
        assert.deepEqual(rows, [LEADER, "set-7 a7 - - - unreachable"]);
        const anything = `etcd_http_get() { ${metrics(0)}; }`;
        assert.deepEqual(table([fresh(1)], anything).rows, ["(not started) a1 - - - unreachable"]);
    });

    it("is another member's when this one does not tell", () => {
        const { status, rows } = table([voter(0)], `${silent}\netcd_ask_others() { [ "$1" = 3 ]; }`);
        assert.deepEqual([status, rows], [0, [LEADER]]);
    });

    it("is none when nobody tells, and says why", () => {
        const nobody = table([voter(0)], silent);
        assert.deepEqual([nobody.status, nobody.rows], [1, []]);
        assert.match(nobody.said, /no member answers: http:\/\/127\.0\.0\.1:2379 refused/);
        const unknown = `kube_read_statefulset() { KUBE_ERROR=refused; return 1; }\n${silent}\netcd_ask_others() { :; }`;
        assert.deepEqual(table([voter(0)], unknown).status, 1, "it is not known how many others there are");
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
