// A request to recover: what is in its way, what a refusal leaves, and what is noted when it is done.
import assert from "assert";

import { Shell } from "../support/shell/functions";
import { failing, named } from "../support/shell/stubs";

const START = ["start"];
const WAL = "data/default.etcd/member/wal/0.wal";
const NOTHING = { status: 0, out: [], said: "" };

describe("a request to recover", () => {
    it("that is done is not objected to", () => {
        const shell = new Shell(START).has("data/life", "0 a").marker("formed c1", "recover-from 0 a", "recovered 0 a");
        assert.deepEqual(shell.run("fetch() { :; }\nread_marker\nobject_to_recovery"), NOTHING);
    });

    it("that is done is not claimed again", () => {
        const shell = new Shell(START).marker("formed c1", "recover-from 0 a", "recovered 0 a");
        assert.equal(shell.succeeds(`${failing("fetch")}\nsleep() { exit; }\nREQUEST='0 a'\nclaim_recovery`), false);
    });

    it("that was never announced is not withdrawn", () => {
        const shell = new Shell(START).marker("formed c1", "size-at-formation 3", "recover-from 0 a");
        assert.deepEqual(shell.run(`${named("withdraw")}\nread_marker\nwithdraw_announcement`), NOTHING);
    });

    it("forms no cluster of a snapshot while another disk holds data", () => {
        const { out, said } = new Shell(START)
            .marker(
                "initialClusterSize 3",
                "recover-from 0 a f",
                "member-0 empty n",
                "member-1 empty o",
                "member-2 data x",
            )
            .run(
                `${failing("fetch")}\nkube() { :; }\nobstacle_to_recovery() { :; }\n${named("wait_for_objection")}\nconsider_recovery || echo waits`,
            );
        assert.deepEqual(out, ["waits"]);
        assert.match(said, /WAITING to restore f: ordinal 2 holds data of this cluster/);
    });

    it("is rid of what was wrong with its snapshot only when another file lies there", () => {
        const after = (code: string) =>
            new Shell(START).has("data/f").marker("recovery-hold 0 a f: damaged").run(`snapshot_problem() { :; }
                    mark_of "$DATA_ROOT/f" >"$STATE_DIR/snapshot-mark"
                    REQUEST='0 a f'
                    read_marker
                    ${code}
                    obstacle_to_recovery`).out;
        assert.deepEqual(after('echo longer >"$DATA_ROOT/f"'), ["marker_set recovery-hold "]);
        assert.deepEqual(after(""), []);
        assert.deepEqual(after('rm "$DATA_ROOT/f"'), []);
    });

    it("can be taken back while the old data lies beside the restored", () => {
        const shell = new Shell(START).has("data/restored/db");
        assert.equal(shell.succeeds("is_past_return"), true);
        assert.equal(shell.has(WAL).succeeds("is_past_return"), false);
    });
});

describe("a recovery that was refused after etcd had started alone", () => {
    const refused = () =>
        new Shell(START)
            .has("data/recovering", "0 a")
            .has("data/forced")
            .marker("formed c1", "recover-from 0 a", "recovery-refused 0 a");

    it("ends when a quorum serves, and keeps the data that a killed run has set aside", () => {
        const shell = refused().has("data/set-aside/db", "old");
        const { out, said, status } = shell.run(
            `ask_others() { :; }\n${failing("fetch")}\nsleep() { exit 1; }\nconfirm_recovery`,
        );
        assert.deepEqual([out, status], [[], 0]);
        assert.match(said, /^.* was refused, and a quorum serves.*\n$/);
        assert.deepEqual([shell.file("data/set-aside/db"), shell.file("data/recovering")], ["old", undefined]);
    });

    it("leaves the status to a new request that is being considered", () => {
        const shell = refused().has("state/recovery-since");
        assert.deepEqual(
            shell.run(`${failing("ask_others", "consider_recovery")}\nread_marker\nawait_refusal`),
            NOTHING,
        );
    });
});

describe("the end of a recovery", () => {
    it("keeps the new life when it was killed between the removal of its two notes", () => {
        const shell = new Shell(START).has("data/forced").has("data/life", "0 a");
        assert.deepEqual(shell.run("finish_recovery"), NOTHING);
        assert.equal(shell.file("data/life"), "0 a");
    });

    it("is not told to the marker before the disk is of that life", () => {
        const shell = new Shell(START).has("data/unnoted", "0 a").marker("formed c1", "recovery-begun 0 a");
        assert.deepEqual(shell.run("read_marker\nnote_recovery"), NOTHING);
    });

    it("deletes a backup only if the program fetched it for that request", () => {
        const shell = new Shell(START).has("data/backup-a.db").has("data/f");
        const left = (request: string) => shell.run(`drop_fetched '${request}'\nls "$DATA_ROOT"`).out;
        assert.deepEqual(left("0 a f"), ["backup-a.db", "f"]);
        assert.deepEqual(left("0 a backup-a.db"), ["f"]);
    });
});
