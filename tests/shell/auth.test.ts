// Turning auth on: who does it, and what must hold before the pod is Ready.
import assert from "assert";

import { Shell } from "../support/shell/functions";
import { failing, named } from "../support/shell/stubs";

const START = ["start"];

describe("auth that is off", () => {
    const pod = () => new Shell(START).has("secrets/root-password/password", "secret");
    // From the second look on it is on, whoever did that.
    const proves = (code: string) => {
        const shell = pod();
        const { out } =
            shell.run(`anonymous_read() { if [ -e "$STATE_DIR/looked" ]; then echo refused; else : >"$STATE_DIR/looked"; echo allowed; fi; }
            ${named("enable_auth", "ctl")}
            ${code}
            prove_auth || echo again`);
        return [out.join(" "), shell.file("state/auth-proof") !== undefined];
    };

    it("is turned on and proven by the leader in one round", () => {
        assert.deepEqual(proves(""), ["enable_auth", true]);
    });

    it("is left to the leader at first", () => {
        assert.deepEqual(proves("IS_LEADER=0"), ["again", false]);
    });

    it("is not proven in a round that failed to turn it on, nor while the v2 API is open", () => {
        assert.deepEqual(proves(failing("enable_auth")), ["again", false]);
        assert.deepEqual(proves(failing("prove_v2_auth")), ["enable_auth again", false]);
    });

    it("takes no application for a stranger that has further roles", () => {
        const { out, status } = pod().run("ctl() { echo 'Roles: client:orders root'; }\necho orders | foreign_user");
        assert.deepEqual([out, status], [[], 0]);
    });

    it("has no complaint about a password that etcd takes", () => {
        assert.deepEqual(pod().run("timeout() { :; }\nset_password add"), { status: 0, out: [], said: "" });
    });
});
