// The state that the scripts keep: the contract or scripts/README.md must list all of it, and the stored names must never change.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as path from "path";

import { UPLOADED } from "../../components/etcd-cluster/contract/entry-points";
import { scriptNames, SCRIPTS, SHIPPED } from "../../tools/support/scripts";
import { keysOf } from "../support/contract-types";

const scripts = scriptNames();
const codeOf = (script: string) => fs.readFileSync(path.join(SCRIPTS, script), "utf8").replaceAll(/^\s*#.*$/gm, "");
const codeIn = (paths: RegExp) =>
    scripts
        .filter((script) => paths.test(script))
        .map(codeOf)
        .join("\n");
const ALL_CODE = codeIn(/./);

/** The program of backup-restore/, as contract-types.ts names a file. */
const PROGRAM = "../../../backup-restore";
const PROGRAM_CODE = fs
    .globSync(path.join(__dirname, "../../backup-restore/**/*.ts"))
    .map((file) => fs.readFileSync(file, "utf8"))
    .join("\n");

const unique = (names: string[]) => [...new Set(names)].sort();
/** The first group of every match. */
const captures = (text: string, pattern: RegExp) => unique([...text.matchAll(pattern)].map(([, name]) => name!));

/** Fails on a missing, a surplus or a repeated name. */
function assertSameNames(actual: string[], expected: string[]): void {
    assert.ok(expected.length > 0);
    assert.deepEqual([...actual].sort(), [...expected].sort());
}

/** The cells of the table under a heading of the README, without backticks. */
function table(heading: string): string[][] {
    const sections = fs.readFileSync(path.join(SHIPPED, "README.md"), "utf8").split(/^#+ /m);
    const section = sections.find((each) => each.startsWith(`${heading}\n`)) ?? assert.fail(`no heading ${heading}`);
    const rows = section.split("\n").filter((line) => line.startsWith("| `"));
    return rows.map((row) => row.slice(2, -2).replaceAll("`", "").split(" | "));
}
const namesUnder = (heading: string) => table(heading).map(([name]) => name!);
const filesUnder = (heading: string) => namesUnder(heading).map((name) => name.replace(/\/$/, ""));

/** The files that code names in a directory, with the README's placeholders for their variable parts. */
function filesIn(directory: string, code: string): string[] {
    const names = captures(code, new RegExp(`\\$(?:${directory})"?/([a-z][\\w.$*-]*)`, "g"));
    return unique(
        names.map((name) =>
            name
                .replace(/\.\$\$$/, ".PID")
                .replace(/^backup-.*/, "backup-NONCE.db")
                .replace(/^before-rollback$/, "before-rollback-NONCE")
                .replace(/^last-.*/, "last-NAME")
                .replace(/^unready-.*/, "unready-UID")
                .replace(/^peer-counts-.*/, "peer-counts-ORDINAL")
                .replace(/^released-.*/, "released-ORDINAL")
                .replace(/^template-.*/, "template-REVISION")
                .replace(/^emitted-.*/, "emitted-REASON"),
        ),
    );
}

/** The keys of JSON that is written in shell strings. */
const jsonKeys = (code: string) => captures(code, /"([a-z][\w$-]*)\\?":/gi);
const linesWith = (code: string, pattern: RegExp) =>
    code
        .split("\n")
        .filter((line) => pattern.test(line))
        .join("\n");
const withOrdinalAsN = (keys: string[]) => unique(keys.map((key) => key.replace(/-\$\w+$/, "-N")));

/** The cluster-state keys that a script writes. Some callers build their JSON in the variable `data`. */
function keysWrittenBy(script: string): string[] {
    const code = codeOf(script);
    const single = captures(code, /\bcluster_state_(?:set|set_if_changed|ensure) "?([a-z][\w$-]*)/g);
    const json = /cluster_state_(compare_and_set|patch) /.test(code) ? linesWith(code, /compare_and_set |\bdata=/) : "";
    const patched = captures(code, /\bcluster_state_patch "\{\\"data\\":(.*)/g).flatMap(jsonKeys);
    return withOrdinalAsN([...single, ...jsonKeys(json), ...patched]);
}

/** Only backup-restore/restore/ writes these. */
const RESTORE_KEYS = ["rollback", "rolled-back", "safety-copy", "safety-saved"];
const writtenKeys = unique([...scripts.flatMap(keysWrittenBy), ...RESTORE_KEYS]);
const readKeys = withOrdinalAsN(captures(ALL_CODE, /\bcluster_state_get "?([a-z][\w$-]*)/g));
// The annotation `bootstrapped` belongs to the cluster-state ConfigMap.
const annotations = captures(codeOf("lib/cluster-state.sh"), /\b(etcd-cluster\/(?!bootstrapped)[a-z-]+)/g);
const volumeFiles = [...filesIn("DATA_ROOT", ALL_CODE), UPLOADED];

const STATE_KEYS = keysOf(["cluster-state", "ClusterState"]);

describe("the contract's types", () => {
    it("have the cluster-state keys that the scripts write, and the command's one", () => {
        assertSameNames(STATE_KEYS, [...writtenKeys, "reclaimed"]);
    });

    it("have the request annotations that the scripts read, and the two that only rerun Jobs", () => {
        const unread = ["etcd-cluster/cluster-state", "etcd-cluster/storage-migration"];
        assertSameNames(keysOf(["requests", "PulumiRequest"]), [...annotations, ...unread]);
    });

    it("have the command's entry points", () => {
        const files = scripts.filter((script) => script.startsWith("member/for-cli/"));
        assertSameNames(
            keysOf(["entry-points", "EntryPoints"]),
            files.map((file) => path.basename(file, ".sh")),
        );
    });
});

describe("scripts/README.md", () => {
    it("lists every derived key that the scripts read, and no other", () => {
        const stored = [...STATE_KEYS, ...annotations.map((name) => path.basename(name))];
        assertSameNames(
            namesUnder("Derived keys"),
            readKeys.filter((key) => !stored.includes(key)),
        );
    });

    it("lists the files on the volume", () => {
        assertSameNames(filesUnder("Files on the volume"), volumeFiles);
    });

    it("lists the files in memory, by the pods that use them", () => {
        const inMemory = (paths: RegExp) => filesIn("STATE_DIR|ROLLOUT_DIR", codeIn(paths));
        const shared = inMemory(/^lib\//);
        const onlyIn = (paths: RegExp) => inMemory(paths).filter((name) => !shared.includes(name));
        assertSameNames(filesUnder("In every pod"), shared);
        assertSameNames(filesUnder("In members"), onlyIn(/^member\/|^[^/]+$/));
        assertSameNames(filesUnder("In Jobs"), onlyIn(/^(?!member\/).*\//));
    });

    it("has no file in memory that is also used as a scratch file", () => {
        const state = filesIn("STATE_DIR|ROLLOUT_DIR", ALL_CODE);
        const scratch = filesIn("SCRATCH_DIR", ALL_CODE);
        assert.ok(scratch.includes("kube-error.PID"));
        assert.deepEqual(
            scratch.filter((name) => state.includes(name)),
            [],
        );
    });

    it("need not list scratch files, because no timer or state helper uses one", () => {
        assert.doesNotMatch(ALL_CODE, /(\b(clock_\w+|file_write\w*|file_first_line)| -e) "\$SCRATCH_DIR/);
    });

    it("lists the files in a restore's work directory", () => {
        assertSameNames(filesUnder("Files in a restore's work directory"), filesIn("WORK_DIR", ALL_CODE));
    });
});

describe("NOTES in member/volume.sh", () => {
    it("is the README's volume table without the directories and the uploaded snapshot", () => {
        const [, notes] = /^NOTES='(.*)'$/m.exec(codeOf("member/volume.sh"))!;
        const files = namesUnder("Files on the volume").filter((name) => !/[/]$|[.]db$/.test(name));
        assertSameNames(notes!.split(" "), files);
    });
});

// Older pods, stored data and users' alerts depend on these bytes. Add to the lists, but never rename or remove an entry.
describe("the names that outlive a release", () => {
    const assertPinned = (actual: string[], pinned: string) => assertSameNames(actual, pinned.trim().split(/\s+/));

    it("include the cluster-state keys", () => {
        assertPinned(
            writtenKeys,
            `accepted-N previous-cluster-ids replacement replaced old-members certificate-settings
            initialClusterSize kept kept-generation formation member-N formed root epoch-N repair downgrade storage-N v2-N
            recovery-begun recovered recovered-members recovery-refused recovery-hold
            rolled-out logins logins-recovered rollback empty-N storage-migration retained-volumes pvc-metadata lock revisions
            revoked revoked-N restart rotated surveyed users-applied safety-copy safety-saved
            logins-revision replaced-clusters rolled-back`,
        );
    });

    it("include the request annotations", () => {
        assertPinned(
            annotations,
            "etcd-cluster/size-at-formation etcd-cluster/etcd-minor etcd-cluster/kept-volumes etcd-cluster/recover-from etcd-cluster/accept-volumes etcd-cluster/bootstrap-in etcd-cluster/restore-in",
        );
    });

    it("include the files on the volume", () => {
        assertPinned(
            volumeFiles,
            `default.etcd identity inherited ordinal member-id cluster-id epoch held formation-nonce formed unlaunched joining repairs
            set-aside life unnoted newer-life recovering forced restoring incoming backup-NONCE.db restored.part restored write-proof namespace
            snapshot.db before-rollback-NONCE`,
        );
    });

    it("include the event reasons", () => {
        assertPinned(
            captures(
                ALL_CODE + PROGRAM_CODE,
                /(?:\bevent_emit\w* (?:Normal|Warning) |"(?:Normal|Warning)", reason: ")(\w+)/g,
            ),
            `Progress Waiting Failed Unprotected Restoring BackupProven BackupFailed DefragmentationFailed
            SafetyBackup WritesStopped Plan Count`,
        );
    });

    it("include the fields of a backup manifest", () => {
        assertPinned(
            keysOf([`${PROGRAM}/steps/records`, "NewManifest"]),
            `file sha256 size revision hash compactRevision keys clusterId etcdVersion taken proven members agreed reason
            namespace stack storedSize keyFingerprint`,
        );
    });

    it("include the keys of the backup results", () => {
        assertPinned(
            keysOf([`${PROGRAM}/contract`, "BackupResults"]),
            "running proven proven-run proven-taken proven-time proven-size proven-revision failed failed-run failed-time",
        );
    });
});
