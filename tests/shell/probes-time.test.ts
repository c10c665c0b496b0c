// The probes as time passes: how long they wait, from when they count, and what they leave out for an etcd that is slow.
import assert from "assert";

import { Shell } from "../support/shell/functions";

describe("the startup probe", () => {
    /** A probe that begins at that second, the first one having begun at 1000; a pause takes a second. */
    const probes = (second: number, provenAt = 0) => {
        const { status, out } = new Shell(["member/probes/started"])
            .has("state/begun", "1000")
            .has("state/status", "joining")
            .run(
                `second=${second}
                clock_read() { NOW=$second; }
                sleep() {
                    second=$((second + 1))
                    case $second in ${provenAt}) : >"$STATE_DIR/auth-verified" ;; ${second + 9}) exit 9 ;; esac
                }
                trap 'echo "at $second"' EXIT
                main`,
            );
        return [status, ...out];
    };

    it("says yes as soon as auth is proven", () => {
        assert.deepEqual(probes(1000, 1002), [0, "at 1002"]);
    });

    it("says after five seconds what the pod is doing", () => {
        assert.deepEqual(probes(1000), [1, "joining", "at 1005"]);
    });

    it("says yes after a minute whatever there is, lest the container is ended", () => {
        assert.deepEqual(probes(1058), [0, "at 1060"]);
    });
});

describe("the liveness probe of an etcd that starts", () => {
    /** What is noted after a probe at second 1000, which passes without a word. */
    const notes = (before: string | undefined, ticks = "50") => {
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

    it("counts from now where nothing is noted, only a part, or a moment of another boot", () => {
        for (const before of [undefined, "100 7", "9000 7 50"]) {
            assert.equal(notes(before), "1000 7 50", before);
        }
    });

    it("notes nothing of a process that has just ended", () => {
        assert.equal(notes("100 7 50", ""), "100 7 50");
    });
});

describe("the readiness probe", () => {
    /** Its exit status and its words up to the colon. etcd gives these answers in turn, each after so many seconds. */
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

    it("asks for no alarm once half of the kubelet's time is gone", () => {
        const corrupt = [false, true, false];
        assert.deepEqual(probes(3, ...corrupt), [1, "alarm CORRUPT"]);
        assert.deepEqual(probes(4, ...corrupt), [1, "etcd's /readyz fails"]);
        const full = [true, false, true, false];
        assert.deepEqual(probes(3, ...full), [1, "alarm NOSPACE"]);
        assert.deepEqual(probes(4, ...full), [0]);
    });

    it("does not take one answer that is missing for a full database", () => {
        assert.deepEqual(probes(0, true, false, true, true), [0]);
        assert.deepEqual(probes(0, true, true, true, false), [0]);
    });
});
