// backup/check.sh, with a fake store.
import assert from "node:assert/strict";

import { rclone, SAVED, step } from "../support/shell/backup-step";

describe("the check of the store", () => {
    function check(faults = "", env: Record<string, string> = {}) {
        const shell = step("backup/check").with({ RESULTS_NAME: "results", ...env });
        const { status, out } = shell.run(`${rclone(faults)}
            exec 3>&1
            event_emit() { echo "$*"; }
            kube() { case "$*" in *failed*) echo 'raises the backup alert' >&3 ;; esac; }
            main`);
        const left = shell.file(`data/store:bucket/set/check/${SAVED.pod}`) !== undefined;
        return { status, verdict: shell.file("verdict"), out, left };
    }
    const passed = (left: boolean) => ({ status: 0, verdict: undefined, out: [], left });

    it("passes and leaves no file", () => {
        assert.deepEqual(check(), passed(false));
    });

    for (const [what, faults, why] of [
        ["write", "*--no-check-dest*) denied ;;", "cannot write to store:bucket: denied"],
        ["read", "*/back.json) denied ;;", "cannot read from store:bucket: denied"],
        [
            "read the same bytes",
            '*/back.json) echo other >"$4" ;;',
            "store:bucket returned other bytes than were written",
        ],
        ["list", "lsf*) denied ;;", "cannot list store:bucket: denied"],
        [
            "delete",
            "deletefile*) denied ;;",
            "cannot delete from store:bucket: denied. Grant the permission, or set backup.retention to bucket",
        ],
    ] as const) {
        it(`fails with an event, but without a backup alert, if it cannot ${what}`, () => {
            const { status, verdict, out } = check(faults);
            assert.deepEqual([status, verdict], [1, `store: ${why}`]);
            assert.deepEqual(
                out.map((line) => line.replace(/ See docs.*/, "")),
                [
                    `Warning Failed the members are not affected, but the new backup settings do not work: ${why}. Run pulumi up again after the fix, or set backup.check to off.`,
                ],
            );
        });
    }

    it("repeats an upload that has failed once", () => {
        const once = '*--no-check-dest*) if [ -e tried ]; then works "$@"; else touch tried; denied; fi ;;';
        assert.deepEqual(check(once), passed(false));
    });

    it("says where to look when the upload times out", () => {
        assert.equal(
            check("*--no-check-dest*) return 143 ;;").verdict,
            "store: cannot write to store:bucket: rclone timed out after 60 s. Check the endpoint, the proxy, and any firewall or NetworkPolicy on the way",
        );
        assert.match(check("*--no-check-dest*) echo 'i/o timeout' >&2; false ;;").verdict!, /timeout\. Check the/);
    });

    it("deletes nothing if retention is left to the bucket", () => {
        assert.deepEqual(check("", { RETENTION: "bucket" }), passed(true));
    });

    it("fails without the encryption key or the store's credentials", () => {
        assert.match(check("", { ENCRYPTED_WITH: "keys" }).verdict!, /^key: Secret keys does not exist/);
        assert.match(
            check("", { RCLONE_CONFIG_STORE_TYPE: "s3" }).verdict!,
            /^store: the store's Secret does not exist/,
        );
    });

    it("gives up sooner than a backup", () => {
        const limits = (script: string) =>
            step(script).run('store_open; echo "$RCLONE_RETRIES $RCLONE_CONTIMEOUT $STORE_SECONDS"').out;
        assert.deepEqual([limits("backup/check"), limits("backup/copy")], [["2 10s 60"], ["3 60s 1200"]]);
    });
});
