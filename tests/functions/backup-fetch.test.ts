// backup/fetch.sh: downloading a backup for a restore, and the facts that it passes to place.sh.
import assert from "node:assert/strict";

import { clock, CONTENT, DIRECTORY, rclone, SAVED, STEM, stemOf, step } from "../support/shell/backup-step";
import type { Shell } from "../support/shell/functions";

const CHOSEN = `set/a1/${STEM}`;
const [FILE, MANIFEST] = [`data/${DIRECTORY}/${STEM}.db`, `data/${DIRECTORY}/${STEM}.json`];

const fetching = (clusterId = "a1") =>
    step("backup/fetch", { life: clusterId })
        .with({ BACKUP_SELECTOR: "latest" })
        .has(FILE, CONTENT)
        .has(MANIFEST, JSON.stringify({ sha256: SAVED.sha256, size: 11, revision: 27, keys: 5 }));
const results = (shell: Shell) =>
    shell
        .file("work/facts")!
        .split("\n")
        .filter((line) => !/^(life|begun|doing) /.test(line));

/** Runs the script, asserts that it fails, and returns the facts that it recorded, apart from the backup's description. */
function failure(shell: Shell, faults = ""): string {
    const { status, said } = shell.run(`${clock(1)}${rclone(faults)}\nmain`);
    assert.equal(status, 1, said);
    return results(shell)
        .filter((line) => !line.startsWith("backup "))
        .join("\n");
}

describe("fetching a backup", () => {
    it("waits for the cluster ID from place.sh, and hands over the file", () => {
        const shell = fetching("");
        const { status, out, said } = shell.run(`${clock(1, "facts_set life a1")}${rclone()}\nmain`);
        assert.deepEqual([status, out], [0, ["sleep"]], said);
        assert.equal(shell.file("work/snapshot.db"), CONTENT);
        assert.deepEqual(results(shell), [
            `backup ${CHOSEN}, revision 27, 5 keys`,
            "revision 27",
            "downloaded yes",
            "fetched yes",
        ]);
    });

    it("succeeds without a search when no restore is needed", () => {
        const shell = step("backup/fetch", { ended: "yes" }).with({ BACKUP_SELECTOR: "latest" });
        const { status, said } = shell.run(`${clock(1)}${rclone()}\nmain`);
        assert.deepEqual([status, shell.file("work/facts")], [0, "ended yes\nbegun yes"], said);
    });

    it("works when only the directory with the cluster's name can be listed", () => {
        const shell = fetching();
        const { status, said } = shell.run(`${clock(1)}${rclone("lsf*store:bucket/) denied ;;")}\nmain`);
        assert.deepEqual([status, results(shell).at(-1)], [0, "fetched yes"], said);
    });

    it("does not choose from an incomplete listing", () => {
        assert.equal(failure(fetching(), 'lsf*) works "$@"; denied ;;'), "failed store: cannot read the store: denied");
    });

    it("does not choose between clusters of the same name when the cluster ID is unknown", () => {
        const other = `data/store:bucket/set/b2/${stemOf(20)}`;
        assert.match(
            failure(fetching("none").has(`${other}.db`).has(`${other}.json`)),
            /^failed choice: the store has backups of several clusters named set\. Choose one/,
        );
    });

    it("fails when the manifest cannot be read", () => {
        assert.equal(
            failure(fetching(), "*/manifest.json) denied ;;"),
            `failed store: cannot read the manifest of ${CHOSEN}: denied`,
        );
    });

    it("rejects a manifest without a hash", () => {
        assert.equal(
            failure(fetching().has(MANIFEST, '{"sha256":"12ab"}')),
            `failed manifest: the manifest of ${CHOSEN} is invalid: it has no SHA-256. Choose another backup`,
        );
    });

    it("fails when the snapshot cannot be downloaded", () => {
        assert.equal(
            failure(fetching(), "*/snapshot.db) denied ;;"),
            `failed store: cannot download ${CHOSEN}.db: denied`,
        );
    });

    it("rejects a snapshot that does not match its manifest", () => {
        assert.equal(
            failure(fetching().has(FILE, "other")),
            `revision 27\ndownloaded yes\nfailed read-back: ${CHOSEN}.db does not match the SHA-256 in its manifest (6 bytes downloaded, 11 expected). Choose another backup`,
        );
    });

    it("downloads nothing for a rollback that cannot fit", () => {
        const withRoom = (room: number) =>
            fetching(`a1\nroom ${room}`).has(MANIFEST, JSON.stringify({ sha256: SAVED.sha256, size: 2048 }));
        assert.match(failure(withRoom(1)), /^room 1\nfailed rollback: the member's volume lacks 1 MB/);
        assert.equal(withRoom(2).run(`${rclone()}\nmain`).status, 0);
    });
});
