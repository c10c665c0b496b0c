// Quarantined data may be the last copy of a write. It is deleted only on evidence that it is not, and only for its space.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";

const QUOTA_KB = 1000;
const NEEDED_KB = QUOTA_KB + 144 * 1024;
const ROLLBACK = ["formed b2", "recovered 0 n backup-n.db", "rollback 0 n backup-n.db", "rolled-back a1/,z9/1 old"];

const member = (...state: string[]) =>
    new Shell(["member/start"])
        .with({ ETCD_QUOTA_BACKEND_BYTES: String(QUOTA_KB * 1024) })
        .has("data/default.etcd/member/db", "newest")
        .has("data/cluster-id", "a1")
        .clusterState(...state);

/** Quarantines the data while a quorum of the cluster `serving` answers, and tries to join. */
function quarantine(shell: Shell, serving: string, free = 0) {
    const { out, said } = shell.run(`cluster_state_read
        df() { printf 'head\\nx 1 1 ${free}\\n'; }
        etcd_ask_others() { [ "$2" = ${serving} ]; }
        data_quarantine
        if quarantine_leaves_room; then echo joins; else echo fenced; fi`);
    const kept = ["", "-2", "-3"].flatMap((suffix) => shell.file(`data/set-aside${suffix}/member/db`) ?? []);
    assert.equal(shell.file("data/default.etcd/member/db"), undefined, said);
    return [out.join(), ...kept].join(" ");
}

describe("quarantined data", () => {
    it("of the serving cluster gives way when its space is needed, and not before", () => {
        assert.equal(quarantine(member("formed a1"), "a1", NEEDED_KB), "joins newest");
        assert.equal(quarantine(member("formed a1"), "a1", NEEDED_KB - 1), "joins");
        assert.equal(quarantine(member("formed a1").has("data/joining", "3"), "none"), "joins");
    });

    it("of a majority that returns after a recovery stays, and fences the member if both do not fit", () => {
        const returned = () => member("formed b2", "recovered 0 n");
        assert.equal(quarantine(returned(), "b2", NEEDED_KB), "joins newest");
        const shell = returned();
        assert.equal(quarantine(shell, "b2"), "fenced newest");
        assert.match(shell.file("state/status")!, /member replace 0.*\nreason-code: held-quarantine$/);
    });

    it("stays if a recovery has kept the cluster ID, or no quorum confirms the cluster", () => {
        assert.equal(quarantine(member("formed a1", "recovered 0 n"), "a1"), "fenced newest");
        assert.equal(quarantine(member("formed a1"), "none"), "fenced newest");
    });

    it("of a rollback gives way only once the safety copy is saved, or if none was needed", () => {
        const after = (...state: string[]) => quarantine(member(...ROLLBACK, ...state), "b2");
        assert.equal(after("safety-copy n store"), "fenced newest");
        assert.equal(after("safety-copy n store", "safety-saved earlier file"), "fenced newest");
        assert.equal(after("safety-copy n store", "safety-saved n lost"), "fenced newest");
        assert.equal(after("safety-copy n store", "safety-saved n backup:name"), "joins");
        assert.equal(after(), "joins");
    });

    it("of another generation than a rollback has replaced stays, and that of an earlier rollback gives way", () => {
        const unsaved = () => member(...ROLLBACK, "safety-copy n store").has("data/life", "1 old");
        assert.equal(quarantine(member(...ROLLBACK).has("data/life", "1 old"), "b2"), "fenced newest");
        assert.equal(quarantine(unsaved().has("data/cluster-id", "z9"), "b2"), "joins");
    });

    it("stays if the rollback that named it was abandoned, because its cluster took writes again", () => {
        const state = ["formed b2", "recovered 1 later", "rollback 0 n backup-n.db", "rolled-back a1/"];
        assert.equal(quarantine(member(...state), "b2"), "fenced newest");
    });

    it("never replaces an earlier copy that must stay", () => {
        const withEarlier = (shell: Shell) => shell.has("data/set-aside/member/db", "earlier");
        const twice = withEarlier(member("formed b2")).has("data/set-aside-2/member/db", "oldest");
        assert.equal(quarantine(twice, "b2", NEEDED_KB), "joins newest oldest earlier");
        assert.equal(quarantine(withEarlier(member("formed a1")), "a1", NEEDED_KB), "joins earlier");
        const expendable = withEarlier(member("formed b2")).has("data/set-aside/expendable");
        assert.equal(quarantine(expendable, "b2", NEEDED_KB), "joins newest");
    });
});
