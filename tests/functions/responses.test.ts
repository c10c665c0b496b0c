// How the scripts handle responses from etcd and Kubernetes, and how they enable and verify auth.
import assert from "node:assert/strict";
import { createHash } from "crypto";

import { Shell } from "../support/shell/functions";

const START = ["member/start"];

describe("a request", () => {
    const calls = (call: string, error: string, status: number, ...output: string[]) =>
        new Shell(START)
            .has("secrets/root-password/password", "secret")
            .run(
                `timeout() { echo "${error}" >&2; ${output.map((line) => `echo '${line}';`).join(" ")} return ${status}; }
                if ${call}; then echo "yes $CTL_ERROR$KUBE_ERROR"; else echo "no $CTL_ERROR$KUBE_ERROR"; fi`,
            )
            .out.join(" ");

    it("to etcd returns the output, or records why it failed", () => {
        assert.equal(calls("etcd_ctl endpoint get /", "", 0, "value"), "value yes ");
        assert.equal(calls("etcd_ctl endpoint get /", "Error: refused", 1), "no Error: refused");
        assert.equal(calls("etcd_ctl endpoint get /", "{json}", 1), "no no answer from etcd in time");
        for (const killed of [124, 143]) {
            assert.equal(calls("etcd_ctl endpoint get /", "Terminated", killed), "no no answer from etcd within 9 s");
        }
    });

    it("to the API server returns the output, or records why it failed", () => {
        assert.equal(calls("kube get x", "", 0, "value"), "value yes ");
        assert.equal(calls("kube get x", "Error: forbidden", 1), "no Error: forbidden");
        for (const killed of [124, 143]) {
            const silent = "no no answer from the API server within 5 s";
            assert.equal(calls("kube get x", "Terminated", killed), silent);
        }
    });

    // Restores the real functions, which Shell stubs.
    const REAL_READ = '. "$SCRIPTS_DIR/lib/kube.sh"; . "$SCRIPTS_DIR/lib/cluster-state.sh"';
    const VARIABLES = '"$STS_UID $STS_REPLICAS $STS_PODS $STS_LIVE $STS_SETTLED$STS_SIZE"';
    const statefulSet = (answer: string, status = 0) =>
        new Shell(START).run(
            `${REAL_READ}
            kube() { KUBE_ERROR=refused; echo '${answer}'; return ${status}; }
            if kube_read_statefulset; then echo ${VARIABLES}; else echo "$KUBE_ERROR"; fi`,
        ).out[0];
    it("for the StatefulSet parses a valid response and rejects any other", () => {
        assert.equal(statefulSet("uid 3 7 g7 p3 d s"), "uid 3 3 yes yes");
        assert.equal(statefulSet("uid 3 7 g6 p5 d s5Gi"), "uid 3 5 yes no5Gi");
        assert.equal(statefulSet("uid 3 7 g7 p d2026-01-01 s"), "uid 3 0 no yes");
        assert.equal(statefulSet("uid 3 7 g7 p3 d s", 1), "refused");
        for (const odd of ["uid 3 7 g7 p3 d", "uid x 7 g7 p3 d s", "uid 3 x gx p3 d s", ""]) {
            assert.match(statefulSet(odd) ?? "", /sent an invalid response/, odd);
        }
    });

    it("for the StatefulSet keeps the first UID that it saw", () => {
        const shell = new Shell(START);
        shell.run("STS_UID=first; kube_remember_statefulset; STS_UID=second; kube_remember_statefulset");
        assert.equal(shell.file("state/statefulset-uid"), "first");
    });

    it("for the cluster state tolerates a missing request ConfigMap", () => {
        const reads = (answer: string, error = "") => {
            const { out } = new Shell(START).run(
                `${REAL_READ}
                kube() {
                    KUBE_ERROR='${error}'
                    printf '${answer}'
                    [ -z "$KUBE_ERROR" ]
                }
                if cluster_state_read; then cluster_state_get formed; echo; cluster_state_get recover-from; else echo "$KUBE_ERROR"; fi`,
            );
            return out.join();
        };
        const forbidden = 'Error from server (Forbidden): configmaps "request" is forbidden';
        const state = "version 7\\nformed id\\n";
        assert.equal(reads(`${state}recover-from 1 a\\n`), "id,1 a");
        assert.equal(reads(state), "id");
        assert.equal(reads(state, forbidden), forbidden, "an unreadable request is not a withdrawn one");
        assert.match(reads("recover-from 1 a\\n"), /\(NotFound\): configmaps "marker" not found/);
        assert.match(reads(""), /NotFound/);
    });

    it("for both ConfigMaps and the StatefulSet takes one call", () => {
        const reads = (answer: string) =>
            new Shell(START).run(
                `${REAL_READ}
                kube() { printf '${answer}'; : >"$SCRATCH_DIR/kube-error.$$"; }
                if cluster_state_read_with_statefulset; then echo ${VARIABLES}; else echo "$KUBE_ERROR"; fi`,
            ).out[0];
        const [state, set] = ["version 7\\n", "statefulset uid 3 7 g7 p3 d s\\n"];
        assert.equal(reads(state + set), "uid 3 3 yes yes");
        assert.match(reads(`${state}statefulset uid x 7 g7 p3 d s\\n`) ?? "", /sent an invalid response/);
        assert.match(reads(state) ?? "", /\(NotFound\): statefulsets.apps "set" not found/);
        assert.match(reads(set) ?? "", /\(NotFound\): configmaps "marker" not found/);
    });

    it("to write the cluster state has a resourceVersion precondition only if one is given", () => {
        const writes = (args: string) =>
            new Shell(START).run(`${REAL_READ}\nkube() { echo "$*" >&3; }\ncluster_state_set ${args} 3>&1`).out.join();
        assert.match(writes("key value 7"), /-p \{"metadata":\{"resourceVersion":"7"\},"data":\{"key":"value"\}\}$/);
        assert.match(writes("key value"), /-p \{"data":\{"key":"value"\}\}$/);
    });
});

describe("the shared helpers", () => {
    const lib = () => new Shell(START);

    it("log a status only when it changes", () => {
        const shell = lib();
        const { said } = shell.run("log_status one; log_status one; log_status two; log_status one");
        assert.deepEqual(
            said
                .trim()
                .split("\n")
                .map((line) => line.split(": ")[1]),
            ["one", "two", "one"],
        );
    });

    it("read a file, and print nothing for a missing one", () => {
        assert.deepEqual(lib().has("state/x", "text").run('file_read "$STATE_DIR/x"').out, ["text"]);
        const missing = lib().run('file_read "$STATE_DIR/x"; file_read "$STATE_DIR"');
        assert.deepEqual(missing, { status: 0, out: [], said: "" });
    });

    it("list ordinals, recognize numbers and detect a WAL", () => {
        assert.deepEqual(lib().run("pod_ordinals 3").out, ["0", "1", "2"]);
        assert.deepEqual(lib().run("pod_ordinals 0"), { status: 0, out: [], said: "" });
        assert.deepEqual(
            ["0", "17", "''", "x", "1x", "-1"].map((text) => lib().succeeds(`text_is_number ${text}`)),
            [true, true, false, false, false, false],
        );
        assert.equal(lib().succeeds("disk_has_wal"), false);
        assert.equal(lib().has("data/default.etcd/member/wal/0.wal").succeeds("disk_has_wal"), true);
        assert.equal(lib().has("data/default.etcd/member/snap/db").succeeds("disk_has_wal"), false);
    });
});

describe("auth", () => {
    /** The hash of the password file, including its newline. */
    const HASH = createHash("sha256").update("secret\n").digest("hex");
    const pod = () => new Shell(START).has("secrets/root-password/password", "secret");
    const verify = (code: string, shell = pod()) => {
        const { out, said } = shell.run(
            `auth_anonymous_read() { echo refused; }
            etcd_ctl() { echo login; }
            etcd_ctl_error() { echo unreachable; }
            auth_enable() { echo enables; }
            ${code}
            if auth_verify; then echo verified; else echo not; fi`,
        );
        return { out: out.join(" "), said, hash: shell.file("state/auth-verified")?.split(" ")[0] };
    };

    it("is verified once per password", () => {
        const shell = pod();
        assert.deepEqual({ ...verify("", shell), said: "" }, { out: "verified", said: "", hash: HASH });
        const asked = "auth_anonymous_read() { echo asked >&2; echo refused; }";
        assert.deepEqual(verify(asked, shell), { out: "verified", said: "", hash: HASH });
        const other = verify(asked, shell.has("secrets/root-password/password", "other"));
        assert.equal(other.out, "verified");
        assert.match(other.said, /^asked/);
        assert.notEqual(other.hash, HASH);
    });

    it("is not verified without the Secret", () => {
        const { out, hash, said } = verify("", new Shell(START));
        assert.deepEqual([out, hash], ["not", undefined]);
        assert.match(said, /NOT READY: the Secret .* has no password in the key 'password'/);
    });

    it("stays verified while etcd rejects a new password, which is retried every few seconds", () => {
        const wrong =
            "clock_read() { NOW=100; }\netcd_ctl() { CTL_ERROR='Error: authentication failed, x'; return 1; }";
        const shell = pod().has("state/auth-verified", "old hash");
        const first = verify(wrong, shell);
        assert.deepEqual([first.out, first.hash], ["not", "old"]);
        assert.match(first.said, /does not accept the password in Secret/);
        const next = verify(`${wrong}\nauth_anonymous_read() { echo asked >&2; echo refused; }`, shell);
        assert.deepEqual([next.out, next.said, next.hash], ["not", "", "old"]);
    });

    const rotates = (password: string, previous?: string, code?: string) => rotation(password, previous, code).out;
    const rotation = (password: string, previous?: string, code = "etcd_ctl_with_password() { :; }") => {
        const shell = pod().has("secrets/root-password/password", password);
        if (previous !== undefined) {
            shell.has("secrets/root-password/previous", previous);
        }
        return shell.run(
            `${code}
            if auth_rotate_password; then echo done; else echo not; fi; cat "$PASSWORD_FILE"`,
        );
    };

    it("rotates the root password by logging in with the previous one", () => {
        const passwd = "user passwd root --interactive=false as old, to new";
        const logsCall = `etcd_ctl_with_password() { file=$1; shift 2; echo "$* as $(cat "$file"), to $(cat)" >&2; }`;
        const { out, said } = rotation("new", "old", logsCall);
        assert.deepEqual(out, ["done", "new"]);
        assert.ok(said.startsWith(`${passwd}\n`), said);
        assert.deepEqual(rotates("new", "old", "etcd_ctl_with_password() { return 1; }"), ["not", "new"]);
        assert.deepEqual(rotates("new", undefined), ["not", "new"]);
        // Only the part before the space would become the password.
        assert.deepEqual(rotates("new one", "old"), ["not", "new one"]);
    });

    it("reports no error during a rotation, and leaves the verification to the next round", () => {
        const refused = "etcd_ctl() { CTL_ERROR='Error: authentication failed, x'; return 1; }";
        const rotated = verify(`${refused}; auth_rotate_password() { :; }`);
        assert.deepEqual(rotated, { out: "not", said: "", hash: undefined });
    });

    it("is enabled if it is off, and verified in the next round", () => {
        assert.deepEqual(verify("auth_anonymous_read() { echo allowed; }"), {
            out: "enables not",
            said: "",
            hash: undefined,
        });
    });

    it("is not verified by an inconclusive or rejected login", () => {
        const unknown = verify("auth_anonymous_read() { echo unknown; }");
        assert.deepEqual([unknown.out, unknown.hash], ["not", undefined]);
        assert.match(unknown.said, /cannot tell yet whether auth is on: unreachable/);
        const slow = verify("etcd_ctl() { CTL_ERROR='no answer'; return 1; }");
        assert.deepEqual([slow.out, slow.hash], ["not", undefined]);
        assert.match(slow.said, /cannot tell yet whether the root user accepts its password: no answer/);
        const wrong = verify("etcd_ctl() { CTL_ERROR='Error: authentication failed, x'; return 1; }");
        assert.deepEqual([wrong.out, wrong.hash], ["not", undefined]);
        assert.match(wrong.said, /does not accept the password in Secret/);
        assert.doesNotMatch(wrong.said, /cannot tell/);
    });

    it("counts only a missing user name as a refused anonymous read", () => {
        const reads = (error: string, status: number) =>
            new Shell(START)
                .run(`timeout() { echo '${error}' >&2; return ${status}; }\nauth_anonymous_read`)
                .out.join();
        assert.equal(reads("", 0), "allowed");
        assert.equal(reads("Error: etcdserver: user name is empty", 1), "refused");
        assert.equal(reads("Error: context deadline exceeded", 1), "unknown");
    });

    const enables = (users: string, state: string[], code = "") => {
        const { out, said } = pod()
            .clusterState(...state)
            .run(
                `etcd_ctl() { shift; case $* in 'user list') printf '${users}' ;; *) echo "$*" >&3 ;; esac; }
            cluster_state_set() { echo "cluster_state_set $*" >&3; }
            auth_set_password() { echo "password $1" >&3; }
            ${code}
            if auth_enable 3>&1; then echo on; else echo off; fi`,
            );
        return { out: out.join("; "), said };
    };
    const REST = "role add root; user grant-role root root; auth enable; on";

    it("creates the root user after recording that in the cluster state", () => {
        assert.equal(enables("", ["version 7"]).out, `cluster_state_set root made 7; password add; ${REST}`);
        assert.equal(enables("", ["root made"]).out, `password add; ${REST}`);
        assert.equal(enables("root\\n", ["root made"]).out, `password changepw; ${REST}`);
    });

    it("continues past steps that another pod has completed", () => {
        const done = 'etcd_ctl() { shift; CTL_ERROR=exists; echo "$*" >&3; [ "$*" = \'user list\' ]; }';
        const { out, said } = enables("", ["root made"], done);
        assert.equal(out, `user list; password add; ${REST}`);
        assert.match(said, /role root: exists[^]*grant role root: exists[^]*auth enable: exists/);
    });

    it("is not enabled if an unknown user exists or a step fails", () => {
        const foreign = enables("root\\nmallory\\n", ["root made"]);
        assert.equal(foreign.out, "user get mallory; off");
        assert.match(foreign.said, /a user 'mallory'/);
        const root = enables("root\\n", ["version 7"]);
        assert.equal(root.out, "off");
        assert.match(root.said, /a user 'root' that this program did not create/);
        const unreadable = enables("", [], "cluster_state_read() { KUBE_ERROR=refused; return 1; }");
        assert.equal(unreadable.out, "off");
        assert.match(unreadable.said, /cannot be read: refused/);
        assert.equal(enables("", [], "etcd_ctl() { return 1; }").out, "off");
        assert.equal(enables("", ["version 7"], "cluster_state_set() { return 1; }").out, "off");
        assert.equal(enables("", ["root made"], "auth_set_password() { return 1; }").out, "off");
    });

    it("sets the password from a file that is deleted afterwards", () => {
        const shell = new Shell(START).has("secrets/root-password/password", 'a"b\\c');
        const sets = (status: number) =>
            shell.run(
                `timeout() { cat "$SCRATCH_DIR/password.json"; echo; echo refused >&2; return ${status}; }
                if auth_set_password add; then echo set; else echo not; fi`,
            ).out;
        assert.deepEqual(sets(0), ['{"name":"root","password":"a\\"b\\\\c"}', "set"]);
        assert.deepEqual(sets(1), ['{"name":"root","password":"a\\"b\\\\c"}', "not"]);
        assert.equal(shell.file("state/scratch/password.json"), undefined);
        assert.match(shell.file("state/status")!, /etcd has not accepted the root password .*\(refused\)/);
    });
});
