// lib/root.sh: requests to the JSON gateway without the root password.
import assert from "node:assert/strict";

import { clock } from "../support/shell/backup-step";
import { failing, named } from "../support/shell/stubs";
import { Shell } from "../support/shell/functions";

const run = (code: string) => new Shell(["member/start"]).run(`${named("root_token")}\n${code}`).out;

describe("a request as root", () => {
    it("stays open until the answer begins, for a minute at most", () => {
        const countSleeps = (onSleep: string) =>
            run(`${clock(20, onSleep)}\nroot_write_request method '{}' "$STATE_DIR/answer" token 60`).filter((line) =>
                line.endsWith("sleep"),
            ).length;
        assert.deepEqual(['echo HTTP >"$STATE_DIR/answer"', ""].map(countSleeps), [1, 3]);
    });

    it("fails with a reason if etcd does not answer", () => {
        assert.deepEqual(run(`${failing("timeout")}\nroot_post 1 method '{}' || echo "$CTL_ERROR"`), [
            "no answer from etcd",
        ]);
    });

    it("fails if its answer cannot be stored, which would look like an answer without alarms", () => {
        const answer = "timeout() { printf '%s\\n' 'HTTP/1.0 200 OK' '{}'; }";
        assert.deepEqual(run(`${answer}\nroot_post 1 method '{}' >/dev/full || echo fails`), ["fails"]);
    });
});
