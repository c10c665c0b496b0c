// How a snapshot file is checked before anything is changed.
import assert from "node:assert/strict";

import type { Shell } from "../support/shell/functions";
import { CONTENT, NEEDED, place, volume, WHOLE } from "../support/e2e/snapshot-volume";

describe("a snapshot file", () => {
    const problem = (file: Buffer | null, code = "") => {
        const { shell, given } = volume(file);
        const { out, said } = shell.run(`${given}\n${code}\nsnapshot_file_problem f`);
        assert.doesNotMatch(said, /ash:|No such file/);
        return { shell, why: out.join(" ").replace(`${shell.folder}/data/`, "") };
    };
    const contentOf = (shell: Shell) => shell.file("state/snapshot-content")?.replace(`${shell.folder}/data/`, "");

    it("can be restored when it is intact, and its content is reported", () => {
        const { shell, why } = problem(WHOLE);
        assert.equal(why, "");
        assert.equal(contentOf(shell), "f (revision 17, 4 keys)");
    });

    it("is rejected when it is missing, truncated, a plain database, damaged, or unreadable for etcd", () => {
        assert.equal(problem(null).why, "f does not exist");
        const part = /f has no hash at its end: it is truncated or not a snapshot/;
        assert.match(problem(WHOLE.subarray(0, 2000)).why, part);
        assert.match(problem(CONTENT).why, part);
        assert.match(problem(Buffer.alloc(0)).why, part);
        const damaged = Buffer.from(WHOLE);
        damaged.writeUInt8(0, 7);
        const { shell, why } = problem(damaged);
        assert.match(why, /f is damaged/);
        assert.equal(shell.file("state/calls"), undefined, "etcdutl crashes on some damaged files");
        const unreadable = (error: string) => problem(WHOLE, `etcdutl() { printf '${error}' >&2; return 1; }`).why;
        assert.equal(
            unreadable("{log}\\nError: invalid database\\nusage"),
            "f cannot be read: Error: invalid database",
        );
        assert.equal(unreadable("{log}\\npanic: x\\ngoroutine 1"), "f cannot be read: panic: x");
        assert.equal(unreadable("{log}\\n"), "f cannot be read: no error was reported");
    });

    it("is read with etcdutl, or with etcdctl in versions without etcdutl", () => {
        const reads = (code: string) => volume().shell.run(`${code}\nsnapshot_etcdutl snapshot status f`).out.join();
        const etcdctl = 'etcdctl() { echo "etcdctl $*"; }';
        assert.equal(reads(`${etcdctl}\netcdutl() { echo "etcdutl $*"; }`), "etcdutl snapshot status f");
        assert.equal(reads(etcdctl), "etcdctl snapshot status f");
    });

    it("is read once, and again when it is replaced", () => {
        const { shell, given } = volume();
        const check = () => shell.run(`${given}\nsnapshot_file_problem f`).out.join();
        const reads = () => (shell.file("state/calls") ?? "").split("\n").length;
        assert.deepEqual([check(), check(), reads()], ["", "", 1]);
        place(shell, CONTENT);
        assert.match(check(), /no hash/);
        assert.match(check(), /no hash/, "a problem is cached too");
        place(shell, WHOLE);
        assert.deepEqual([check(), reads()], ["", 2]);
    });

    it("is not read again merely because time has passed", () => {
        const { shell, given } = volume();
        shell.run(`${given}\nclock_read() { :; }\nfor NOW in 1000 2000; do snapshot_file_problem f; done`);
        assert.equal(shell.file("state/calls"), "etcdutl status");
    });

    it("needs free space beside the data, and quarantined data counts as free", () => {
        const spaceProblem = (free: number, quarantined?: number) => {
            const { shell, given } = volume(WHOLE, free, quarantined);
            return shell.run(`${given}\nsnapshot_file_problem f`).out.join();
        };
        assert.equal(spaceProblem(NEEDED), "");
        assert.match(spaceProblem(NEEDED - 1), /the volume lacks 1 MB to restore .*f beside the existing data/);
        assert.equal(spaceProblem(NEEDED - 100, 100), "");
        assert.match(spaceProblem(NEEDED - 101, 100), /lacks/);
    });
});
