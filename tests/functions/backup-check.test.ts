// backup/check.sh and backup/list.sh, with a fake store.
import assert from "node:assert/strict";

import { DIRECTORY, rclone, SAVED, STEM, stemOf, step } from "../support/shell/backup-step";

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
        ["write", "*--immutable*) denied ;;", "cannot write to store:bucket: denied"],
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

    it("asks for a listing to learn why S3 refused the HEAD request of an upload", () => {
        const head = "operation error S3: HeadObject, StatusCode: 403, api error Forbidden: Forbidden";
        const upload = `*--immutable*) echo '${head}' >&2; return 1 ;;`;
        assert.equal(
            check(`${upload} lsf*) echo InvalidAccessKeyId >&2; return 1 ;;`).verdict,
            "store: cannot write to store:bucket: InvalidAccessKeyId",
        );
        assert.equal(check(`${upload} lsf*) ;;`).verdict, `store: cannot write to store:bucket: ${head}`);
    });

    it("says where to look when the upload times out", () => {
        assert.equal(
            check("*--immutable*) return 143 ;;").verdict,
            "store: cannot write to store:bucket: rclone timed out after 60 s. Check the endpoint, the proxy, and any firewall or NetworkPolicy on the way",
        );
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

describe("the list of backups", () => {
    const OWN = `backup set/a1/${STEM} {"revision":27}`;
    const FOREIGN = `backup other/b2/${stemOf(20)} {"revision":20}`;
    function list(faults = "") {
        const shell = step("backup/list")
            .has(`data/${DIRECTORY}/${STEM}.db.gz.enc`)
            .has(`data/${DIRECTORY}/${STEM}.json`, '{"revision":\n27}')
            .has(`data/${DIRECTORY}/${stemOf(28)}.db`)
            .has(`data/store:bucket/other/b2/${stemOf(20)}.db`)
            .has(`data/store:bucket/other/b2/${stemOf(20)}.json`, '{"revision":20}');
        const { status, out } = shell.run(`${rclone(faults)}\nmain`);
        return [status, ...out, shell.file("verdict")].filter((each) => each !== undefined);
    }

    it("has one line for each verified backup of any cluster", () => {
        assert.deepEqual(list(), [0, FOREIGN, OWN]);
    });

    it("has this cluster's backups if other directories are unreadable", () => {
        assert.deepEqual(list("lsf*store:bucket/) denied ;;"), [0, OWN]);
    });

    it("omits a backup that was deleted after the listing", () => {
        assert.deepEqual(list(`'copy '*) works "$@"; rm -r "$WORK_DIR/manifests/set" ;;`), [0, FOREIGN]);
    });

    it("names a backup whose manifest is unreadable, beside the others", () => {
        const faults = `'copy '*) works "$@"; rm -r "$WORK_DIR/manifests/set"; denied ;;`;
        assert.deepEqual(list(faults), [0, FOREIGN, `backup set/a1/${STEM} `]);
    });

    it("omits the older bases of each cluster ID only on request", () => {
        const base = (id: string, day: number) => `set/${id}/${stemOf(day).replace("0b2c", "0000")}`;
        const all = [base("b2", 20), base("a1", 21), base("a1", 22), `set/a1/${stemOf(23)}`, `set/a1/${stemOf(24)}`];
        const listed = (BASES: string) => {
            const shell = step("backup/list").with({ BASES });
            all.forEach((path) => shell.has(`data/store:bucket/${path}.db`).has(`data/store:bucket/${path}.json`));
            return shell.run(`${rclone()}\nmain`).out.map((line) => line.split(" ")[1]);
        };
        assert.deepEqual(listed(""), all);
        assert.deepEqual(listed("newest").sort(), all.filter((path) => path !== all[1]).sort());
    });

    it("is empty for an empty store", () => {
        assert.deepEqual(list("lsf*) ;; 'copy '*) denied ;;"), [0]);
    });

    it("fails if the store or the manifests cannot be read", () => {
        assert.deepEqual(list("lsf*) denied ;;"), [1, "store: cannot read store:bucket: denied"]);
        assert.deepEqual(list("'copy '*) denied ;;"), [1, "store: cannot read the manifests in store:bucket: denied"]);
    });
});
