// The safety copy of a rollback: backup/place.sh and member/for-cli/safety-copy.sh.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";
import { gunzipSync } from "zlib";

import { step } from "../support/shell/backup-step";
import { Shell } from "../support/shell/functions";

const REQUEST = "1 nonce b.db";

describe("the safety backup after a rollback", () => {
    const RECORD = "nonce store cluster=a1 version=../up hash=77";

    /** Runs a later pod of the config keys' Job, which finds the request completed. */
    function finish(code = "", state: Record<string, string> = {}) {
        const keys = Object.entries({ formed: "b2", recovered: REQUEST, "safety-copy": RECORD, ...state });
        const shell = step("backup/place")
            .with({ RECOVERY: REQUEST, SAFETY_RESULTS: "results" })
            .has("state/place/cluster-state", keys.map(([key, value]) => `${key} "${value}"`).join("\n"));
        const { status, out } = shell.run(`
            exec 3>&1
            did() { echo "$*" >&3; }
            no() { KUBE_ERROR=unreachable; return 1; }
            event_emit() { :; }
            event_report_status() { :; }
            target_discard() { :; }
            origin_print() { echo "$1"; }
            cluster_state_set() { did "$1=$2"; }
            target_exec() { case $3 in *report.sh) report ;; *) did "$4"; "on_$4" ;; esac; }
            report() { printf '%s\\n' 'safetyCopies nonce' 'freeBytes 1'; }
            on_send() { echo data; }
            on_delete() { :; }
            sleep() { did "$(facts_get safety-step)"; steps; }
            steps() { facts_set safety-backup NAME; }
            ${code}
            main`);
        return { result: [status, ...out], verdict: shell.file("verdict"), shell };
    }

    it("is recorded before the member's copy is deleted", () =>
        assert.deepEqual(finish().result, [0, "send", "backup", "safety-saved=nonce backup:NAME", "delete"]));

    it("gets the copy, the writer's origin, and only the plain values of the record", () => {
        const { shell } = finish();
        assert.deepEqual(
            ["archiver/safety/snapshot.db", "origin", "archiver/safety/facts"].map((name) =>
                shell.file(`work/${name}`),
            ),
            ["data", "results", "cluster a1\nhash 77"],
        );
    });

    for (const [what, code, steps] of [
        ["the upload fails", "steps() { facts_set failed 'upload: denied'; }", ["send", "backup"]],
        ["the member does not answer", "report() { no; }; on_send() { no; }", ["send"]],
        ["the member's disk hangs", "report() { echo status; }; on_send() { no; }", ["send"]],
        ["the pod has no store", "SAFETY_RESULTS=''", []],
    ] as const) {
        it(`leaves the copy on the volume, and names the way to save it, if ${what}`, () => {
            const { result, verdict } = finish(code);
            assert.deepEqual(result, [1, ...steps]);
            assert.match(verdict!, /previous data stays on the volume of set-1.* snapshot save \S+ --safety-copy -n/);
        });
    }

    it("fails once if the copy is lost, and never deletes one that was taken for lost", () => {
        const { result, verdict } = finish("report() { echo 'freeBytes 1'; }");
        assert.deepEqual(result, [1, "safety-saved=nonce lost"]);
        assert.match(verdict!, /the previous data is lost/);
        assert.deepEqual(finish("", { "safety-saved": "nonce lost" }).result, [0]);
    });

    it("only deletes a copy that an earlier pod has saved", () => {
        assert.deepEqual(finish("", { "safety-saved": "nonce backup:NAME" }).result, [0, "delete"]);
        assert.ok(finish("", { "safety-saved": "earlier backup:NAME" }).result.includes("send"));
    });

    it("leaves a copy alone that is for the command, or of another request", () => {
        for (const record of ["nonce file", "earlier store"]) {
            assert.deepEqual(finish("", { "safety-copy": record }).result, [0]);
        }
    });
});

describe("member/for-cli/safety-copy.sh", () => {
    const volume = () =>
        new Shell(["member/for-cli/safety-copy"])
            .has("data/before-rollback-a/member/snap/db", "first")
            .has("data/before-rollback-b/member/snap/db", "second");

    it("sends the same bytes as a snapshot, without the pages that etcd has preallocated", () => {
        const snapshot = gunzipSync(fs.readFileSync(path.join(__dirname, "../support/fixtures/etcd-3.5.db.gz")));
        const shell = volume();
        const database = Buffer.concat([snapshot.subarray(0, -32), Buffer.alloc(2 ** 20)]);
        fs.writeFileSync(path.join(shell.folder, "data/before-rollback-a/member/snap/db"), database);
        assert.equal(shell.run('main send a >"$DATA_ROOT/sent"').status, 0);
        assert.ok(fs.readFileSync(path.join(shell.folder, "data/sent")).equals(snapshot));
    });

    it("fails for a copy that does not exist", () => assert.notEqual(volume().run("main send c").status, 0));

    it("deletes only the named copy", () =>
        assert.deepEqual(volume().run('main delete a; ls "$DATA_ROOT"').out, ["before-rollback-b"]));
});
