// The rollback of a serving cluster: backup/place.sh, backup/lib/rollback.sh and member/writes.sh.
import assert from "node:assert/strict";

import { STEM, step } from "../support/shell/backup-step";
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

    it("waits for a quorum if a rollback of this cluster is confirmed, so that the safety copy is not skipped", () => {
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
            .with({ RECOVERY: REQUEST, CONFIRMATION, SAFETY_STORE: "yes", SAFETY_RESULTS: "results" })
            .has("state/place/cluster-state", [key("formed", "a1"), key("recover-from")].join("\n"));
        const { status, out } = shell.run(`
            exec 3>&1
            did() { echo "$*" >&3; }
            no() { KUBE_ERROR=unreachable; return 1; }
            alarm=no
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
            writes_stop() { alarm=yes; echo 41; }
            writes_resume() { alarm=no; }
            writes_stopped() { [ "$alarm" = yes ]; }
            date() { echo 2026-11-27T04:00:00Z; }
            origin_print() { :; }
            sleep() { if [ "$(facts_get safety-step)" = check ]; then did check; safety_check; fi; }
            safety_check() { echo cluster=a1 >"$SAFETY_DIR/comparison"; facts_set safety-checked yes; facts_set safety-step -; }
            kube() {
                case "$*" in
                    'patch configmap marker'*) did claim; echo "$7" >"$DATA_ROOT/claim"; claim ;;
                    *) did "$*" ;;
                esac
            }
            claim() { :; }
            ${code}
            main`);
        assert.match(shell.file("work/facts")!, /^ended yes$/m, "the other containers are told to end");
        return { status, steps: out.join(" ").replace(/^are-stopped ?/, ""), verdict: shell.file("verdict"), shell };
    }
    const ALL_STEPS = "place check stop are-stopped claim await";

    function assertFails(code: string, steps: string, why: RegExp): void {
        const result = rollBack(code);
        assert.deepEqual([result.status, result.steps], [1, steps]);
        assert.match(result.verdict!, why);
    }

    it("places the file and checks the store while the cluster serves, and claims the request as soon as writes are stopped", () => {
        const { status, steps, shell } = rollBack();
        assert.deepEqual([status, steps], [0, ALL_STEPS]);
        const record = `nonce store taken=2026-11-27T04:00:00Z last-revision=41 confirmation=${CONFIRMATION} cluster=a1`;
        assert.deepEqual(JSON.parse(shell.file("data/claim")!), {
            data: { rollback: REQUEST, "recovery-begun": REQUEST, "recovery-refused": null, "safety-copy": record },
        });
    });

    it("keeps no safety copy of a cluster that still has no key once its writes are stopped", () => {
        const empty = "facts_set current-keys 0; CONFIRMATION=''";
        const { steps, shell } = rollBack(`${empty}; etcd_get() { :; }`);
        assert.equal(steps, "place stop get are-stopped claim await");
        assert.doesNotMatch(shell.file("data/claim")!, /safety/);
        assertFails(`${empty}; etcd_get() { echo /k; }`, "place stop get resume delete", /has written keys/);
        assertFails(`${empty}; etcd_get() { no; }`, "place stop get resume delete", /does not answer/);
    });

    it("resumes writes if the users have changed since they were read", () => {
        const at = (revision: number) => `facts_set auth-revision 7; etcd_auth() { echo 'AuthRevision: ${revision}'; }`;
        assert.equal(rollBack(at(7)).steps, "place check stop auth are-stopped claim await");
        assertFails(at(70), "place check stop auth resume delete", /users or roles have changed/);
    });

    describe("without a store", () => {
        it("has the member keep the safety copy for the command", () => {
            const { steps, shell } = rollBack("SAFETY_STORE='' COMMANDED=yes; approval_read_confirmation() { :; }");
            assert.equal(steps, "place stop are-stopped claim await");
            assert.equal(JSON.parse(shell.file("data/claim")!).data["safety-copy"], "nonce file");
        });

        it("is refused to the config keys", () =>
            assertFails("SAFETY_STORE=''", "", /^unconfirmed: .* no place for a safety copy/));
    });

    it("is refused while an earlier rollback's safety copy is not saved", () => {
        const earlier = `printf '\\n%s' '${key("rollback", "2 old a.db")}' '${key("safety-copy", "old file")}' >>"$STATE_DIR/cluster-state"`;
        assertFails(earlier, "", /only on the volume of set-2\. First save it with etcd-cluster snapshot save/);
        assert.equal(
            rollBack(
                `${earlier} ; echo >>"$STATE_DIR/cluster-state"; echo 'safety-saved "old file"' >>"$STATE_DIR/cluster-state"`,
            ).steps,
            ALL_STEPS,
        );
    });

    it("of a file waits for the containers that take its safety backup", () => {
        const code = `SOURCE=upload:1; sed -i '/^begun /d' "$WORK_DIR/facts"; await() { if [ "$2" = client_runs ]; then has_all_containers || exit 1; fi; "$2"; }`;
        assertFails(
            `${code}; get_file() { :; }; on_exit() { facts_set ended yes; echo waits >"$TERMINATION_LOG"; }`,
            "",
            /^waits$/,
        );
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
    ] as const) {
        it(`does not stop writes if ${what}`, () => {
            assertFails(`place() { did place; ${code}; }`, "place check delete", why);
        });
    }

    const FAILED_CHECK = "safety_check() { facts_set failed 'store: denied'; }";

    it("does not stop writes if the store or the member's data fails its check", () =>
        assertFails(FAILED_CHECK, "place check delete", /^store: denied\. Nothing was changed$/));

    const DISARMED = "writes_stopped() { no; }";
    for (const [what, code, steps, why] of [
        [
            "stopping them fails, perhaps after it took effect",
            "writes_stop() { no; }",
            "stop",
            /^rollback: cannot stop client writes: unreachable/,
        ],
        ["the alarm was disarmed meanwhile", DISARMED, "stop are-stopped", /^rollback: alarm NOSPACE was disarmed/],
        ["the pod is terminated", "writes_stop() { kill $$; }", "stop", /^stopped: the pod was terminated/],
    ] as const) {
        it(`resumes writes if ${what}`, () => {
            assertFails(code, `place check ${steps} resume delete`, why);
        });
    }

    for (const [what, change] of [
        ["was unset", `sed -i '/^recover-from/d' "$STATE_DIR/cluster-state"`],
        ["was replaced", `sed -i s/nonce/other/ "$STATE_DIR/cluster-state"`],
        ["became unreadable", 'rm "$STATE_DIR/cluster-state"'],
    ] as const) {
        it(`resumes writes and claims nothing if the request ${what} while they were being stopped`, () => {
            assertFails(
                `writes_stop() { alarm=yes; ${change}; }`,
                "place check stop are-stopped resume delete",
                /^rollback: the request was withdrawn, or the API server does not answer\. Nothing was changed$/,
            );
        });
    }

    it("resumes the writes that a killed pod stopped, even if it fails before stopping them itself", () => {
        assertFails("alarm=yes revision=old", "resume", /^rollback: some members/);
        assertFails(
            "alarm=yes; facts_set prepared ''; facts_set failed 'store: denied'",
            "resume",
            /^store: denied\. Nothing was changed$/,
        );
    });

    const CLAIMED = `printf '\\n%s' '${key("rollback")}' '${key("recovery-begun")}' >>"$STATE_DIR/cluster-state"`;

    it("does not claim that nothing was changed once the request is claimed", () => {
        const HELD = "await_outcome() { did await; give_up held blocked; }";
        const begun = /^held: blocked\. The rollback has begun\. .* etcd-cluster recover returns to it$/;
        assertFails(HELD, ALL_STEPS, begun);
        assertFails(`alarm=yes; ${CLAIMED}; ${HELD}`, "await", begun);
    });

    it("tells a user of the command to repeat that, and not pulumi up", () => {
        assert.match(
            rollBack(`COMMANDED=yes; ${DISARMED}; approval_read_confirmation() { :; }`).verdict!,
            /the same etcd-cluster command/,
        );
    });

    it("reports how to resume writes only if it cannot do so itself", () => {
        const events = (code: string) => rollBack(`${DISARMED}; ${code}`).shell.file("data/events")!;
        assert.doesNotMatch(events(":"), /WritesStopped/);
        assert.match(
            events("writes_resume() { no; }"),
            /^WritesStopped client writes are still stopped \(unreachable\)\. Unset the request and run pulumi up, or run etcd-cluster etcdctl -- alarm disarm$/m,
        );
    });

    it("repeats a failed claim", () => {
        const { status, steps } = rollBack("claim() { claim() { :; }; no; }");
        assert.deepEqual([status, steps], [0, "place check stop are-stopped claim claim await"]);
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

describe("member/writes.sh", () => {
    const OURS = "echo 'memberID:1 alarm:NOSPACE '";

    /** `list` is the code that answers `etcdctl alarm list`. */
    function writes(action: string, list: string, code = "") {
        const shell = new Shell(["member/writes"]).has("secrets/root-password/password", "secret");
        const { status, out } = shell.has("data/default.etcd/member/snap/db").run(`
            timeout() { shift; "$@"; }
            sh() { [ "$*" = "$SCRIPTS_DIR/etcdctl.sh alarm list" ] && { ${list}; }; }
            wget() { cat >"$DATA_ROOT/login"; echo '{"header":{},"token":"t.1"}'; }
            nc() {
                printf '%s\\n' 'HTTP/1.0 200 OK' '{"header":{"revision":"41"},"hash":7}'
                if [ -e "$DATA_ROOT/request" ]; then cat >"$DATA_ROOT/next"; else { echo "$*"; cat; } >"$DATA_ROOT/request"; fi
            }
            ${code}
            main ${action}`);
        const next = shell.file("data/next")?.split(" ")[1];
        return {
            status,
            request: shell.file("data/request"),
            login: shell.file("data/login"),
            ...(next && { next, out }),
        };
    }
    function request(action: string, token = "t.1") {
        const body = JSON.stringify({ action, memberID: 1, alarm: "NOSPACE" });
        return `127.0.0.1 2379\nPOST /v3/maintenance/alarm HTTP/1.0\r\nAuthorization: ${token}\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
    }
    const login = '{"name":"root","password":"secret"}';

    it("raises and disarms its alarm as root, and has etcd commit the last write", () => {
        const committed = { next: "/v3/maintenance/hash", out: ["41"] };
        assert.deepEqual(writes("stop", OURS), { status: 0, request: request("ACTIVATE"), login, ...committed });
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
