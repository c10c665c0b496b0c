// Whether the store shows that clients may have seen revision 10^14, as the restore of a backup and that of a point decide it.
import assert from "node:assert/strict";

import { groupHistories } from "../../../archiver/catalogue/histories";
import { groupBackups } from "../../../archiver/catalogue/names";
import { hasHighRevisions } from "../../../archiver/commands/restore";
import { step, stemOf } from "../../support/shell/backup-step";

const HIGH = 1e14;
const nameAt = (revision: number) => `20261128T030000Z-${revision}-0b2c0000-0000-4000-8000-000000000001`;
const both = (stem: string) => [`${stem}.db`, `${stem}.json`];
const backupIn = (directory: string, revision: number) => both(`${directory}/${nameAt(revision)}`);
const historyAt = (revision: number) => `set/a1/archive/${nameAt(revision)}.first/`;

/** Every store also has this backup with a low revision, which is the one to restore. */
const CHOSEN = stemOf(27);

/**
 * The store's other files, and the verdict of each side. They differ only for a history that has no base yet: the restore of a
 * backup does not list the histories, and sees one only through its bases.
 */
const CASES: [situation: string, files: string[], backup: boolean, point: boolean][] = [
    ["no other backup", [], false, false],
    ["a backup just below 10^14", backupIn("set/a1", HIGH - 1), false, false],
    ["a backup at 10^14", backupIn("set/a1", HIGH), true, true],
    ["a backup that counts microseconds", backupIn("set/a1", 1_795_000_000_000_000), true, true],
    ["a high backup of another cluster ID", backupIn("set/b2", HIGH), true, true],
    ["a high backup of a cluster with another name", backupIn("set-2/b2", HIGH), false, false],
    ["a high snapshot without a manifest", [`set/a1/${nameAt(HIGH)}.db`], false, false],
    ["a low history with its base", [historyAt(HIGH - 1), ...backupIn("set/a1", HIGH - 1)], false, false],
    ["a high history with its base", [historyAt(HIGH), ...backupIn("set/a1", HIGH)], true, true],
    ["a high history without a base", [historyAt(HIGH)], false, true],
];

describe("the test for revisions of 10^14", () => {
    for (const [situation, others, backup, point] of CASES) {
        it(`with ${situation}`, () => {
            const files = [...both(`set/a1/${CHOSEN}`), ...others];

            const { status, out } = step("backup/fetch", { life: "a1" })
                .with({ BACKUP_SELECTOR: CHOSEN })
                .has("state/names", files.join("\n"))
                .run(`store_list_by_name() { cat "$STATE_DIR/names"; }; find_backup; facts_get high-revisions`);
            assert.equal(status, 0);

            // The archiver lists only the directory of its cluster's name.
            const listed = files
                .filter((file) => file.startsWith("set/"))
                .map((file) => ({ path: file.slice("set/".length), size: 1 }));
            const archive = { backups: groupBackups(listed), histories: groupHistories(listed) };
            assert.deepEqual({ backup: out.includes("yes"), point: hasHighRevisions(archive) }, { backup, point });
        });
    }
});
