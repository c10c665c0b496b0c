// Turning auth on: who does it, and what must hold before the pod is Ready.
import assert from "assert";

import { Shell } from "../support/shell/functions";
import { failing, named } from "../support/shell/stubs";

const START = ["member/start"];

describe("auth that is off", () => {
    const pod = () => new Shell(START).has("secrets/root-password/password", "secret");
    // From the second look on it is on, whoever did that.
    const proves = (code: string) => {
        const shell = pod();
        const { out } =
            shell.run(`auth_anonymous_read() { if [ -e "$STATE_DIR/polled" ]; then echo refused; else : >"$STATE_DIR/polled"; echo allowed; fi; }
            ${named("auth_enable", "etcd_ctl")}
            ${code}
            auth_verify || echo again`);
        return [out.join(" "), shell.file("state/auth-verified") !== undefined];
    };

    it("is turned on and proven by the leader in one round", () => {
        assert.deepEqual(proves(""), ["auth_enable", true]);
    });

    it("is left to the leader at first", () => {
        assert.deepEqual(proves("IS_LEADER=0"), ["again", false]);
    });

    it("is not proven in a round that failed to turn it on, nor while the v2 API is open", () => {
        assert.deepEqual(proves(failing("auth_enable")), ["again", false]);
        assert.deepEqual(proves(failing("v2_verify_auth")), ["auth_enable again", false]);
    });

    it("takes no application for a stranger that has further roles", () => {
        const { out, status } = pod().run(
            "etcd_ctl() { echo 'Roles: client:orders root'; }\necho orders | auth_unknown_user",
        );
        assert.deepEqual([out, status], [[], 0]);
    });

    it("has no complaint about a password that etcd takes", () => {
        assert.deepEqual(pod().run("timeout() { :; }\nauth_set_password add"), { status: 0, out: [], said: "" });
    });
});
