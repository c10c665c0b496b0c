// How root gets the password in the Secret: what is checked before, and that only a login ends the reset.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";
import { failing, named } from "../support/shell/stubs";

const PASSWORD = "secrets/root-password/password";
const PVCS = 'kube() { echo "datadir-set-0 00000000-rest"; }';
const CONFIRMED = "kept-volumes 0-00000000";

const member = (...state: string[]) => new Shell(["member/start"]).has(PASSWORD, "new").clusterState(...state);

describe("a password that etcd would store but never accept", () => {
    const problem = (shell: Shell) => shell.run("password_problem").out.join();

    it("is named with its key, and with the keys that the Secret has", () => {
        assert.match(problem(member().with({ PASSWORD_KEY: "root" })), /in the key 'root'. Its keys are: password\./);
        assert.match(problem(new Shell(["member/start"])), /Its keys are: \. /);
        assert.match(problem(member().has(PASSWORD, "")), /has no password in the key 'password'/);
        for (const password of ["x".repeat(73), "a\nb", "a\tb", "a\r"]) {
            assert.match(problem(member().has(PASSWORD, password)), /more than 72 bytes, or a control character/);
        }
        assert.equal(problem(member().has(PASSWORD, `${"ä".repeat(35)} "\n`)), "");
    });

    it("is never sent: not in a reset, not to enable auth, and not in a rotation", () => {
        const calls = `exec 3>&1
            timeout() { echo sent >&3; }; root_post() { echo sent >&3; }; auth_set_password() { echo sent; }
            etcd_ctl_with_password() { echo sent >&3; }`;
        const attempts = [
            "inherit_mark volume; INHERITED=volume; inherit_finish",
            "etcd_ctl() { :; }; auth_anonymous_read() { echo allowed; }; auth_verify",
            "etcd_ctl() { CTL_ERROR='authentication failed'; false; }; auth_anonymous_read() { echo refused; }; auth_verify",
        ];
        for (const attempt of attempts) {
            const shell = member().has(PASSWORD, "").has("secrets/root-password/previous");
            assert.deepEqual(shell.run(`${calls}\n${attempt}`).out, [], attempt);
            assert.match(shell.file("state/status")!, /no password in the key[^]*unready-password-unusable/);
        }
    });

    it("blocks the restore of a snapshot before it touches the data", () => {
        const { out } = member().has(PASSWORD, "").run("REQUEST='0 a snapshot.db'; preflight_obstacle");
        assert.match(out.join(), /^the Secret .* Set rootPasswordSecretKey .* to the Secret$/);
    });
});

describe("an unknown root password", () => {
    const finish = (kind: string, deletion: string, post = ":", code = "") => {
        const shell = member().has("data/inherited", kind);
        const { out } = shell.run(`exec 3>&1\nINHERITED=${kind}\n${named("kill")}
            timeout() { ${deletion ? `echo '${deletion}' >&2; return 1` : ":"}; }
            root_post() { echo "$3" >&3; echo '{"header":{}, "alarms":[{"memberID":"7", "alarm":"NOSPACE"}]}'; ${post}; }
            ${code}
            inherit_finish; if [ -z "$(inherit_pending)" ]; then inherit_finish; fi`);
        const next = kind === "log" ? undefined : "unverified";
        assert.equal(shell.file("data/inherited"), out.includes("kill") ? next : kind);
        return out;
    };
    const CHANGE = '{"name":"root","password":"new"}';
    const ALARMS = ['{"action":"GET"}', '{"action":"DEACTIVATE","memberID":"7","alarm":"NOSPACE"}'];

    it("is replaced once, and only a snapshot loses its alarms", () => {
        assert.deepEqual(finish("volume", "user name is empty"), [CHANGE, "kill"]);
        assert.deepEqual(finish("snapshot", "user name is empty"), [CHANGE, ...ALARMS, "kill"]);
        assert.deepEqual([finish("volume", ""), finish("volume", "user name not found")], [["kill"], ["kill"]]);
    });

    it("stays as it is on a member that only has to apply the log", () => {
        assert.deepEqual(finish("log", "user name is empty", ":", "etcd_has_quorum() { :; }"), ["kill"]);
        assert.deepEqual(finish("log", "user name is empty", ":", failing("etcd_has_quorum")), []);
    });

    it("ends in a restart that is not reported like a crash", () => {
        const report = (shell: Shell) => shell.run("INHERITED=volume PAUSE=1\nhandle_exit 143 5").said;
        assert.equal(report(member().has("data/inherited", "unverified")), "");
        assert.match(report(member().has("data/inherited", "volume")), /etcd exited after 5 s with status 143/);
    });

    it("keeps etcd from its clients until every step has worked", () => {
        assert.deepEqual(finish("volume", "deadline exceeded"), []);
        assert.deepEqual(finish("volume", "user name is empty", "false"), [CHANGE]);
        assert.deepEqual(finish("snapshot", "", "false"), [ALARMS[0]]);
        assert.deepEqual(finish("snapshot", "", 'text_contains GET "$3"'), ALARMS);
        assert.deepEqual(finish("volume", "", ":", failing("inherit_mark")), []);
    });

    it("does not count as being replaced if a step fails, and is offered no command without the PVCs", () => {
        const given = `${PVCS}\n${named("kill")}\ncluster_state_read`;
        for (const name of ["inherit_mark", "kill"]) {
            assert.ok(!member("version 1", CONFIRMED).succeeds(`${given}\n${failing(name)}\nauth_inherit`), name);
        }
        assert.deepEqual(member("version 1").run(`${given}\n${failing("kube")}\nauth_kept_volumes_hint`).out, []);
    });

    it("on this stack's own data is replaced only if confirmed, and never after a finished rollout", () => {
        const attempt = (...state: string[]) =>
            member(...state)
                .run(`${PVCS}\n${named("kill")}\ncluster_state_read\nauth_inherit || auth_kept_volumes_hint`)
                .out.join();
        assert.equal(attempt("version 1", CONFIRMED), "kill");
        assert.match(attempt("version 1"), /confirmKeptVolumes 0-00000000/);
        assert.deepEqual([attempt("version 1", CONFIRMED, "rolled-out x"), attempt(CONFIRMED)], ["", ""]);
    });
});

describe("a password reset", () => {
    const REJECTED = "etcd_ctl() { CTL_ERROR='authentication failed'; false; }";

    /** Returns the calls, the next step, and whether the pod may be Ready. */
    function verify(shell: Shell, code: string) {
        const { out } = shell.run(
            `${named("kill")}\nauth_anonymous_read() { echo refused; }\n${code}\nauth_verify || :`,
        );
        return [out.join(), shell.file("data/inherited"), shell.file("state/auth-verified") !== undefined];
    }
    const unverified = () => member().has("data/inherited", "unverified");

    it("ends when root has logged in, or when auth stays off", () => {
        assert.deepEqual(verify(unverified(), "etcd_ctl() { :; }"), ["", undefined, true]);
        const open = "AUTH=off; auth_anonymous_read() { echo allowed; }";
        assert.deepEqual(verify(unverified(), open), ["", undefined, true]);
    });

    it("does not end without an answer, or while its record cannot be removed", () => {
        assert.deepEqual(verify(unverified(), failing("etcd_ctl")), ["", "unverified", false]);
        for (const code of ["etcd_ctl() { :; }", "AUTH=off; auth_anonymous_read() { echo allowed; }"]) {
            for (const name of ["rm", "file_flush"]) {
                assert.equal(verify(unverified(), `${code}\n${failing(name)}`)[2], false);
            }
        }
    });

    it("is repeated after a rejected login, once a minute", () => {
        const shell = unverified();
        assert.deepEqual(verify(shell, REJECTED), ["kill", "volume", false]);
        assert.equal(shell.file("state/status"), undefined);
        assert.deepEqual(verify(shell.has("data/inherited", "unverified"), REJECTED), ["", "unverified", false]);
        assert.deepEqual(verify(member(), REJECTED), ["", undefined, false]);
        assert.ok(!unverified().succeeds(`${failing("inherit_mark")}\ninherit_retry`));
    });

    it("that was requested for the next start is not ended by a login", () => {
        assert.deepEqual(verify(member().has("data/inherited", "volume"), "etcd_ctl() { :; }"), ["", "volume", true]);
    });
});

describe("the rollout during a blocked restore", () => {
    it("replaces an outdated target instead of failing, because the new settings may remove the obstacle", () => {
        const wait = (revision: string) =>
            new Shell(["rollout/rollout"])
                .has("state/pods", `0 uid ${revision} False yes`)
                .clusterState("initialClusterSize 1", "recover-from 0 a f", "recovery-hold 0 a f: no password")
                .run(`${named("abort_if_recovery_blocked", "restart_unready_pod")}
                    cluster_state_read; REVISION=new STS_REPLICAS=1; wait_for_recovery`).out;
        assert.deepEqual([wait("old"), wait("new")], [["restart_unready_pod"], ["abort_if_recovery_blocked"]]);
    });
});
