// How a volume gets from its old data to the restored snapshot, wherever the restore was interrupted.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { Shell } from "../support/shell/functions";
import { NEEDED, volume, WHOLE } from "../support/e2e/snapshot-volume";

describe("a restore", () => {
    const stage = (code: string, free = 1000) => {
        const { shell, given } = volume(WHOLE, free, 100);
        const staged = shell.succeeds(`${given}\nREQUEST='1 a f'\n${code}\nrestore_to_staging "$DATA_ROOT/f"`);
        const [restored, old, quarantined] = ["restored", "default.etcd", "set-aside"].map((name) =>
            shell.file(`data/${name}/db`),
        );
        assert.equal(old, "old", "the old data is untouched until the new data exists");
        return { staged, restored, quarantined };
    };

    it("counts a prepared directory as staged only once its new name is on disk", () => {
        const prepared = 'rm "$DATA_ROOT/f"; mkdir "$DATA_ROOT/f"';
        const isStaged = (fault: string) => stage(`${prepared}; ${fault}`).staged;
        assert.deepEqual([":", "mv() { false; }", "file_flush() { false; }"].map(isStaged), [true, false, false]);
    });

    it("replaces the root password of a user's snapshot, and only verifies that of a backup that the Job has prepared", () => {
        const inherited = (name: string) => {
            const shell = new Shell(["member/start"]).has("data/restoring", `0 a ${name}`).has("data/restored/db");
            const { status, said } = shell.clusterState("formed id").run("recovery_claim() { :; }; restore_resume");
            assert.equal(status, 0, said);
            return shell.file("data/inherited");
        };
        assert.deepEqual(["f", "backup-b.db", "backup-a.db"].map(inherited), ["snapshot", "snapshot", "unverified"]);
    });

    it("deletes quarantined data only when it needs the space", () => {
        assert.deepEqual(stage(""), { staged: true, restored: "new", quarantined: "older" });
        assert.deepEqual(stage("", NEEDED), { staged: true, restored: "new", quarantined: "older" });
        assert.deepEqual(stage("", NEEDED - 1), { staged: true, restored: "new", quarantined: undefined });
    });

    it("does not pause for a backup that is there", () => {
        const shell = new Shell(["member/start"]).has("data/backup-a.db");
        assert.deepEqual(shell.run('sleep() { echo pause; }; restore_await_backup "$DATA_ROOT/backup-a.db"').out, []);
    });

    it("polls slowly until the restore Job has delivered its backup", () => {
        const pauses = (name: string, onSleep = ":") =>
            new Shell(["member/start"])
                .clusterState("version 1", "formed id", `recover-from 0 a ${name}`)
                .run(
                    `
                preflight_recovery() { false; }; sleep() { echo pause; ${onSleep}; }
                cluster_state_read; restore_or_wait`,
                )
                .out.filter((line) => line === "pause").length;
        const arrives = 'mkdir "$DATA_ROOT/backup-a.db"';
        assert.deepEqual([pauses("f"), pauses("backup-a.db"), pauses("backup-a.db", arrives)], [0, 8, 1]);
    });

    const NOW = 1_800_000_000;
    const firstRevision = (revision: number, seconds = NOW, state: string[] = []) => {
        const shell = new Shell(["member/start"]).has("state/snapshot-status", `fe01cf57, ${revision}, 7, 2.1 MB`);
        const code = `date() { echo ${seconds}; }\nsnapshot_file_problem() { :; }\ncluster_state_read\nrestore_revision_bump "$DATA_ROOT/f"`;
        return revision + Number(shell.clusterState(...state).run(code).out[0]);
    };

    it("starts at a revision that no client has seen, and that Lua holds exactly for decades", () => {
        const first = firstRevision(29);
        assert.equal(firstRevision(4, NOW + 60), first + 60 * 50_000, "from an older snapshot, after many writes");
        assert.equal(firstRevision(first, NOW + 60, ["recovered 0 a f", "revisions low"]), first + 60 * 50_000);
        assert.equal(firstRevision(29, NOW, ["recovered 0 a"]), first);
        assert.ok(firstRevision(29, Date.parse("2089-01-01") / 1000) < 1e14);
        assert.equal(firstRevision(first, 0), first + 1e9, "a clock that is far behind");
    });

    it("counts microseconds whenever a client may have seen 10^14", () => {
        assert.equal(firstRevision(1.7e15), 1.8e15);
        assert.equal(firstRevision(1.7e15, NOW + 60), 1.8e15 + 60e6, "the same backup again");
        assert.equal(firstRevision(5e13), 1.8e15, "a snapshot that is ahead of the clock");
        assert.equal(firstRevision(29, NOW, ["revisions high"]), 1.8e15);
        assert.equal(firstRevision(29, NOW, ["recovered 0 a f"]), 1.8e15, "restored by version 0.2.0");
    });

    it("finds in the cluster state whether the members have reached 10^14", () => {
        const published = (revision: string, generation: string, ...state: string[]) =>
            new Shell(["member/start"])
                .has("data/life", generation)
                .clusterState(...state)
                .run(
                    `echo 'etcd_debugging_mvcc_current_revision ${revision}' >"$SCRATCH_DIR/metrics.$$"\ncluster_state_set() { echo "$*"; }\ncluster_state_read\npublish_revisions`,
                ).out;
        assert.deepEqual(published("1.798567022000002e+15", "", "revisions low"), ["revisions high"]);
        assert.deepEqual(published("1e+14", ""), ["revisions high"]);
        assert.deepEqual(published("9.9e+13", "0 a f"), ["revisions low"]);
        assert.deepEqual(published("9.9e+13", "0 a f", "revisions high"), []);
        assert.deepEqual(published("29", ""), []);
    });

    it("is not complete until it is on the disk, and starts over if it was interrupted", () => {
        assert.equal(
            stage('mkdir "$DATA_ROOT/restored.part"; echo half >"$DATA_ROOT/restored.part/db"').restored,
            "new",
        );
        for (const name of ["etcdutl", "find", "mv"]) {
            const { staged, restored } = stage(`${name}() { return 1; }`);
            assert.deepEqual([staged, restored], [false, undefined], name);
        }
        assert.equal(stage("file_flush() { return 1; }").staged, false);
    });

    it("renames the directory only after syncing its files, and succeeds only after syncing the rename", () => {
        const files = stage('file_flush() { [ "$1" = "$DATA_ROOT" ]; }');
        assert.deepEqual([files.staged, files.restored], [false, undefined]);
        assert.equal(stage('file_flush() { [ "$1" != "$DATA_ROOT" ]; }').staged, false);
    });

    it("uses the clock alone when the snapshot's revision is invalid", () => {
        const shell = new Shell(["member/start"]).has("state/snapshot-status", "fe01cf57, 2.1 MB").clusterState();
        assert.deepEqual(
            shell.run(
                "date() { echo 7; }\nsnapshot_file_problem() { :; }\ncluster_state_read\nrestore_revision_bump file",
            ).out,
            ["7000000"],
        );
    });

    const REQUEST = "1 a f";
    const requested = ["formed id", "recover-from 1 a f"];
    const RECORDS = ["recovering", "forced", "joining", "unlaunched", "formed", "member-id", "cluster-id"];
    const resume = (prepare: (shell: Shell) => void, state = requested, code = "") => {
        const { shell, given } = volume();
        shell.has("data/restoring", REQUEST).clusterState(...state);
        prepare(shell);
        const { out, said, status } = shell.run(
            `${given}\netcd_serves() { return 1; }\ncluster_state_compare_and_set() { :; }\n${code}\nrestore_resume\necho done`,
        );
        assert.deepEqual([out, status], [["done"], 0], said);
        assert.doesNotMatch(said, /can't|No such file/);
        assert.equal(shell.file("data/restoring"), undefined);
        assert.equal(fs.existsSync(path.join(shell.folder, "data/restored")), false);
        assert.equal(fs.existsSync(path.join(shell.folder, "data/restored.part")), false);
        const [data, quarantined] = ["default.etcd", "set-aside"].map((name) => shell.file(`data/${name}/db`));
        return {
            shell,
            said,
            data,
            quarantined,
            generation: shell.file("data/life"),
            calls: shell.file("state/calls"),
        };
    };
    const deleteData = (shell: Shell) => fs.rmSync(path.join(shell.folder, "data/default.etcd"), { recursive: true });

    describe("in a rollback", () => {
        const rollback = [...requested, "safety-copy a store cluster=a1"];
        const FULL = `df() { printf '%s\\n' header 'disk 100 100 0 100%'; }`;
        const withOldData = (shell: Shell) =>
            shell.has("data/default.etcd/member/snap/db", "old").has("data/set-aside/db", "earlier");
        const kept = (shell: Shell) => shell.file("data/before-rollback-a/member/snap/db");

        it("keeps the old database without its WAL, also where it has no space to quarantine it", () => {
            const staged = `restore_to_staging() { mkdir "$DATA_ROOT/restored" && echo new >"$DATA_ROOT/restored/db"; }`;
            const { shell, data, quarantined } = resume(withOldData, rollback, `${FULL}; ${staged}`);
            assert.deepEqual([data, kept(shell), quarantined], ["new", "old", "earlier"]);
            assert.ok(!fs.existsSync(path.join(shell.folder, "data/before-rollback-a/member/wal")));
        });

        it("continues after a kill that followed the move", () => {
            const { shell, data } = resume((shell) => {
                withOldData(shell).has("data/restored/db", "new");
                fs.renameSync(`${shell.folder}/data/default.etcd`, `${shell.folder}/data/before-rollback-a`);
            }, rollback);
            assert.deepEqual([data, kept(shell), shell.file("data/member-id")], ["new", "old", undefined]);
        });

        it("keeps nothing for the record of another request", () =>
            assert.equal(kept(resume(withOldData, [...requested, "safety-copy other store"]).shell), undefined));
    });

    it("ends with the new data in place, the old data quarantined and no records of the previous generation", () => {
        const { shell, said, ...rest } = resume(
            (shell) => RECORDS.forEach((name) => shell.has(`data/${name}`)),
            [...requested, "epoch-1 a1 50"],
        );
        assert.deepEqual(rest, {
            data: "new",
            quarantined: "old",
            generation: REQUEST,
            calls: "etcdutl status\netcdutl restore",
        });
        assert.deepEqual(
            RECORDS.filter((name) => shell.file(`data/${name}`) !== undefined),
            [],
        );
        assert.equal(shell.file("data/unnoted"), REQUEST);
        assert.equal(shell.file("data/epoch"), "51", "otherwise the volume would look rolled back");
        assert.match(shell.file("data/identity") ?? "", /^[0-9a-f]{64}$/);
        assert.match(said, /restored .*f: set-1 is a cluster of one/);
    });

    it("takes the restore Job's directory as it is, even without free space", () => {
        const prepare = (shell: Shell) => {
            fs.rmSync(path.join(shell.folder, "data/f"));
            shell.has("data/f/db", "prepared");
        };
        const { data, calls } = resume(
            prepare,
            requested,
            "df() { printf 'head\\nx 1 1 0\\n'; }; snapshot_file_problem f",
        );
        assert.deepEqual([data, calls], ["prepared", undefined]);
    });

    it("keeps previously quarantined data on a volume without data", () => {
        const { data, quarantined } = resume((shell) => {
            deleteData(shell);
            shell.has("data/set-aside/db", "older");
        });
        assert.deepEqual([data, quarantined], ["new", "older"]);
    });

    it("changes nothing when the request was refused or withdrawn", () => {
        for (const state of [[], [...requested, "recovery-refused 1 a f"], ["formed id", "recover-from 1 b f"]]) {
            const { said, ...rest } = resume((shell) => shell.has("data/restored/db", "new"), state);
            assert.deepEqual(
                { ...rest, shell: 0 },
                { shell: 0, data: "old", quarantined: undefined, generation: undefined, calls: undefined },
            );
            assert.match(said, /not restoring .*Nothing was changed/);
        }
    });

    it("changes nothing and reports why when etcd cannot restore the file", () => {
        const fails = 'etcdutl() { mkdir "$DATA_ROOT/restored.part"; echo "Error: bad hash"; return 1; }';
        const { shell, data, generation } = resume(() => {}, requested, fails);
        assert.deepEqual([data, generation], ["old", undefined]);
        const why = shell.run(`${volume().given}\nsnapshot_file_problem f`).out.join();
        assert.match(why, /f cannot be restored: Error: bad hash/, "until the file is replaced");
    });

    it("does not blame the file for a full volume", () => {
        const fails = "etcdutl() { echo 'Error: write x: no space left on device'; return 1; }";
        const { shell } = resume(() => {}, requested, `clock_read() { NOW=1000; }\n${fails}`);
        const problem = (second: number) =>
            shell.run(`clock_read() { NOW=${second}; }\n${volume().given}\nsnapshot_file_problem f`).out.join();
        assert.match(problem(1059), /f cannot be restored: .* no space left on device/);
        assert.equal(problem(1060), "", "the restore is retried");
    });

    it("resumes where it stopped", () => {
        const restored = resume((shell) => shell.has("data/restored/db", "staged earlier"));
        assert.deepEqual([restored.data, restored.calls], ["staged earlier", undefined]);
        // Once the new generation has started, the restore cannot be undone, whatever the ConfigMap says.
        for (const state of [requested, ["recover-from 1 a f", "recovered 1 a f"]]) {
            const started = resume((shell) => {
                deleteData(shell);
                shell.has("data/restored/db", "staged earlier").has("data/life", REQUEST);
            }, state);
            assert.deepEqual([started.data, started.generation, started.calls], ["staged earlier", REQUEST, undefined]);
            const inPlace = resume((shell) => shell.has("data/life", REQUEST), state);
            assert.deepEqual([inPlace.data, inPlace.quarantined, inPlace.calls], ["old", undefined, undefined]);
        }
        // The same holds once the old data was moved away.
        const begun = resume(
            (shell) => {
                deleteData(shell);
                shell.has("data/restored/db", "staged earlier");
            },
            ["formed id", "recovery-begun 1 a f"],
        );
        assert.deepEqual([begun.data, begun.generation], ["staged earlier", REQUEST]);
        const earlier = resume((shell) => shell.has("data/life", "0 z"));
        assert.deepEqual([earlier.data, earlier.generation], ["new", REQUEST], "an earlier generation is replaced");
    });
});
