// Who must approve a restore, and how its Job talks with the command: backup/lib/approval.sh, lib/upload.sh and for-cli.sh.
import assert from "node:assert/strict";

import { parseRestoreStatus } from "../../components/etcd-cluster/contract/restore-job";
import { clock, STEM, step } from "../support/shell/backup-step";

const REQUEST = "1 nonce backup-nonce.db";
const USERS = { "users-from": "source", "users-coming": '["a b"]', "users-left-out": "[]" };
const PREPARED = { name: STEM, backup: `backup:${STEM}`, life: "none", keys: "12", bytes: "2000000", ...USERS };
const SERVING = { serving: "url", life: "a1", "current-keys": "5", "current-bytes": "9", "current-revision": "77" };

const place = (facts: Record<string, string>, env: Record<string, string> = {}) =>
    step("backup/place", { ...PREPARED, ...facts }).with({ RECOVERY: REQUEST, SAFETY_STORE: "yes", ...env });

describe("a restore by the config keys", () => {
    const refusal = (facts: Record<string, string>, CONFIRMATION = "", metrics = "") =>
        place(facts, { CONFIRMATION })
            .run(
                `etcd_http_get() { case $1 in *set-1.*) printf '${metrics}' | grep . ;; *) return 1 ;; esac; }
                approval_await || echo "$WHY"`,
            )
            .out.join();

    it("does not replace the data of a member that runs without a quorum unasked, but that of a learner", () => {
        const metrics = (learner: number) => `etcd_server_id{server_id="b7"} 1\\netcd_server_is_learner ${learner}\\n`;
        assert.match(refusal({}, "", metrics(0)), /^set-1 still has data.*@member-b7'.* set recoverFrom 1'/);
        assert.equal(refusal({}, `${STEM}@member-b7`, metrics(0)), "");
        assert.equal(refusal({}, "", metrics(1)), "");
    });

    it("needs no confirmation for a lost cluster, or for one that serves without keys", () => {
        assert.equal(refusal({}), "");
        assert.equal(refusal({ ...SERVING, "current-keys": "0" }), "");
    });

    it("shows the plan and the confirmation for a cluster with keys, and accepts only that", () => {
        assert.match(refusal(SERVING), new RegExp(`confirmRollback ${STEM}@a1'.* 12 keys in 3 MB, in place of 5 keys`));
        assert.notEqual(refusal(SERVING, `${STEM}@b2`), "");
        assert.equal(refusal(SERVING, `${STEM}@a1`), "");
    });

    it("does not pass over a newer history in the store unasked, whatever was confirmed before", () => {
        const newer = { newer: "NEWER b2" };
        for (const leftover of ["", `${STEM}@a1`]) {
            assert.match(
                refusal(newer, leftover),
                new RegExp(`confirmRollback ${STEM}@b2'.*recoverSnapshot backup:NEWER'`),
            );
        }
        assert.equal(refusal(newer, `${STEM}@b2`), "");
    });
});

describe("a restore by the command", () => {
    /** `onSleep` may call `request CONFIRMATION` and `attend`. */
    const outcome = (seconds: number, onSleep: string) =>
        place({}, { COMMANDED: "yes" })
            .has("state/place/cluster-state", 'recover-from "1 earlier backup-earlier.db"')
            .run(
                `${clock(seconds, onSleep)}
                attend() { file_write "$WORK_DIR/attended" "$(clock_now)"; }
                request() { confirmed=$1; echo 'recover-from "${REQUEST}"' >"$STATE_DIR/cluster-state"; }
                kube() { echo "$confirmed"; }
                if approval_await; then echo approved; else echo "$WHY"; fi`,
            )
            .out.join(", ");

    it("waits for its own request, even on a lost cluster", () =>
        assert.equal(outcome(1, `[ $slept = 1 ] || request ${STEM}@none`), "sleep, sleep, approved"));

    it("refuses a request that confirms another source", () =>
        assert.match(outcome(1, "request other@none"), /has changed since the plan was shown/));

    it("ends a minute after the command, and after ten minutes at the prompt", () => {
        assert.equal(outcome(30, ":"), "sleep, sleep, the command has ended. Run it again");
        assert.equal(
            outcome(300, "attend"),
            "sleep, sleep, the command gave no confirmation within 10 min. Run it again",
        );
    });
});

describe("the entry point of the restore pod", () => {
    const entry = (facts: Record<string, string>) => step("backup/for-cli", facts).with({ RECOVERY: REQUEST });
    const status = (facts: Record<string, string>) =>
        parseRestoreStatus(entry(facts).run(`main '${REQUEST}' status`).out.join("\n"));

    it("publishes no plan until that is complete", () =>
        assert.deepEqual(status({ ...PREPARED, doing: "testing" }), {
            needs: "nothing",
            doing: "testing",
            prepared: undefined,
        }));

    it("publishes every field of the plan", () => {
        const plan = { source: '{"revision":4}', newer: "NEWER b2", confirmation: "c@a1", safety: "store" };
        assert.deepEqual(status({ ...PREPARED, ...SERVING, ...plan, needs: "confirmation" })!.prepared, {
            ...{ name: STEM, source: { revision: 4 }, newer: "NEWER", confirmation: "c@a1", safety: "store" },
            ...{ keys: 12, bytes: 2_000_000, current: { keys: 5, bytes: 9, revision: 77 } },
            users: { from: "source", coming: ["a b"], leftOut: [] },
        });
    });

    it("does not answer the command of another request", () => {
        const shell = entry({});
        assert.equal(shell.run("main '1 other backup-other.db' status").status, 1);
        assert.equal(shell.file("work/attended"), undefined);
    });
});

describe("a file for a restore", () => {
    it("is refused if its stream has ended early", () => {
        const shell = place({ size: "100" }).has("work/snapshot.db", "short");
        assert.deepEqual(shell.run('upload_receive upload:100 || echo "$WHY"').out, [
            "only 6 of the file's 100 bytes arrived. Try again",
        ]);
    });

    it("is deleted from the member's volume only if snapshot upload has put it there", () => {
        const deleted = (source: string) => place({}).run(`target_exec() { echo "$2"; }; upload_delete ${source}`).out;
        assert.deepEqual(["file:snapshot.db", "file:mine.db", "backup:latest"].map(deleted), [["rm"], [], []]);
    });
});
