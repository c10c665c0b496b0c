// On a full volume, files keep their old content, and etcd does not start until its state is recorded.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { Shell, voter } from "../support/shell/functions";

const START = ["member/start"];

/** Makes writes to that file on the volume fail. */
const unwritable = (shell: Shell, name: string) => {
    fs.mkdirSync(path.join(shell.folder, `data/${name}.tmp`), { recursive: true });
    return shell;
};

describe("a file write", () => {
    const writes = (name: string, code = "") => {
        const shell = new Shell(["lib/env"]).has("data/x", "old");
        const done = shell.succeeds(`${code}\n${name} "$DATA_ROOT/x" new`);
        // Do not follow links: reading /dev/full never ends.
        const plain = fs.lstatSync(path.join(shell.folder, "data/x")).isFile();
        return { done, x: plain ? shell.file("data/x") : "no file" };
    };
    const FULL = 'ln -s /dev/full "$DATA_ROOT/x.tmp"';

    it("keeps the old content and fails when the volume is full", () => {
        for (const name of ["file_write", "file_write_durable"]) {
            assert.deepEqual(writes(name), { done: true, x: "new" });
            assert.deepEqual(writes(name, FULL), { done: false, x: "old" });
            assert.deepEqual(writes(name, "mv() { return 1; }"), { done: false, x: "old" });
        }
    });

    it("flushes the file before the rename, and the directory after it", () => {
        const syncs = (fails: string) =>
            writes("file_write_durable", `file_flush() { case $1 in ${fails}) return 1 ;; esac; }`);
        assert.deepEqual(syncs("*/x.tmp"), { done: false, x: "old" });
        assert.deepEqual(syncs("*/data"), { done: false, x: "new" });
    });

    it("prefers fsync, because that busybox build's sync flushes the whole node", () => {
        const flushes = (code: string) =>
            new Shell(START).run(`${code}\nsync() { echo "sync $*"; }\nfile_flush a b`).out.join();
        assert.equal(flushes('fsync() { echo "fsync $*"; }'), "fsync a b");
        assert.equal(flushes('command() { [ "$2" != fsync ]; }'), "sync a b");
    });
});

describe("etcd is not started", () => {
    const plans = (code: string, name?: string) => {
        const shell = new Shell(START, 1).clusterState("formed id", "recovered 0 z");
        if (name) {
            unwritable(shell, name);
        }
        return shell
            .run(`plan_write() { echo "plan $1"; }\ncluster_state_read\n${code} || echo waits`, [voter(0), voter(1)])
            .out.join();
    };

    it("before the volume records its member", () => {
        for (const [code, plan, files] of [
            ["bootstrap_plan 3", "plan new", []],
            ["join_plan_late_start", "plan existing", []],
            ["join_plan a1", "plan existing", ["formed", "joining", "life", "unlaunched"]],
        ] as const) {
            assert.equal(plans(code), plan);
            for (const name of [...files, "identity", "member-id"]) {
                assert.equal(plans(code, name), "waits", `${code} without ${name}`);
            }
        }
    });

    it("as a new cluster before the volume records that auth is off", () => {
        assert.equal(plans("protect_mark() { return 1; }; bootstrap_plan 3"), "waits");
    });

    it("with --force-new-cluster before the volume records that", () => {
        const launches = (name?: string) => {
            const shell = new Shell(START).has("state/plan", "restart\nset-0=url").has("data/recovering", "0 a");
            const { out } = (name ? unwritable(shell, name) : shell).run(
                `etcd() { touch "$STATE_DIR/started"; return 7; }
                env() { shift 2; "$@"; }
                reconcile_loop() { :; }
                result=0; launch_etcd || result=$?; echo "$result"`,
            );
            return [...out, shell.file("state/started") !== undefined];
        };
        assert.deepEqual(launches(), ["7", true]);
        assert.deepEqual(launches("forced"), ["1", false]);
    });
});
