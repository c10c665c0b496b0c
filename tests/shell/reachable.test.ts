// A member is Ready only once its peers reach it by its name.
import assert from "assert";

import { Shell } from "../support/shell/functions";

const active = (value: number, id = "a0") => `etcd_network_active_peers{Local="b",Remote="${id}"} ${value}`;

/** The second in which ordinal 0 counts as reachable. `metrics`: shell code that prints what set-2 says at $NOW. */
function reachableAt(metrics: string): number {
    const { out } = new Shell(["member/start"]).run(`
        second=0 REACHABLE=no
        clock_read() { NOW=$second; }
        etcd_http_get() { clock_read; case $1 in *set-2.*) ${metrics} ;; *) echo '${active(1)}' ;; esac; }
        until address_is_reachable; do second=$((second + 1)); done
        etcd_http_get() { echo '${active(0)}'; }
        address_is_reachable && echo "$second"`);
    return Number(out[0]);
}

describe("a member counts as reachable", () => {
    it("when all peers have been connected to it for longer than a dial takes to time out", () => {
        assert.equal(reachableAt(`echo '${active(1)}'`), 3);
    });

    it("not while a peer dials its old address, although that peer saw it connect at first", () => {
        const stale = `if [ $NOW -ge 2 ] && [ $NOW -lt 30 ]; then echo '${active(0)}'; else echo '${active(1)}'; fi`;
        assert.equal(reachableAt(stale), 33);
    });

    it("without the word of a peer that is down", () => {
        assert.equal(reachableAt("return 1"), 3);
    });

    it("after 45 s although a peer never connects", () => {
        assert.equal(reachableAt(`echo '${active(1, "a01")}'`), 45);
    });
});

describe("a member that is not reachable yet", () => {
    const proves = (code: string) => {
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

    it("turns auth on at once, and is not Ready; nor is it while auth stays off", () => {
        assert.deepEqual(proves(""), ["enabled", "unready", undefined]);
        assert.deepEqual(proves("adoption_in_progress() { :; }"), ["unready", undefined]);
    });
});
