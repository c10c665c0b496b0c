// A recovery from a member's own data: etcd applies the WAL, and the database is then restored with a higher revision.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";
import { failing } from "../support/shell/stubs";

const DATABASE = "data/default.etcd/member/snap/db";
const UNPROTECTED = "data/default.etcd/unprotected";
const survivor = (forced: string) =>
    new Shell(["member/start"])
        .has("data/recovering", "0 a")
        .has("data/forced", forced)
        .has("data/cluster-id", "c2")
        .has("data/default.etcd/member/wal/0.wal")
        .has(DATABASE, "original")
        .clusterState("formed c2", "previous-cluster-ids c1", "recover-from 0 a", "recovery-begun 0 a");

describe("applying the WAL for a recovery", () => {
    const apply = (code = "", shell = survivor("yes")) => {
        const { out } = shell.run(`
            timeout() { shift; "$@"; }
            wget() { :; }
            etcdctl() { echo 'Error: etcdserver: user name is empty' >&2; return 1; }
            root_write_request() { :; }
            nc() { echo 'HTTP/1.0 200 OK'; }
            kill() { echo stops; }
            ${code}
            INHERITED=recovery
            reconcile_before_serving || true`);
        return [out.join(), shell.file("data/forced"), shell.file(UNPROTECTED)];
    };

    it("ends once etcd serves a linearizable read and has written its database", () => {
        assert.deepEqual(apply(), ["stops", "applied", undefined]);
        for (const broken of ["wget", "nc", "file_flush"]) {
            assert.deepEqual(apply(failing(broken)), ["", "yes", undefined], broken);
        }
    });

    it("notes that the data has auth off", () => {
        assert.deepEqual(apply("etcdctl() { :; }"), ["stops", "applied", "yes"]);
    });

    it("finishes the recovery if the data has v2 keys, which a restore would drop", () => {
        const shell = survivor("yes").with({ ETCD_ENABLE_V2: "true" });
        assert.deepEqual(apply("", shell), ["stops", undefined, undefined]);
        assert.deepEqual([shell.file("data/life"), shell.file("data/recovering")], ["0 a", undefined]);
    });
});

describe("restoring a member's own database", () => {
    const restore = (shell: Shell, code = "") =>
        shell.run(`
            etcdutl() { "$2" "$3" "$@"; }
            status() { echo 'hash, 7, 1, 2 kB'; }
            restore() { mkdir -p "$DATA_ROOT/restored.part/member/snap"; echo "$*" >"$DATA_ROOT/restored.part/member/snap/db"; }
            wget() { return 1; }
            date() { echo 1767225602; }
            ${code}
            restore_own_database`);

    it("raises the revision, and quarantines the original", () => {
        const shell = survivor("applied").has(UNPROTECTED).has("data/inherited", "volume");
        assert.deepEqual(restore(shell).out, ["cluster_state_set previous-cluster-ids c2 c1"]);
        assert.match(shell.file(DATABASE)!, /--bump-revision=99993 --mark-compacted --skip-hash-check$/);
        assert.equal(shell.file("data/set-aside/member/snap/db"), "original");
        assert.deepEqual(
            ["data/life", "data/recovering", "data/inherited", UNPROTECTED].map((name) => shell.file(name)),
            ["0 a", undefined, "volume", "yes"],
        );
    });

    it("continues only the cluster ID of its own data, if the cluster has had another since", () => {
        const { out } = restore(survivor("applied").has("data/cluster-id", "c0"));
        assert.deepEqual(out, ["cluster_state_set previous-cluster-ids c0"]);
    });

    it("never cancels the copy once the original may be gone, even if the request was lost", () => {
        const shell = survivor("applied");
        restore(shell, "du() { kill -9 $$; }");
        assert.equal(shell.file("data/life"), undefined, "it was killed while it retired the original");
        shell.clusterState("formed unknown").run("wget() { return 1; }; restore_resume");
        assert.equal(shell.file("data/life"), "0 a");
        assert.match(shell.file(DATABASE)!, /--bump-revision/);
    });

    for (const [what, code] of [
        ["fails", "restore() { echo 'Error: no space left on device'; return 1; }"],
        ["is damaged", 'status() { [ "$1" = "$DATABASE" ]; }'],
    ]) {
        it(`keeps the original if the copy ${what}`, () => {
            const shell = survivor("applied");
            assert.match(restore(shell, code).said, /blocked: its database cannot be copied .* The data is kept/);
            assert.deepEqual(
                [DATABASE, "data/recovering", "data/restoring"].map((name) => shell.file(name)),
                ["original", "0 a", undefined],
            );
        });
    }
});
