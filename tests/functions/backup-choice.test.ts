// backup/lib/choice.sh, as the restore Job uses it, and as the command reads it from list.sh.
import assert from "node:assert/strict";
import * as path from "path";

import { formatStamp } from "../../archiver/contract";
import { parseListing, type ListingQuery } from "../../components/etcd-cluster/contract/backup-listing";
import { rclone, step } from "../support/shell/backup-step";

const UID = "0b2c0000-0000-4000-8000-000000000000";
const backup = (directory: string, time: string, revision: number) => `${directory}/${time}-${revision}-${UID}`;
const both = (...stems: string[]) => stems.flatMap((stem) => [`${stem}.db`, `${stem}.json`]);
const at = (time: string) => Date.parse(`2026-11-27T${time}Z`);

const early = backup("set/a1", "20261127T030000Z", 100);
const late = backup("set/a1", "20261127T040000Z", 200);
const twin = backup("set/a1", "20261127T040000Z", 1000);
const higher = backup("set/a1", "20200101T000000Z", 300);
const unverified = backup("set/a1", "20261127T050000Z", 900);
const foreign = backup("set/b2", "20261201T000000Z", 5000);
const other = backup("other/b2", "20261127T030000Z", 7);
// "1e3" and "1000" are equal as numbers.
const numbers = [backup("set/1e3", "20261127T030000Z", 1), backup("set/1000", "20261127T040000Z", 2)] as const;
const ALL = [...both(late, early), `${unverified}.db`, "set/a1/notes.txt", "notes/a/b.json"];
const LATEST = Infinity;

const ambiguous = new RegExp(
    `^the newest backup is ambiguous: ${path.basename(late)} .*${path.basename(higher)} .*recoverSnapshot to backup:NAME$`,
);
const eachCluster = new RegExp(
    `recoverSnapshot to backup:NAME(?=.*${path.basename(late)})(?=.*${path.basename(foreign)})`,
);
const none = /^there is no verified backup of set$/;

/** The situation, what is wanted, the cluster IDs (newest first), the files, and the chosen backup or the scripts' refusal. */
const EXAMPLES: [string, string | number, string | undefined, string[], string | RegExp][] = [
    ["the newest with a manifest", LATEST, "a1", ALL, late],
    ["the newest of the only cluster ID, in a new stack", LATEST, undefined, ALL, late],
    ["the higher revision within one second", LATEST, "a1", [...ALL, ...both(twin)], twin],
    ["the one at that time", at("04:00:00"), "a1", ALL, late],
    ["the one before that time", at("03:59:59"), "a1", ALL, early],
    [
        "none before the oldest",
        at("02:59:59"),
        "a1",
        ALL,
        /before 20261127T025959Z; the oldest is 20261127T030000Z-100-/,
    ],
    ["none if times and revisions disagree", LATEST, "a1", [...ALL, ...both(higher)], ambiguous],
    ["none if they disagree up to that time", at("04:00:00"), "a1", [...ALL, ...both(higher)], ambiguous],
    ["either of those by name", path.basename(higher), "a1", [...ALL, ...both(higher)], higher],
    ["another cluster's by name", path.basename(other), "a1", [...ALL, ...both(other)], other],
    ["none without a manifest, by name", path.basename(unverified), "a1", ALL, /no verified backup named 20261127T05/],
    ["its own beside another ID", LATEST, "a1", [...ALL, ...both(foreign)], late],
    ["none of two IDs, in a new stack", LATEST, undefined, [...ALL, ...both(foreign)], eachCluster],
    [
        "none of two IDs, if only one had a backup by then",
        at("04:00:00"),
        undefined,
        [...ALL, ...both(foreign)],
        /several/,
    ],
    ["none of two other IDs", LATEST, "c3", [...ALL, ...both(foreign)], eachCluster],
    ["none of the only other ID", LATEST, "c3", ALL, /^no backup matches this cluster \(ID c3\)/],
    ["the newest from before a recovery", LATEST, "c3 a1", [...ALL, ...both(foreign)], late],
    ["the newest since a recovery", LATEST, "b2 a1", [...ALL, ...both(foreign)], foreign],
    ["the one at a time before a recovery", at("03:59:59"), "b2 a1", [...ALL, ...both(foreign)], early],
    ["its own beside an ID that is the same number", LATEST, "1e3", both(...numbers), numbers[0]],
    ["none of another name", LATEST, undefined, both(other), /of set; the store has backups of other$/],
    ["none in an empty store", LATEST, undefined, [], none],
    ...[".db.gz", ".db.enc", ".db.gz.enc"].map((extension): (typeof EXAMPLES)[number] => [
        `a snapshot with the extension ${extension}`,
        LATEST,
        "a1",
        [`${late}${extension}`, `${late}.json`],
        late,
    ]),
    ["none with an unknown extension", LATEST, "a1", [`${late}.db.zip`, `${late}.json`, late], none],
    ["none from two snapshots", LATEST, "a1", [`${late}.db`, `${late}.db.gz`], none],
    ["none with a malformed name", LATEST, "a1", both(late.slice(0, -1), late.replace("/2026", "/x2026")), none],
    [
        "none in another directory",
        LATEST,
        undefined,
        both(late.replace("a1", "a1/copy"), late.replace("a1", "x")),
        none,
    ],
];

describe("a restore chooses", () => {
    for (const [situation, wanted, lineage, files, expected] of EXAMPLES) {
        it(situation, () => {
            const selector = typeof wanted === "string" ? wanted : wanted === LATEST ? "latest" : formatStamp(wanted);
            const [id = "none", ...previous] = lineage?.split(" ") ?? [];
            const query: ListingQuery = {
                BACKUP_SELECTOR: selector,
                CLUSTER_ID: id,
                PREVIOUS_CLUSTER_IDS: previous.join(" "),
            };
            const shell = step("backup/list").with(query);
            files.forEach((file) => shell.has(`data/store:bucket/${file}`, '{"size":5}'));
            const { out } = shell.run(`${rclone(files.length > 0 ? "" : "lsf*) ;;")}\nmain; echo "\${WHY:-}"`);
            const listing = parseListing(out.join("\n"));
            const listed = listing.backups.map((each) => [
                `${each.cluster}/${each.clusterId}/${each.name}`,
                each.manifest,
            ]);
            assert.deepEqual(listed, typeof expected === "string" ? [[expected, { size: 5 }]] : []);
            assert.equal(listing.ambiguous, expected === ambiguous ? path.basename(late) : undefined);
            if (typeof expected !== "string") {
                assert.match(out.at(-1)!, expected);
            }
        });
    }
});
