// Timing of the probes: how long they wait, when their timers start, and what they skip for a slow etcd.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

describe("the startup probe", () => {
    /** Runs a probe at that second. The first probe began at 1000, and each sleep takes a second. */
    const probes = (second: number, verifiedAt = 0) => {
        const { status, out } = new Shell(["member/probes/started"])
            .has("state/begun", "1000")
            .has("state/status", "joining")
            .run(
                `second=${second}
                clock_read() { NOW=$second; }
                sleep() {
                    second=$((second + 1))
                    case $second in ${verifiedAt}) : >"$STATE_DIR/auth-verified" ;; ${second + 9}) exit 9 ;; esac
                }
                trap 'echo "at $second"' EXIT
                main`,
            );
        return [status, ...out];
    };

    it("passes as soon as auth is verified", () => {
        assert.deepEqual(probes(1000, 1002), [0, "at 1002"]);
    });

    it("fails with the pod's status after five seconds", () => {
        assert.deepEqual(probes(1000), [1, "joining", "at 1005"]);
    });

    it("always passes after a minute, so that it never ends the container", () => {
        assert.deepEqual(probes(1058), [0, "at 1060"]);
    });
});

describe("the liveness probe of a starting etcd", () => {
    /** Returns the record after a probe at second 1000, which must pass silently. */
    const record = (before: string | undefined, ticks = "50") => {
        const shell = new Shell(["member/probes/live"]).has("state/phase", "starting");
        if (before) {
            shell.has("state/starting", before);
        }
        const called = shell.run(
            `pidof() { echo 7; }; cpu_ticks() { echo ${ticks}; }; clock_read() { NOW=1000; }; main`,
        );
        assert.deepEqual(called, { status: 0, out: [], said: "" });
        return shell.file("state/starting");
    };

    it("restarts its timer if the record is missing, incomplete or from another boot", () => {
        for (const before of [undefined, "100 7", "9000 7 50"]) {
            assert.equal(record(before), "1000 7 50", before);
        }
    });

    it("records nothing for a process that has just exited", () => {
        assert.equal(record("100 7 50", ""), "100 7 50");
    });
});

describe("the readiness probe", () => {
    /** Returns the exit status and the output up to the colon. etcd gives `answers` in turn, each after `seconds`. */
    const probes = (seconds: number, ...answers: boolean[]) => {
        const { status, out } = new Shell(["member/probes/ready"])
            .has("state/auth-verified")
            .has("state/answers", answers.join("\n"))
            .run(
                `second=1000
                clock_read() { NOW=$second; }
                timeout() { second=$((second + ${seconds})); read -r answer <&3 && "$answer"; }
                main 3<"$STATE_DIR/answers"`,
            );
        return [status, ...out.map((line) => line.split(":")[0])];
    };

    it("skips the alarm checks once half of the kubelet's timeout has passed", () => {
        const corrupt = [false, true, false];
        assert.deepEqual(probes(3, ...corrupt), [1, "alarm CORRUPT"]);
        assert.deepEqual(probes(4, ...corrupt), [1, "etcd's /readyz fails"]);
        const full = [true, false, true, false];
        assert.deepEqual(probes(3, ...full), [1, "alarm NOSPACE"]);
        assert.deepEqual(probes(4, ...full), [0]);
    });

    it("does not mistake one failed request for a full database", () => {
        assert.deepEqual(probes(0, true, false, true, true), [0]);
        assert.deepEqual(probes(0, true, true, true, false), [0]);
    });
});
