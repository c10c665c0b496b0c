// A recovery from a member's own data: etcd applies the WAL, and the database is then restored with a higher revision.
import assert from "node:assert/strict";

import { Shell } from "../support/shell/functions";
import { failing } from "../support/shell/stubs";

const DATABASE = "data/default.etcd/member/snap/db";
const UNPROTECTED = "data/default.etcd/unprotected";
const BEGUN = ["formed c2", "recover-from 0 a", "recovery-begun 0 a"];
const survivor = (forced: string) =>
    new Shell(["member/start"])
        .has("data/recovering", "0 a")
        .has("data/forced", forced)
        .has("data/cluster-id", "c2")
        .has("data/default.etcd/member/wal/0.wal")
        .has(DATABASE, "original")
        .clusterState(...BEGUN, "previous-cluster-ids c1");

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

    it("does not end before the volume records that auth is off", () => {
        assert.deepEqual(apply(`etcdctl() { :; }\n${failing("protect_mark")}`), ["", "yes", undefined]);
    });

    it("does not finish with v2 keys before the volume records the new generation", () => {
        const refusing = (name: string) => `mv() { [ "\${3##*/}" != ${name} ] && command mv "$@"; }`;
        for (const code of [refusing("unnoted"), refusing("life"), failing("recovery_cancel")]) {
            assert.deepEqual(
                apply(code, survivor("yes").with({ ETCD_ENABLE_V2: "true" })),
                ["", "yes", undefined],
                code,
            );
        }
    });
});

describe("the free space for a recovery", () => {
    const lacksSpace = (shell: Shell, freeMB: number) =>
        shell
            .run(`df() { printf 'header\\nvolume 0 0 ${freeMB * 1024}\\n'; }; REQUEST='0 a'; preflight_obstacle`)
            .out.some((line) => line.startsWith("the volume lacks"));

    it("must hold a copy of the database and a WAL file", () => {
        assert.deepEqual([lacksSpace(survivor(""), 64), lacksSpace(survivor(""), 65)], [true, false]);
    });

    it("need not hold the WAL file if etcd has preallocated one", () => {
        for (const spare of ["0.tmp", "1.tmp"]) {
            const shell = survivor("").has(`data/default.etcd/member/wal/${spare}`);
            assert.deepEqual([lacksSpace(shell, 0), lacksSpace(shell, 1)], [true, false], spare);
        }
    });

    it("does not matter with v2 keys, whose database is not copied", () => {
        assert.equal(lacksSpace(survivor("").with({ ETCD_ENABLE_V2: "true" }), 0), false);
    });
});

describe("restoring a member's own database", () => {
    const restore = (shell: Shell, code = "restore_record_replaced() { :; }") =>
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

    it("records no cluster ID twice, and none that it does not know", () => {
        const recorded = (id: string) =>
            restore(
                survivor("applied")
                    .clusterState(...BEGUN, "previous-cluster-ids c2 c1")
                    .has("data/cluster-id", id),
            ).out;
        assert.deepEqual([recorded("c2"), recorded("")], [[], []]);
    });

    it("does not take the revision from a snapshot file with the database's name", () => {
        const shell = survivor("applied").has("data/db");
        restore(shell, `snapshot_check() { echo 'hash, 900, 1, 2 kB' >"$STATE_DIR/snapshot-status"; }`);
        assert.match(shell.file(DATABASE)!, /--bump-revision=99993 /);
    });

    it("keeps data that was quarantined earlier, which may be unique", () => {
        const shell = survivor("applied").has("data/set-aside/member/snap/db", "earlier");
        restore(shell);
        assert.equal(shell.file("data/set-aside/member/snap/db"), "earlier");
        assert.match(shell.file(DATABASE)!, /--bump-revision/);
    });

    it("needs no step for auth if the original had it on, unless the v2 API is served", () => {
        const marks = (env: Record<string, string>) => {
            const shell = survivor("applied").with(env);
            restore(shell);
            return shell.file(UNPROTECTED);
        };
        assert.deepEqual([marks({}), marks({ ETCD_ENABLE_V2: "true" })], [undefined, "yes"]);
    });

    it("records the ID that it replaces once, before the nine last ones", () => {
        const recorded = (earlier: string) =>
            survivor("applied")
                .clusterState("formed c2", `replaced-clusters ${earlier}`)
                .run("cluster_state_read; date() { echo 5; }; restore_record_replaced").out;
        assert.deepEqual(recorded("c1:4 ".repeat(10)), [
            `cluster_state_set replaced-clusters c2:5${" c1:4".repeat(9)}`,
        ]);
        assert.deepEqual(recorded("c2:4"), []);
    });

    it("cancels the copy if the request was lost while the original is still whole", () => {
        const shell = survivor("applied").clusterState("formed unknown");
        assert.match(restore(shell).said, /the request was refused or withdrawn/);
        assert.deepEqual([shell.file(DATABASE), shell.file("data/life")], ["original", undefined]);
    });

    it("never cancels the copy once the original may be gone, even if the request was lost", () => {
        const shell = survivor("applied");
        restore(shell, 'free_space_reclaim() { if [ ! -e "$DATA_DIR" ]; then kill -9 $$; fi; }');
        assert.equal(shell.file("data/life"), undefined, "it was killed while it retired the original");
        shell.clusterState("formed unknown").run("wget() { return 1; }; restore_resume");
        assert.equal(shell.file("data/life"), "0 a");
        assert.match(shell.file(DATABASE)!, /--bump-revision/);
    });

    for (const [what, code] of [
        ["fails", "restore() { echo 'Error: no space left on device'; return 1; }"],
        ["fails halfway", 'restore() { mkdir "$DATA_ROOT/restored.part"; return 1; }'],
        ["is damaged", 'status() { [ "$1" = "$DATABASE" ]; }'],
        ["would come from a damaged database", 'status() { [ "$1" != "$DATABASE" ]; }'],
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
