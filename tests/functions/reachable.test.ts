// A member is Ready only once its peers can reach it by name.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

const active = (value: number, id = "a0") => `etcd_network_active_peers{Local="b",Remote="${id}"} ${value}`;

/** The second at which ordinal 0 counts as reachable. `metrics`: shell code that prints the metrics of `peers` at $NOW. */
function reachableAt(metrics: string, shell = new Shell(["member/start"]), peers = "*set-2.*"): number {
    const { out } = shell.run(`
        second=0 REACHABLE=no
        clock_read() { NOW=$second; }
        etcd_http_get() { clock_read; case $1 in ${peers}) ${metrics} ;; *) echo '${active(1)}' ;; esac; }
        until address_is_reachable; do second=$((second + 1)); done
        etcd_http_get() { echo '${active(0)}'; }
        address_is_reachable && echo "$second"`);
    return Number(out[0]);
}

describe("a member counts as reachable", () => {
    it("when all peers have been connected to it for longer than the dial timeout", () => {
        assert.equal(reachableAt(`echo '${active(1)}'`), 3);
    });

    it("only after a peer stops dialing its old address, even if that peer saw it connect at first", () => {
        const stale = `if [ $NOW -ge 2 ] && [ $NOW -lt 30 ]; then echo '${active(0)}'; else echo '${active(1)}'; fi`;
        assert.equal(reachableAt(stale), 33);
    });

    it("without confirmation from a peer that is down", () => {
        assert.equal(reachableAt("return 1"), 3);
    });

    it("without confirmation if no peer has ever answered", () => {
        assert.equal(reachableAt("return 1", undefined, "*"), 3);
    });

    for (const first of [0, 1]) {
        it(`not while all peers are too busy to answer, after they first answered ${first}`, () => {
            const busy = `if [ $NOW -lt 2 ]; then echo '${active(first)}'; elif [ $NOW -ge 20 ]; then echo '${active(1)}'; fi`;
            assert.equal(reachableAt(busy, undefined, "*"), 23);
        });
    }

    it("10 s after a restart to reconnect, even if a peer never connects", () => {
        const shell = new Shell(["member/start"]).has("state/reconnecting");
        assert.equal(reachableAt(`echo '${active(1, "a01")}'`, shell), 10);
        assert.equal(shell.file("state/reconnecting"), undefined);
    });
});

describe("a peer whose count is one too high since a snapshot", () => {
    const metrics = (count: number, started = 100) =>
        `echo '${active(count)}'; echo process_start_time_seconds ${started}`;
    const afterCounting = (...answers: string[]): Shell => {
        const shell = new Shell(["member/start"]);
        answers.forEach((answer) =>
            shell.run(`etcd_http_get() { case $1 in *set-2.*) ${answer} ;; esac; }; address_record_counts`),
        );
        return shell;
    };
    const from20 = `if [ $NOW -lt 20 ]; then ${metrics(1)}; else ${metrics(2)}; fi`;

    it("confirms the member only once that count has risen", () => {
        assert.equal(reachableAt(from20, afterCounting(metrics(1))), 23);
    });

    it("is compared with its last known count if it did not answer before this start", () => {
        assert.equal(reachableAt(from20, afterCounting(metrics(1), "return 1")), 23);
    });

    it("counts from zero again after its own restart", () => {
        assert.equal(reachableAt(metrics(1, 200), afterCounting(metrics(1))), 3);
    });
});

describe("a member that a peer counts as disconnected", () => {
    const loop = (code: string) => {
        const shell = new Shell(["member/start"]);
        const { out, said } = shell.run(`
            clock_read() { NOW=$second; }
            etcd_http_get() { echo '${active(0)}'; }
            ${code}
            (
                second=0 REACHABLE=no
                trap 'echo "$second"' EXIT
                until address_is_reachable || [ "$second" = 99 ]; do second=$((second + 1)); done
            )`);
        return { endedAt: Number(out[0]), said, marked: shell.file("state/reconnecting") !== undefined };
    };

    it("ends the reconcile loop after 45 s, which restarts etcd", () => {
        const { said, ...rest } = loop("");
        assert.deepEqual(rest, { endedAt: 45, marked: true });
        assert.match(said, /restarting etcd once to reconnect/);
    });

    it("does not restart etcd if it cannot record that, because it would do so again and again", () => {
        assert.equal(loop("file_write() { return 1; }").endedAt, 99);
    });
});

describe("a member that is not reachable yet", () => {
    const verify = (code: string) => {
        const shell = new Shell(["member/start"]).has("secrets/root-password/password");
        const { out } = shell.run(`
            address_is_reachable() { return 1; }
            auth_anonymous_read() { if [ -e "$STATE_DIR/on" ]; then echo refused; else echo allowed; fi; }
            auth_enable() { echo enabled | tee "$STATE_DIR/on"; }
            etcd_ctl() { :; }
            ${code}
            auth_verify || echo unready`);
        return [...out, shell.file("state/auth-verified")];
    };

    it("enables auth at once but stays unready, and is also unready while auth stays off", () => {
        assert.deepEqual(verify(""), ["enabled", "unready", undefined]);
        assert.deepEqual(verify("adoption_in_progress() { :; }"), ["unready", undefined]);
    });
});
