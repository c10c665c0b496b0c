import assert from "node:assert/strict";
import { spawnSync } from "child_process";

import { CHECKOUT } from "../../../tools/support/paths";
import { useMachine } from "../../support/unit/machine";

const PROGRAM = process.env.PROGRAM_UNDER_TEST ?? CHECKOUT;

describe("a port-forward", function () {
    this.timeout(120_000);
    const machine = useMachine();

    function printedWith(kubectl: string): string {
        machine.stub("kubectl", kubectl);
        const script = `const { Forward } = require("./cli/cluster/forward");
            const forward = new Forward({ kubectl: require("./cli/cluster/kubectl").kubectlWith([]) });
            forward.start("pod").catch((error) => console.error(error.message)).finally(() => forward.stop());`;
        return spawnSync(process.execPath, ["--require", "tsx/cjs", "--eval", script], {
            cwd: PROGRAM,
            encoding: "utf8",
        }).stderr;
    }

    it("hides what kubectl says about a client's connection, and shows why it cannot start", () => {
        const listens = "echo 'Forwarding from 127.0.0.1:1 -> 2379'; exec /bin/sleep 60";
        assert.equal(printedWith(`echo 'E0101 connection reset by peer' >&2; ${listens}`), "");
        assert.match(printedWith("echo 'address in use' >&2; exit 1"), /could not forward the port: address in use/);
    });
});
