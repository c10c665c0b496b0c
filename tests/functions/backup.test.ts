// Backup retention, and how the backup steps handle failures and termination.
import assert from "node:assert/strict";
import * as fs from "fs";
import * as fc from "fast-check";

import { keepVariables } from "../support/shell/backup-step";
import { Shell } from "../support/shell/functions";

/** A backup name without an extension. */
const stemOf = (time: number, revision: number, pod: number) => {
    const stamp = new Date(time * 1000).toISOString().replaceAll(/[-:]|\.\d+/g, "");
    return `${stamp}-${revision}-${String(pod).padStart(8, "0")}-0000-4000-8000-000000000000`;
};
const both = (stem: string) => [`${stem}.db`, `${stem}.json`];
const revisionOf = (stem: string) => Number(stem.split("-")[1]);

interface Keep {
    last: number;
    hourly: number;
    daily: number;
    weekly: number;
}

/** The names that retention deletes after the backup `current`. */
function expired(names: string[], current: string, keep?: Keep): string[] {
    const shell = new Shell(["backup/lib/names", "backup/lib/retention"]).has("data/names", names.join("\n"));
    shell.with(keepVariables(keep));
    const { out, status, said } = shell.run(`retention_expired ${current} <"$DATA_ROOT/names"`);
    assert.equal(status, 0, said);
    return out;
}

const HOUR = 3600;
const DAY = 24 * HOUR;
const START = Date.UTC(2026, 1, 20) / 1000;

/** Directories with wrong clocks, several backups per second, snapshots or manifests on their own, and foreign files. */
const directories = fc
    .record({
        runs: fc.array(
            fc.record({
                hours: fc.integer({ min: 0, max: 24 * 50 }),
                seconds: fc.constantFrom(0, 0, 1, 3599),
                grows: fc.integer({ min: 0, max: 1000 }),
                has: fc.constantFrom("both", "both", "both", "db", "json"),
            }),
            { minLength: 1, maxLength: 60 },
        ),
        inOrder: fc.boolean(),
        foreign: fc.subarray(["notes.txt", "20260101T000000Z-1-a.db", "x.db", "20260101T000000Z.json", "a b.db"]),
        keep: fc.record({
            // Validation rejects 0, but the newest backup must survive even then.
            last: fc.integer({ min: 0, max: 8 }),
            hourly: fc.integer({ min: 0, max: 30 }),
            daily: fc.integer({ min: 0, max: 9 }),
            weekly: fc.integer({ min: 0, max: 5 }),
        }),
        current: fc.nat(),
    })
    .map(({ runs, inOrder, foreign, keep, current }) => {
        const sorted = inOrder ? [...runs].sort((a, b) => a.hours - b.hours || a.seconds - b.seconds) : runs;
        let revision = 1;
        const stems = sorted.map(({ hours, seconds, grows }, pod) =>
            stemOf(START + hours * HOUR + seconds, (revision += grows), pod),
        );
        const verified = stems.filter((_, index) => sorted[index]!.has === "both");
        const names = stems.flatMap((stem, index) => {
            const { has } = sorted[index]!;
            return has === "both" ? both(stem) : [`${stem}.${has}`];
        });
        return { verified, names: [...names, ...foreign], foreign, keep, current: stems[current % stems.length]! };
    });

describe("retention", () => {
    it("never deletes a backup that it must keep, whatever the directory contains", async function () {
        this.timeout(120_000);
        await fc.assert(
            fc.property(directories, ({ verified, names, foreign, keep, current }) => {
                const deleted = new Set(expired(names, current, keep));
                if (!verified.includes(current)) {
                    assert.equal(deleted.size, 0, "a listing without the current backup is unreliable");
                    return;
                }
                const left = verified.filter((stem) => both(stem).every((name) => !deleted.has(name)));
                assert.ok(left.includes(current));
                const newest = [...verified].sort().reverse();
                newest.slice(0, Math.max(1, keep.last)).forEach((stem) => assert.ok(left.includes(stem), stem));
                assert.ok(left.some((stem) => revisionOf(stem) === Math.max(...verified.map(revisionOf))));
                foreign.forEach((name) => assert.ok(!deleted.has(name), name));
                [...deleted].forEach((name) => assert.ok(names.includes(name), name));
                const unverified = names.filter(
                    (name) => !verified.includes(name.slice(0, -5)) && !verified.includes(name.slice(0, -3)),
                );
                unverified.forEach((name) => assert.ok(!deleted.has(name), name));
                // A manifest is deleted before its snapshot.
                const order = [...deleted];
                verified
                    .filter((stem) => deleted.has(`${stem}.db`))
                    .forEach((stem) => assert.ok(order.indexOf(`${stem}.json`) < order.indexOf(`${stem}.db`), stem));
                const limit = keep.last + keep.hourly + keep.daily + keep.weekly + 2;
                assert.ok(left.length <= limit, `${left.length} are left`);
                // A second run deletes nothing.
                const rest = names.filter((name) => !deleted.has(name));
                assert.deepEqual(expired(rest, current, keep), []);
            }),
            { numRuns: 150, seed: 20240229 },
        );
    });

    it("treats a snapshot without a manifest as abandoned after three hours", () => {
        const now = stemOf(START + DAY, 9, 0);
        const aged = (seconds: number, pod: number) => stemOf(START + DAY - seconds, 5, pod);
        const [verified, old, young] = [aged(DAY, 1), aged(3 * HOUR + 1, 2), aged(3 * HOUR, 3)];
        const names = [
            ...both(verified),
            `${old}.db`,
            `${young}.db`,
            `${aged(DAY, 4)}.json`,
            "20260101T000000Z-1-a.db",
        ];
        const shell = new Shell(["backup/lib/names", "backup/lib/retention"]).has("data/names", names.join("\n"));
        assert.deepEqual(shell.run(`retention_abandoned ${now}.db <"$DATA_ROOT/names"`).out, [`${old}.db`]);
    });

    it("keeps the latest backup, the one with the highest revision, and the current one", () => {
        const [time, revision, current, other] = [
            stemOf(START + 3 * DAY, 1, 1),
            stemOf(START + DAY, 5, 2),
            stemOf(START, 2, 3),
            stemOf(START + 2 * DAY, 3, 4),
        ] as const;
        const names = [time, revision, current, other].flatMap(both);
        const nothing = { last: 0, hourly: 0, daily: 0, weekly: 0 };
        assert.deepEqual(expired(names, current, nothing), both(other).reverse());
    });

    it("keeps the newest backup of each hour, day and week", () => {
        // Every 30 minutes for 60 days. The last one is on a Tuesday at 23:30.
        const end = Date.UTC(2026, 3, 21, 23, 30) / 1000;
        const stems = Array.from({ length: 60 * 48 }, (_, index) => stemOf(end - index * 1800, 9000 - index, index));
        const deleted = new Set(expired(stems.flatMap(both), stems[0]!));
        const left = stems.filter((stem) => !deleted.has(`${stem}.db`)).map((stem) => stem.slice(4, 15));
        const [last, hours] = [
            ["0421T233000", "0421T230000", "0421T223000", "0421T220000", "0421T213000", "0421T210000"],
            24,
        ];
        const hourly = Array.from({ length: hours }, (_, index) => `0421T${String(23 - index).padStart(2, "0")}3000`);
        const daily = ["0420", "0419", "0418", "0417", "0416", "0415"].map((day) => `${day}T233000`);
        // Weeks end on Sundays.
        const weekly = ["0419", "0412", "0405"].map((day) => `${day}T233000`);
        assert.deepEqual(left, [...new Set([...last, ...hourly, ...daily, ...weekly])].sort().reverse());
    });
});

describe("the publish step", () => {
    it("succeeds when the store denies deletion, because a retry would only add another backup", () => {
        const shell = new Shell(["backup/publish"]);
        const env = { WORK_DIR: shell.folder, DESTINATION: "/backup", TERMINATION_LOG: `${shell.folder}/verdict` };
        const { status, out } = shell.with(env).run(`
            step_begin() { :; }; store_open() { :; }; upload_manifest() { :; }; results_record_success() { echo verified; }
            facts_get() { echo same; }
            apply_retention() { STORE_ERROR=denied; return 1; }
            results_record_failure() { echo "$1: $2"; }
            main`);
        assert.equal(status, 0);
        assert.equal(out[0], "verified");
        const why = /^retention: .* is stored and verified, but expired backups were not deleted: denied/;
        assert.match(out[1]!, why);
        assert.match(fs.readFileSync(env.TERMINATION_LOG, "utf8"), why, "the termination message");
    });

    it("reports a failure when expired backups may remain because the store does not answer", () => {
        const shell = new Shell(["backup/publish"]);
        const retains = (code: string) =>
            shell.with({ WORK_DIR: shell.folder, DESTINATION: "/backup", TERMINATION_LOG: `${shell.folder}/verdict` })
                .run(`
            listings=0
            store_list() { listings=$((listings + 1)); echo old.db; }
            retention_expired() { echo old.db; }
            store_delete() { return 1; }
            ${code}
            if apply_retention new; then echo done; else echo failed; fi`).out;
        assert.deepEqual(retains("store_delete() { :; }"), ["done"]);
        assert.deepEqual(retains(""), ["failed"]);
        assert.deepEqual(retains("store_list() { listings=$((listings + 1)); [ $listings = 1 ]; }"), ["failed"]);
        assert.deepEqual(retains("store_list() { :; }"), ["done"], "another run deleted it");
    });
});

describe("the save step", () => {
    const saves = (code: string) => {
        const shell = new Shell(["backup/save"]);
        const env = { WORK_DIR: shell.folder, TERMINATION_LOG: `${shell.folder}/verdict`, POD_UID: "uid" };
        return shell
            .with(env)
            .run(`mkdir -p "$STATE_DIR"\nresults_record_failure() { echo "$1: $2"; }\n${code}`)
            .out.join();
    };

    it("distinguishes a CORRUPT alarm from a lost quorum", () => {
        const found = (serving: string) =>
            saves(`source_choose() { CTL_ERROR=unreachable; return 1; }
                query_is_wrong_password() { return 1; }
                clock_elapsed() { :; }
                etcd_serving() { ${serving}; }
                source_await`);
        assert.match(
            found('if [ "$1" = --ignore-corruption ]; then echo 0; fi'),
            /^corrupt: no snapshot was taken because alarm CORRUPT/,
        );
        assert.match(found(":"), /^no-source: /);
    });

    it("records the member's version, which differs from the image's while an upgrade waits", () => {
        const answer = '[{"Status":{"version":"3.5.33","dbSize":4096,"storageVersion":"3.5.0"}}]';
        assert.equal(
            saves(`query_etcd() { echo '${answer}'; }\nSOURCE=url\nsource_check_free_space\nfacts_get version`),
            "3.5.33",
        );
    });
});

describe("a terminated backup step", () => {
    it("lets rclone abort its upload", () => {
        const shell = new Shell(["backup/save"]);
        const env = { WORK_DIR: shell.folder, TERMINATION_LOG: `${shell.folder}/verdict`, POD_UID: "uid" };
        const { out } = shell.with(env).run(`
            mkdir -p "$STATE_DIR"
            results_record_failure() { echo "$1"; }
            sleep() { command sleep "$@"; }
            trap step_on_term TERM
            client='trap "echo aborted; exit 0" TERM; : >"$0"; while :; do sleep 0.1; done'
            (until [ -e "$STATE_DIR/runs" ]; do command sleep 0.1; done; kill $$) &
            step_run_bounded 30 sh -c "$client" "$STATE_DIR/runs"`);
        assert.deepEqual(out, ["aborted", "stopped"]);
    });
});
