// The rollback of a serving cluster: backup/place.sh, backup/lib/rollback.sh, backup/gate.sh and member/writes.sh.
import assert from "node:assert/strict";

import { clock, STEM, step } from "../support/shell/backup-step";
import { Shell } from "../support/shell/functions";

const REQUEST = "1 nonce b.db";
const CONFIRMATION = `${STEM}@a1`;
const key = (name: string, value = REQUEST) => `${name} "${value}"`;

describe("what the restore Job passes to the other containers", () => {
    function facts(state: string[], { serving = "", confirmation = "", formed = "a1" } = {}) {
        const shell = step("backup/place").with({ RECOVERY: REQUEST, CONFIRMATION: confirmation });
        const { out } = shell
            .has("state/place/cluster-state", [key("formed", formed), ...state].join("\n"))
            .run(
                `etcd_serving() { printf '${serving}'; }\ntarget_exec() { return 1; }\nread_cluster || cat "$STATE_DIR/status"`,
            );
        return [...out, ...(shell.file("work/facts")?.split("\n") ?? [])];
    }
    const serving = { serving: "2", confirmation: CONFIRMATION };

    const SERVING = /^serving http:\/\/set-2\./;

    it("is a serving member and the confirmed source while a quorum serves, even after its veto", () => {
        for (const state of [[], [key("recovery-refused")], [key("rollback")]]) {
            const [url, ...rest] = facts(state, serving);
            assert.match(url!, SERVING);
            assert.deepEqual(rest, [`selector backup:${STEM}`, "life a1"]);
        }
    });

    it("says whether clients may have seen revision 10^14", () => {
        assert.deepEqual(facts([key("revisions", "high")]), ["high-revisions yes", "life a1"]);
    });

    it("is nothing once the restored member serves", () => {
        assert.deepEqual(facts([key("recovered"), key("rollback")], serving), []);
        assert.deepEqual(facts([key("recovery-begun")], serving), []);
        assert.deepEqual(facts([key("recovery-begun"), key("rollback", "1 earlier a.db")], serving), []);
    });

    it("is nothing once a command has superseded the request", () => {
        assert.deepEqual(facts([key("superseded")], serving), []);
    });

    it("is nothing when a claimed rollback is resumed, because the member has the directory", () => {
        for (const members of [serving, { confirmation: CONFIRMATION }]) {
            assert.deepEqual(facts([key("rollback"), key("recovery-begun")], members), []);
        }
    });

    it("waits for a quorum if a rollback of this cluster is confirmed, so that the safety backup is not skipped", () => {
        assert.deepEqual(facts([], { confirmation: CONFIRMATION }), [
            "waiting: a rollback needs a quorum for its safety backup. To restore without one, unset confirmRollback and run pulumi up --replace '**:RandomString::*-recovery'",
        ]);
    });

    it("ignores the confirmation of another cluster when there is no quorum", () => {
        assert.deepEqual(facts([], { confirmation: `${STEM}@b2` }), ["life a1"]);
        assert.deepEqual(facts([], { formed: "unknown" }), ["life none"]);
    });
});

describe("a rollback", () => {
    /**
     * Runs place.sh. `steps` lists its calls, apart from a first one that looks for an earlier pod's alarm. Everything
     * succeeds, except for the stubs that `code` replaces.
     */
    function rollBack(code = "") {
        const prepared = {
            prepared: "yes",
            name: STEM,
            backup: "b",
            bytes: "1",
            "current-bytes": "1",
            "current-keys": "5",
        };
        const shell = step("backup/place", { begun: "yes", "begun-prepare": "yes", ...prepared })
            .with({ RECOVERY: REQUEST, CONFIRMATION, SAFETY_JOB: "safety", SAFETY_RESULTS: "safety-results" })
            .has("state/place/cluster-state", [key("formed", "a1"), key("recover-from")].join("\n"));
        const { status, out } = shell.run(`
            exec 3>&1
            did() { echo "$*" >&3; }
            no() { KUBE_ERROR=unreachable; return 1; }
            succeeded='' active='' alarm=no
            event_emit() { [ "$2" = Plan ] || echo "$2 $3" >>"$DATA_ROOT/events"; }
            measure_room() { :; }
            event_report_status() { :; }
            etcd_serving() { echo 0; }
            pods_read() { REVISION=new STS_REPLICAS=2; printf '%s\\n' "0 u \${revision:-new} True yes" '1 u new True yes' >"$STATE_DIR/pods"; }
            place() { did place; }
            await_outcome() { did await; }
            target_exec() {
                case "$2 $3 $4" in
                    *etcdctl.sh*) did "$4"; "etcd_$4" ;;
                    *discard) did delete ;;
                    'sh /scripts/member/writes.sh '*) did "$4"; "writes_\${4#are-}" ;;
                esac
            }
            writes_stop() { alarm=yes; }
            writes_resume() { alarm=no; }
            writes_stopped() { [ "$alarm" = yes ]; }
            step_run_bounded() {
                if [ "$5" = ROLLBACK=ready ]; then did start; safety_start; return; fi
                did backup; echo "$*" >"$DATA_ROOT/gate"; safety_backup
            }
            safety_start() { :; }
            safety_backup() { echo 'backup s.db is verified' >"$SCRATCH_DIR/safety-backup"; }
            kube() {
                case "$*" in
                    'get job safety'*) read_job "$5" ;;
                    'patch job safety'*'{"spec":{"suspend":true}}') did suspend; suspend ;;
                    'patch configmap marker'*) did claim; echo "$7" >"$DATA_ROOT/claim"; claim ;;
                    *) did "$*" ;;
                esac
            }
            read_job() { printf '%s' "$1" | sed "s/^jsonpath=//; s/{.status.succeeded}/$succeeded/; s/{.status.active}/$active/"; }
            suspend() { :; }
            claim() { :; }
            ${code}
            main`);
        assert.match(shell.file("work/facts")!, /^ended yes$/m, "the other containers are told to end");
        return { status, steps: out.join(" ").replace(/^are-stopped ?/, ""), verdict: shell.file("verdict"), shell };
    }
    const ALL_STEPS = "place start stop backup are-stopped claim await";

    function assertFails(code: string, steps: string, why: RegExp): void {
        const result = rollBack(code);
        assert.deepEqual([result.status, result.steps], [1, steps]);
        assert.match(result.verdict!, why);
    }

    it("places the file, starts the safety backup's pod, stops writes, takes the safety backup, and only then claims the request", () => {
        const { status, steps, shell } = rollBack();
        assert.deepEqual([status, steps], [0, ALL_STEPS]);
        assert.deepEqual(JSON.parse(shell.file("data/claim")!), {
            data: { rollback: REQUEST, "recovery-begun": REQUEST, "recovery-refused": null },
        });
        assert.deepEqual(shell.file("data/events")!.split("\n"), [
            "SafetyBackup the data before the rollback is kept: backup s.db is verified",
            "Restoring restoring b",
        ]);
        assert.match(
            shell.file("data/gate")!,
            /TERMINATION_LOG=\S+\/safety-backup ROLLBACK=verified BACKUP_JOB=safety RESULTS_NAME=safety-results BEFORE_CHANGE=require DESIRED_REPLICAS=0 .*\/backup\/gate\.sh$/,
        );
    });

    it("takes no safety backup of a cluster that still has no key once its writes are stopped", () => {
        const empty = "facts_set current-keys 0; CONFIRMATION=''";
        assert.equal(rollBack(`${empty}; etcd_get() { :; }`).steps, "place stop get are-stopped claim await");
        assertFails(`${empty}; etcd_get() { echo /k; }`, "place stop get delete resume", /has written keys/);
        assertFails(`${empty}; etcd_get() { no; }`, "place stop get delete resume", /does not answer/);
    });

    it("resumes writes if the users have changed since they were read", () => {
        const at = (revision: number) => `facts_set auth-revision 7; etcd_auth() { echo 'AuthRevision: ${revision}'; }`;
        assert.equal(rollBack(at(7)).steps, "place start stop backup auth are-stopped claim await");
        assertFails(at(70), "place start stop backup auth delete suspend resume", /users or roles have changed/);
    });

    describe("without a store", () => {
        const COMMAND = `SAFETY_JOB='' COMMANDED=yes; approval_read_confirmation() { :; }`;
        const attend = 'file_write "$WORK_DIR/attended" "$(clock_now)"';

        it("claims the request once the command has saved the safety copy", () => {
            const saves = `sleep() { did "$(facts_get needs)"; facts_set saved yes; }`;
            assert.equal(
                rollBack(`${COMMAND}; ${attend}; ${saves}`).steps,
                "place stop safety-copy are-stopped claim await",
            );
        });

        it("never stops writes for a command that was killed", () =>
            assertFails(`${COMMAND}; ${clock(60)} >/dev/null`, "place delete", /the command has ended/));

        it("resumes writes if the command is killed while it saves the copy", () =>
            assertFails(`${COMMAND}; ${clock(60)} >/dev/null; ${attend}`, "place stop delete resume", /has ended/));

        it("is refused to the config keys", () =>
            assertFails("SAFETY_JOB=''", "", /^unconfirmed: .* no place for a safety copy/));
    });

    it("is refused to the command while a change to clients has not finished", () =>
        assertFails("COMMANDED=yes LOGINS='hash app'; approval_read_confirmation() { :; }", "", /has not finished/));

    it("is a plain restore without a quorum, even if a member runs older scripts", () => {
        assert.equal(rollBack("etcd_serving() { :; }; CONFIRMATION='' revision=old").steps, "place await");
    });

    it("touches nothing if the backup was refused", () => {
        assertFails(
            "facts_set prepared ''; facts_set failed 'unconfirmed: confirm it'",
            "",
            /^unconfirmed: confirm it/,
        );
    });

    for (const [what, code, why] of [
        ["the pods cannot be read", "pods_read() { no; }", /^rollback: cannot read the pods: unreachable/],
        ["a member runs older scripts", "revision=old", /^rollback: some members have not been restarted/],
        ["the safety Job cannot be read", "read_job() { no; }", /^rollback: cannot read Job safety: unreachable/],
    ] as const) {
        it(`does not stop writes if ${what}`, () => {
            assertFails(`place() { did place; ${code}; }`, "place delete", why);
        });
    }

    it("does not stop writes if the pod of the safety backup does not get ready", () =>
        assertFails("safety_start() { false; }", "place start delete suspend", /^rollback: the safety backup failed/));

    for (const [state, job] of [
        ["completed", "succeeded=1"],
        ["running", "active=1"],
    ] as const) {
        it(`refuses the ${state} safety backup of an earlier attempt if writes have continued since`, () => {
            assertFails(
                job,
                "place are-stopped delete",
                /^rollback: the safety backup of an earlier attempt lacks the writes.* pulumi up --replace '\*\*:Job::\*-safety-backup'/,
            );
        });

        it(`accepts that ${state} safety backup if writes have stayed stopped`, () => {
            assert.equal(
                rollBack(`${job} alarm=yes`).steps,
                "place are-stopped start stop backup are-stopped claim await",
            );
        });
    }

    const FAILED_BACKUP = `safety_backup() { echo 'upload: denied' >"$SCRATCH_DIR/safety-backup"; return 1; }`;
    for (const [what, code, steps, why] of [
        [
            "stopping them fails, perhaps after it took effect",
            "writes_stop() { no; }",
            "stop delete",
            /^rollback: cannot stop client writes: unreachable/,
        ],
        [
            "the safety backup fails",
            FAILED_BACKUP,
            "stop backup delete",
            /^rollback: the safety backup failed: upload: denied/,
        ],
        [
            "the safety Job cannot be suspended again",
            `${FAILED_BACKUP}; suspend() { no; }`,
            "stop backup delete",
            /^rollback: the safety backup failed/,
        ],
        [
            "the alarm was disarmed meanwhile",
            "writes_stopped() { no; }",
            "stop backup are-stopped delete",
            /^rollback: alarm NOSPACE was disarmed during the safety backup/,
        ],
        ["the pod is terminated", "safety_backup() { kill $$; }", "stop backup", /^stopped: the pod was terminated/],
    ] as const) {
        it(`resumes writes if ${what}`, () => {
            assertFails(code, `place start ${steps} suspend resume`, why);
        });
    }

    for (const [what, change] of [
        ["was unset", `sed -i '/^recover-from/d' "$STATE_DIR/cluster-state"`],
        ["was replaced", `sed -i s/nonce/other/ "$STATE_DIR/cluster-state"`],
        ["became unreadable", 'rm "$STATE_DIR/cluster-state"'],
    ] as const) {
        it(`resumes writes and claims nothing if the request ${what} during the safety backup`, () => {
            assertFails(
                `safety_backup() { ${change}; }`,
                "place start stop backup are-stopped delete suspend resume",
                /^rollback: the request was withdrawn, or the API server does not answer\. Nothing was changed$/,
            );
        });
    }

    it("resumes the writes that a killed pod stopped, even if it fails before stopping them itself", () => {
        assertFails("alarm=yes revision=old", "suspend resume", /^rollback: some members/);
        assertFails(
            "alarm=yes; facts_set prepared ''; facts_set failed 'store: denied'",
            "suspend resume",
            /^store: denied\. Nothing was changed$/,
        );
    });

    const CLAIMED = `printf '\\n%s' '${key("rollback")}' '${key("recovery-begun")}' >>"$STATE_DIR/cluster-state"`;

    it("does not claim that nothing was changed once the request is claimed", () => {
        const HELD = "await_outcome() { did await; give_up held blocked; }";
        const begun = /^held: blocked\. The rollback has begun\. .* etcd-cluster recover returns to it$/;
        assertFails(HELD, ALL_STEPS, begun);
        assertFails(`alarm=yes; ${CLAIMED}; ${HELD}`, "await", begun);
        assertFails(FAILED_BACKUP, "place start stop backup delete suspend resume", /denied\. .*Nothing was changed$/);
    });

    it("names a restore into a new stack if the store takes no safety backup", () => {
        assert.ok(
            rollBack(FAILED_BACKUP).verdict!.includes(`restore backup:${STEM} into a new stack, with recoverStore`),
        );
    });

    it("tells a user of the command to repeat that, and not pulumi up", () => {
        assert.match(
            rollBack("COMMANDED=yes succeeded=1; approval_read_confirmation() { :; }").verdict!,
            /the same etcd-cluster command/,
        );
    });

    it("reports how to resume writes only if it cannot do so itself", () => {
        const events = (code: string) => rollBack(`${FAILED_BACKUP}; ${code}`).shell.file("data/events")!;
        assert.doesNotMatch(events(":"), /WritesStopped/);
        assert.match(
            events("writes_resume() { no; }"),
            /^WritesStopped client writes are still stopped \(unreachable\)\. Unset the request and run pulumi up, or run etcd-cluster etcdctl -- alarm disarm$/m,
        );
    });

    it("repeats a failed claim", () => {
        const { status, steps } = rollBack("claim() { claim() { :; }; no; }");
        assert.deepEqual([status, steps], [0, "place start stop backup are-stopped claim claim await"]);
    });

    it("keeps the file, and writes stopped, once the claim may have been applied", () => {
        const { status, steps, verdict } = rollBack("claim() { no; }");
        assert.deepEqual([status, steps.match(/claim/g)!.length], [1, 30]);
        assert.doesNotMatch(steps, /delete|resume|await/);
        assert.match(
            verdict!,
            /^rollback: cannot write ConfigMap marker: unreachable\. Client writes are still stopped/,
        );
        assert.equal(rollBack("await_outcome() { did await; exit 1; }").steps, ALL_STEPS);
    });
});

describe("the restore Job's other containers", () => {
    it("count as started only when both have", () => {
        const started = (facts: Record<string, string>) =>
            step("backup/place", facts).with({ RECOVERY: REQUEST }).succeeds("has_all_containers");
        assert.deepEqual(
            [
                started({ begun: "yes" }),
                started({ "begun-prepare": "yes" }),
                started({ begun: "yes", "begun-prepare": "yes" }),
            ],
            [false, false, true],
        );
    });
});

describe("the gate of a rollback", () => {
    /** The replicas and the image are unchanged, so only ROLLBACK calls for a backup. */
    function gate(job: string, results: string, env: Record<string, string> = {}) {
        const shell = step("backup/gate").with({
            ...{ ROLLBACK: "verified", BACKUP_JOB: "safety", RESULTS_NAME: "results", BEFORE_CHANGE: "require" },
            ...{ DESIRED_REPLICAS: "3", DESIRED_IMAGE: "any", ...env },
        });
        const { status, out } = shell.run(`${clock(1)}
            exec 3>&1
            event_emit() { echo "event $2"; }
            event_report_status() { :; }
            kube() {
                case "$*" in
                    *.image}) echo any ;;
                    'get job'*) echo "uid ${job} sfalse" ;;
                    'get configmap'*) printf '${results}\\n' ;;
                    *'"suspend":false'*) echo resumes >&3 ;;
                esac
            }
            main`);
        return [status, ...out.filter((line) => line !== "sleep"), shell.file("verdict")];
    }

    it("always takes a backup", () => {
        assert.deepEqual(gate("f c1", "proven s.db"), [
            0,
            "resumes",
            "backup s.db is verified; the change can proceed",
        ]);
    });

    it("lets the writes be stopped only once the backup's pod is ready", () => {
        const ready = (running: string) => gate("f c", `running ${running}`, { ROLLBACK: "ready" })[0];
        assert.deepEqual(["uid ready", "uid copy", "uid save", "other ready"].map(ready), [0, 0, 99, 99]);
    });

    it("fails with the bare reason and without an event, whatever backup.beforeChange is", () => {
        assert.deepEqual(gate("f$slept c", "failed upload: denied\\nfailed-run uid", { BEFORE_CHANGE: "try" }), [
            1,
            "resumes",
            "upload: denied",
        ]);
    });

    it("does not take an earlier attempt's verified backup for that of a pod that failed", () => {
        const results = "proven old.db\\nproven-run uid\\nfailed upload: denied\\nfailed-run uid";
        assert.deepEqual(gate("f$slept c", results), [1, "resumes", "upload: denied"]);
    });

    it("does not skip the backup when the quorum is lost", () => {
        assert.deepEqual(gate("f$slept c", "failed no-source: none\\nfailed-run uid"), [
            1,
            "resumes",
            "no-source: none",
        ]);
    });
});

describe("member/writes.sh", () => {
    const OURS = "echo 'memberID:1 alarm:NOSPACE '";

    /** `list` is the code that answers `etcdctl alarm list`. */
    function writes(action: string, list: string, code = "") {
        const shell = new Shell(["member/writes"]).has("secrets/root-password/password", "secret");
        const { status } = shell.run(`
            timeout() { shift; "$@"; }
            sh() { [ "$*" = "$SCRIPTS_DIR/etcdctl.sh alarm list" ] && { ${list}; }; }
            wget() { cat >"$DATA_ROOT/login"; echo '{"header":{},"token":"t.1"}'; }
            nc() { echo 'HTTP/1.0 200 OK'; { echo "$*"; cat; } >"$DATA_ROOT/request"; }
            ${code}
            main ${action}`);
        return { status, request: shell.file("data/request"), login: shell.file("data/login") };
    }
    function request(action: string, token = "t.1") {
        const body = JSON.stringify({ action, memberID: 1, alarm: "NOSPACE" });
        return `127.0.0.1 2379\nPOST /v3/maintenance/alarm HTTP/1.0\r\nAuthorization: ${token}\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
    }
    const login = '{"name":"root","password":"secret"}';

    it("raises and disarms its alarm as root", () => {
        assert.deepEqual(writes("stop", OURS), { status: 0, request: request("ACTIVATE"), login });
        assert.deepEqual(writes("resume", ":"), { status: 0, request: request("DEACTIVATE"), login });
    });

    it("sends no token if auth is disabled", () => {
        const result = writes("stop", OURS, "wget() { cat >/dev/null; return 1; }");
        assert.deepEqual([result.status, result.request], [0, request("ACTIVATE", "")]);
    });

    it("fails unless etcd then lists the requested state", () => {
        for (const [action, list] of [
            ["stop", ":"],
            ["stop", "false"],
            ["resume", OURS],
            ["resume", "false"],
        ] as const) {
            assert.equal(writes(action, list).status, 1, `${action}: ${list}`);
        }
    });

    it("does not take a failed listing for a disarmed alarm, even if the one before it succeeded", () => {
        const once = `[ ! -e "$DATA_ROOT/listed" ] && : >"$DATA_ROOT/listed" && ${OURS}`;
        assert.equal(writes("resume", once).status, 1);
    });

    it("finds its alarm among others, and ignores them when it resumes writes", () => {
        const other = "echo 'memberID:7 alarm:NOSPACE '";
        assert.deepEqual(
            [writes("stop", `${other}; ${OURS}; ${other}`).status, writes("resume", other).status],
            [0, 0],
        );
    });

    it("rejects an unknown action", () => {
        assert.deepEqual(writes("start", OURS), { status: 2, request: undefined, login: undefined });
    });

    it("fails if the request cannot be sent", () => {
        const refused = "nc() { return 1; }";
        assert.deepEqual([writes("stop", OURS, refused).status, writes("resume", ":", refused).status], [1, 1]);
    });

    it("reports only its own alarm, without changing it", () => {
        assert.deepEqual(writes("are-stopped", OURS), { status: 0, request: undefined, login: undefined });
        for (const other of ["memberID:11 alarm:NOSPACE", "memberID:1 alarm:CORRUPT", ""]) {
            assert.equal(writes("are-stopped", `echo '${other}'`).status, 1, other);
        }
    });
});
