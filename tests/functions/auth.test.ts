// Enabling auth: which member does it, and what must hold before the pod is Ready.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";
import { failing, named } from "../support/shell/stubs";

const START = ["member/start"];

describe("enabling auth", () => {
    const pod = () => new Shell(START).has("secrets/root-password/password", "secret");
    // Auth is on from the second check, whichever member enabled it.
    const verify = (code: string) => {
        const shell = pod();
        const { out } =
            shell.run(`auth_anonymous_read() { if [ -e "$STATE_DIR/polled" ]; then echo refused; else : >"$STATE_DIR/polled"; echo allowed; fi; }
            ${named("auth_enable", "etcd_ctl")}
            ${code}
            auth_verify || echo again`);
        return [out.join(" "), shell.file("state/auth-verified") !== undefined];
    };

    it("the leader enables and verifies auth in one round", () => {
        assert.deepEqual(verify(""), ["auth_enable", true]);
    });

    it("a follower leaves it to the leader at first", () => {
        assert.deepEqual(verify("IS_LEADER=0"), ["again", false]);
    });

    it("auth is not verified if enabling it failed, or while the v2 API is unprotected", () => {
        assert.deepEqual(verify(failing("auth_enable")), ["again", false]);
        assert.deepEqual(verify(failing("v2_verify_auth")), ["auth_enable again", false]);
    });

    it("a managed client with additional roles is not an unknown user", () => {
        const { out, status } = pod().run(
            "etcd_ctl() { echo 'Roles: client:orders root'; }\necho orders | auth_unknown_user",
        );
        assert.deepEqual([out, status], [[], 0]);
    });

    it("nothing is logged when etcd accepts the password", () => {
        assert.deepEqual(pod().run("timeout() { :; }\nauth_set_password add"), { status: 0, out: [], said: "" });
    });
});

describe("a member with auth turned off", () => {
    /** `read` is the result of an anonymous read. Returns the calls, and the start of auth-verified. */
    const verify = (AUTH: string, read: string, verified?: string) => {
        const shell = new Shell(START).has("secrets/root-password/password", "secret").with({ AUTH });
        if (verified) {
            shell.has("state/auth-verified", verified);
        }
        const { out } = shell.run(`exec 3>&1
            auth_anonymous_read() { echo reads >&3; echo ${read}; }
            auth_enable() { echo enables; return 1; }
            etcd_ctl() { :; }
            auth_verify || echo again`);
        return [out.join(" "), shell.file("state/auth-verified")?.replace(/^[0-9a-f]{64}.*/, "hash")];
    };

    it("becomes Ready without enabling auth, and does not check again", () => {
        assert.deepEqual(verify("off", "allowed"), ["reads", "open"]);
        assert.deepEqual(verify("off", "allowed", "open"), ["", "open"]);
        assert.deepEqual(verify("on", "allowed", "open"), ["reads enables again", "open"]);
    });

    it("verifies the password until the rollout has disabled auth", () => {
        assert.deepEqual(verify("off", "refused"), ["reads", "hash"]);
    });
});

describe("the root password", () => {
    it("is verified again when only the previous password changes", () => {
        const { out } = new Shell(START).has("secrets/root-password/password", "secret").run(`
            auth_anonymous_read() { echo refused; }; etcd_ctl() { :; }
            ${named("v2_verify_auth")}
            auth_verify; auth_verify
            echo old | tee "$SECRETS_DIR/root-password/previous"
            auth_verify`);
        assert.deepEqual(out, ["v2_verify_auth", "old", "v2_verify_auth"]);
    });

    it("is not reported as wrong while it is being replaced", () => {
        const { status, said } = new Shell(START).has("secrets/root-password/password", "secret").run(`
            auth_anonymous_read() { echo refused; }
            etcd_ctl() { CTL_ERROR='authentication failed'; false; }
            ${named("auth_inherit")}
            auth_verify`);
        assert.deepEqual([status, said], [1, ""]);
    });

    it("is read from the configured key, and the status names a missing key", () => {
        const verify = (key: string) =>
            new Shell(START)
                .has(`secrets/root-password/${key}`, "secret")
                .with({ PASSWORD_KEY: "root" })
                .run("auth_anonymous_read() { echo refused; }; etcd_ctl() { :; }; auth_verify");
        assert.equal(verify("root").status, 0);
        assert.match(verify("password").said, /NOT READY: the Secret .* in the key 'root'. Its keys are: password\./);
    });
});
