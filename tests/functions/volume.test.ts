// An unreadable volume is not treated as empty, and no pod joins or bootstraps on an unwritable one.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { Shell } from "../support/shell/functions";

const START = ["member/start"];
const WAL = "data/default.etcd/member/wal";
const withData = () => new Shell(START).has("data/identity", "x").has(`${WAL}/0.wal`).has(`${WAL}/1.tmp`);

/** Replaces a path with a dangling symlink, which exists but cannot be read, even by root. */
const breakPath = (shell: Shell, name: string) => {
    const file = path.join(shell.folder, name);
    fs.rmSync(file, { recursive: true, force: true });
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.symlinkSync("nowhere", file);
    return shell;
};

describe("a new member", () => {
    it("does not take a volume unless its identity, ordinal and namespace are recorded there", () => {
        for (const name of ["identity", "ordinal", "namespace"]) {
            const shell = new Shell(START);
            const takes = shell.succeeds(`file_write() { [ "$1" != "$DATA_ROOT/${name}" ]; }; disk_record_member a`);
            assert.deepEqual([takes, shell.file("data/member-id")], [false, undefined], name);
        }
    });
});

describe("a volume", () => {
    const problem = (shell: Shell, code = "") => shell.run(`${code}\nvolume_read_problem`).out.join();

    it("is readable even if files are missing", () => {
        assert.equal(problem(withData()), "");
        assert.equal(problem(new Shell(START)), "");
        for (const directory of ["data/default.etcd", "data/default.etcd/member", WAL]) {
            const shell = new Shell(START);
            fs.mkdirSync(path.join(shell.folder, directory), { recursive: true });
            assert.equal(problem(shell), "", directory);
        }
        assert.equal(problem(breakPath(withData(), `${WAL}/1.tmp`)), "", "etcd reads no such file");
        assert.equal(problem(breakPath(withData(), "data/snapshot.db")), "", "the start does not depend on this file");
    });

    it("is unreadable if a directory, a WAL file or a state file is", () => {
        const directories = ["data/default.etcd", "data/default.etcd/member", WAL];
        for (const name of [...directories, `${WAL}/0.wal`, `${WAL}/2.wal`, "data/identity", "data/recovering"]) {
            assert.match(problem(breakPath(withData(), name)), /No such file/, name);
        }
        const file = new Shell(START).has("data/default.etcd", "a file");
        assert.match(problem(file), /Not a directory/);
        const stateFile = new Shell(START);
        fs.mkdirSync(path.join(stateFile.folder, "data/life"));
        assert.match(problem(stateFile), /life: /);
    });

    it("is unreadable when the disk fails", () => {
        const fails = (when: string) =>
            `ls() { case $2 in ${when}) echo 'ls: I/O error' >&2; return 1 ;; *) command ls "$@" ;; esac; }`;
        assert.equal(problem(withData(), fails("*/data/")), "ls: I/O error");
        assert.equal(problem(withData(), fails("*/wal/")), "ls: I/O error");
        assert.equal(problem(withData(), "head() { echo 'head: I/O error' >&2; return 1; }"), "head: I/O error");
    });

    it("reports only the first unreadable WAL file", () => {
        assert.match(
            problem(breakPath(breakPath(withData(), `${WAL}/0.wal`), `${WAL}/2.wal`)),
            /^head: \S*0\.wal: No such file or directory$/,
        );
    });

    it("is checked for a WAL only once it is readable", () => {
        const shell = breakPath(withData(), WAL);
        const repairs =
            'sleep() { echo waits; rm "$DATA_DIR/member/wal"; mkdir "$DATA_DIR/member/wal"; : >"$DATA_DIR/member/wal/0.wal"; }';
        const { out, said } = shell.run(`${repairs}\nif disk_has_wal; then echo log; else echo none; fi`);
        assert.deepEqual(out, ["waits", "log"]);
        assert.match(said, /WAITING: the volume of set-0 cannot be read .*not treated as empty/);
        assert.equal(shell.file("state/phase"), "waiting");
        const none = new Shell(START).run("if disk_has_wal; then echo log; else echo none; fi");
        assert.deepEqual([none.out, none.said], [["none"], ""]);
    });

    it("is checked before any other decision", () => {
        const { out } = withData().run(
            `volume_await_readable() { echo waits; exit; }
            identity_refuse_foreign_data() { echo foreign; }
            forget_lost_data() { :; }
            decide`,
        );
        assert.deepEqual(out, ["waits"]);
    });
});

describe("a volume for a new member", () => {
    const writable = (code: string, shell = new Shell(START)) => {
        const { out, said } = shell.run(`${code}\nif volume_is_writable; then echo yes; else echo no; fi`);
        return { out: out.join(" "), said };
    };
    const free = (kb: number | string) => `df() { printf 'head\\n/dev/x 1 1 ${kb} 1%% /\\n'; }`;

    it("must be writable and have space for a WAL segment", () => {
        const shell = new Shell(START);
        assert.deepEqual(writable(free(65536), shell), { out: "yes", said: "" });
        assert.deepEqual(fs.readdirSync(path.join(shell.folder, "data")), []);
        assert.equal(writable(free(65536), new Shell(START).has("data/write-proof/file")).out, "yes", "left by a kill");
        assert.deepEqual(writable(free("-")), { out: "yes", said: "" }, "the free space is unknown");
    });

    it("is rejected with a message if it cannot be written or flushed", () => {
        for (const name of ["mkdir", "file_flush", "head", "rm"]) {
            const { out, said } = writable(`${free(99999)}\n${name}() { echo '${name}: no' >&2; return 1; }`);
            assert.equal(out, "no");
            assert.match(
                said,
                new RegExp(
                    `WAITING: cannot write to the volume at .* as user \\d+ \\(${name}: no\\).*Nothing was changed`,
                ),
            );
        }
        const { out, said } = writable(free(65535));
        assert.equal(out, "no");
        assert.match(said, /has 63 MB free, and etcd needs 64 MB/);
    });

    it("is rejected if any single step of the test write fails", () => {
        for (const code of [
            'rm() { [ "$1" != -rf ]; }',
            'mkdir() { command mkdir "$1"; return 1; }',
            'file_flush() { [ -d "$1" ]; }',
            'file_flush() { [ -f "$1" ]; }',
            'rm() { [ "$1" = -rf ]; }',
        ]) {
            assert.equal(writable(`${free(99999)}\n${code}`).out, "no", code);
        }
    });

    it("is tested again after ten seconds", () => {
        const tries = (time: number) => {
            const code = `${free(99999)}\nvolume_test_write() { echo tries; }\nclock_read() { NOW=$TIME; }\nTIME=1000; volume_is_writable; TIME=${time}`;
            return writable(code).out;
        };
        assert.equal(tries(1009), "tries yes");
        assert.equal(tries(1010), "tries tries yes");
    });

    it("is tested before a join, a bootstrap or a restore", () => {
        for (const state of [["formed id"], ["initialClusterSize 3"], ["recover-from 0 a f"]]) {
            const { out } = new Shell(START).clusterState(...state).run(
                `volume_is_writable() { echo full; return 1; }
                join_step() { echo joins; }
                bootstrap_step() { echo bootstraps; }
                restore_or_wait() { echo restores; }
                start_without_data || echo waits`,
            );
            assert.deepEqual(out, ["full", "waits"]);
        }
    });
});
