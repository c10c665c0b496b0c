// A backup is read from the store for a recovery: backup/fetch.sh, and what the container beside it hears of that.
import assert from "assert";

import { clock, CONTENT, FOLDER, rclone, SAVED, STEM, stemOf, step } from "../support/shell/backup-step";
import type { Shell } from "../support/shell/functions";

const CHOSEN = `set/a1/${STEM}`;
const [FILE, MANIFEST] = [`data/${FOLDER}/${STEM}.db`, `data/${FOLDER}/${STEM}.json`];

const fetching = (life = "a1") =>
    step("backup/fetch", { life })
        .with({ WANTED: "latest" })
        .has(FILE, CONTENT)
        .has(MANIFEST, JSON.stringify({ sha256: SAVED.sha256, size: 11, revision: 27, keys: 5 }));
const results = (shell: Shell) =>
    shell
        .file("work/facts")!
        .split("\n")
        .filter((line) => !/^(life|begun|doing) /.test(line));

/** All that it notes of an end that must be a failure. */
function failure(shell: Shell, troubles = ""): string {
    const { status, said } = shell.run(`${clock(1)}${rclone(troubles)}\nmain`);
    assert.equal(status, 1, said);
    return results(shell).join("\n");
}

describe("a backup that is read from the store", () => {
    it("is looked for once the other container has said of which cluster, and is handed over with its hash", () => {
        const shell = fetching("");
        const { status, out, said } = shell.run(`${clock(1, "note life a1")}${rclone()}\nmain`);
        assert.deepEqual([status, out], [0, ["sleep"]], said);
        assert.equal(shell.file("work/snapshot.db"), CONTENT);
        assert.deepEqual(results(shell), [
            `sha256 ${SAVED.sha256}`,
            `backup ${CHOSEN}, revision 27, 5 keys`,
            "fetched yes",
        ]);
    });

    it("is not looked for when it is needless, and that is no failure", () => {
        const shell = fetching("needless");
        const { status, said } = shell.run(`${clock(1)}${rclone()}\nmain`);
        assert.deepEqual([status, shell.file("work/facts")], [0, "life needless\nbegun yes"], said);
    });

    it("is found where only the folder of its name may be listed", () => {
        const shell = fetching();
        const { status, said } = shell.run(`${clock(1)}${rclone("lsf*store:bucket/) denied ;;")}\nmain`);
        assert.deepEqual([status, results(shell).at(-1)], [0, "fetched yes"], said);
    });

    it("is not chosen from a list that broke off", () => {
        assert.equal(
            failure(fetching(), 'lsf*) works "$@"; denied ;;'),
            "failed store: the store cannot be read: denied",
        );
    });

    it("is not chosen among several clusters of its name when the marker knows none", () => {
        const other = `data/store:bucket/set/b2/${stemOf(20)}`;
        assert.match(
            failure(fetching("none").has(`${other}.db`).has(`${other}.json`)),
            /^failed choice: there are backups of several clusters called set\. Say which one is meant/,
        );
    });

    it("fails when its manifest cannot be read", () => {
        assert.equal(
            failure(fetching(), "*/manifest.json) denied ;;"),
            `failed store: the manifest of ${CHOSEN} cannot be read: denied`,
        );
    });

    it("is refused when its manifest has no hash", () => {
        assert.equal(
            failure(fetching().has(MANIFEST, '{"sha256":"12ab"}')),
            `failed manifest: the manifest of ${CHOSEN} has no SHA-256: it is damaged, or none. Name another backup`,
        );
    });

    it("fails when its file cannot be read", () => {
        assert.equal(
            failure(fetching(), "*/snapshot.db) denied ;;"),
            `failed store: ${CHOSEN}.db cannot be read: denied`,
        );
    });

    it("is refused when it is not what its manifest tells", () => {
        assert.equal(
            failure(fetching().has(FILE, "other")),
            `failed read-back: the store gives back something else as ${CHOSEN}.db than its manifest tells: 6 bytes instead of 11, or other ones. Name another backup`,
        );
    });
});
