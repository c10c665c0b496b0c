// Which backups are too old, and what the steps of a backup make of answers: the shipped functions, in the pods' shell.
import assert from "assert";
import * as fs from "fs";
import * as fc from "fast-check";

import { Shell } from "../support/shell/functions";

/** Names without an ending, as the steps make them. */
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

/** What is to be deleted of these names once `made` is there. */
function tooOld(names: string[], made: string, keep?: Keep): string[] {
    const shell = new Shell(["backup/lib/retention"]).has("data/names", names.join("\n"));
    if (keep) {
        const env = Object.entries(keep).map(([span, count]) => [`KEEP_${span.toUpperCase()}`, String(count)]);
        shell.with(Object.fromEntries(env) as Record<string, string>);
    }
    const { out, status, said } = shell.run(`retention_expired ${made} <"$DATA_ROOT/names"`);
    assert.equal(status, 0, said);
    return out;
}

const HOUR = 3600;
const DAY = 24 * HOUR;
const START = Date.UTC(2026, 1, 20) / 1000;

/** A folder as it may be: clocks that are wrong, several of one second, files without a manifest and the other way round, others' files. */
const folders = fc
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
            // Less than is allowed: the newest is kept all the same.
            last: fc.integer({ min: 0, max: 8 }),
            hourly: fc.integer({ min: 0, max: 30 }),
            daily: fc.integer({ min: 0, max: 9 }),
            weekly: fc.integer({ min: 0, max: 5 }),
        }),
        made: fc.nat(),
    })
    .map(({ runs, inOrder, foreign, keep, made }) => {
        const sorted = inOrder ? [...runs].sort((a, b) => a.hours - b.hours || a.seconds - b.seconds) : runs;
        let revision = 1;
        const stems = sorted.map(({ hours, seconds, grows }, pod) =>
            stemOf(START + hours * HOUR + seconds, (revision += grows), pod),
        );
        const proven = stems.filter((_, index) => sorted[index]!.has === "both");
        const names = stems.flatMap((stem, index) => {
            const { has } = sorted[index]!;
            return has === "both" ? both(stem) : [`${stem}.${has}`];
        });
        return { proven, names: [...names, ...foreign], foreign, keep, made: stems[made % stems.length]! };
    });

describe("retention", () => {
    it("deletes nothing that it must keep, whatever lies there", function () {
        this.timeout(120_000);
        fc.assert(
            fc.property(folders, ({ proven, names, foreign, keep, made }) => {
                const gone = new Set(tooOld(names, made, keep));
                if (!proven.includes(made)) {
                    assert.equal(gone.size, 0, "the one just made is not there: the list is not to be trusted");
                    return;
                }
                const left = proven.filter((stem) => both(stem).every((name) => !gone.has(name)));
                assert.ok(left.includes(made));
                const newest = [...proven].sort().reverse();
                newest.slice(0, Math.max(1, keep.last)).forEach((stem) => assert.ok(left.includes(stem), stem));
                assert.ok(left.some((stem) => revisionOf(stem) === Math.max(...proven.map(revisionOf))));
                foreign.forEach((name) => assert.ok(!gone.has(name), name));
                [...gone].forEach((name) => assert.ok(names.includes(name), name));
                const unproven = names.filter(
                    (name) => !proven.includes(name.slice(0, -5)) && !proven.includes(name.slice(0, -3)),
                );
                unproven.forEach((name) => assert.ok(!gone.has(name), name));
                // A manifest goes before its file.
                const order = [...gone];
                proven
                    .filter((stem) => gone.has(`${stem}.db`))
                    .forEach((stem) => assert.ok(order.indexOf(`${stem}.json`) < order.indexOf(`${stem}.db`), stem));
                const most = keep.last + keep.hourly + keep.daily + keep.weekly + 2;
                assert.ok(left.length <= most, `${left.length} are left`);
                // Once it was done there is nothing to do.
                const rest = names.filter((name) => !gone.has(name));
                assert.deepEqual(tooOld(rest, made, keep), []);
            }),
            { numRuns: 150, seed: 20240229 },
        );
    });

    it("takes a file without a manifest for one that nobody is going to prove when it is three hours old", () => {
        const now = stemOf(START + DAY, 9, 0);
        const aged = (seconds: number, pod: number) => stemOf(START + DAY - seconds, 5, pod);
        const [proven, old, young] = [aged(DAY, 1), aged(3 * HOUR + 1, 2), aged(3 * HOUR, 3)];
        const names = [...both(proven), `${old}.db`, `${young}.db`, `${aged(DAY, 4)}.json`, "20260101T000000Z-1-a.db"];
        const shell = new Shell(["backup/lib/retention"]).has("data/names", names.join("\n"));
        assert.deepEqual(shell.run(`retention_abandoned ${now}.db <"$DATA_ROOT/names"`).out, [`${old}.db`]);
    });

    it("keeps the newest, whether a clock that is wrong or the revision tells which that is, and the one just made", () => {
        const [time, revision, made, other] = [
            stemOf(START + 3 * DAY, 1, 1),
            stemOf(START + DAY, 5, 2),
            stemOf(START, 2, 3),
            stemOf(START + 2 * DAY, 3, 4),
        ] as const;
        const names = [time, revision, made, other].flatMap(both);
        const nothing = { last: 0, hourly: 0, daily: 0, weekly: 0 };
        assert.deepEqual(tooOld(names, made, nothing), both(other).reverse());
    });

    it("keeps the newest of each hour, day and week", () => {
        // Every half an hour for sixty days; the last is a Tuesday at 23:30.
        const end = Date.UTC(2026, 3, 21, 23, 30) / 1000;
        const stems = Array.from({ length: 60 * 48 }, (_, index) => stemOf(end - index * 1800, 9000 - index, index));
        const gone = new Set(tooOld(stems.flatMap(both), stems[0]!));
        const left = stems.filter((stem) => !gone.has(`${stem}.db`)).map((stem) => stem.slice(4, 15));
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

describe("the last step of a backup", () => {
    it("does not fail when the store lets nothing be deleted, for another try would only make another backup", () => {
        const shell = new Shell(["backup/publish"]);
        const env = { WORK_DIR: shell.folder, DESTINATION: "/backup", VERDICT: `${shell.folder}/verdict` };
        const { status, out } = shell.with(env).run(`
            step_begin() { :; }; store_open() { :; }; write_manifest() { :; }; results_record_success() { echo proven; }
            facts_get() { echo same; }
            apply_retention() { STORE_ERROR=denied; return 1; }
            results_record_failure() { echo "$1: $2"; }
            main`);
        assert.equal(status, 0);
        assert.equal(out[0], "proven");
        const why = /^retention: .* is there and proven, and what is too old was not deleted: denied/;
        assert.match(out[1]!, why);
        assert.match(fs.readFileSync(env.VERDICT, "utf8"), why, "what kubectl describe shows of the pod");
    });

    it("tells when what is too old may still be there, because the store does not answer", () => {
        const shell = new Shell(["backup/publish"]);
        const retains = (code: string) =>
            shell.with({ WORK_DIR: shell.folder, DESTINATION: "/backup", VERDICT: `${shell.folder}/verdict` }).run(`
            looks=0
            store_list() { looks=$((looks + 1)); echo old.db; }
            retention_expired() { echo old.db; }
            store_delete() { return 1; }
            ${code}
            if apply_retention new; then echo done; else echo told; fi`).out;
        assert.deepEqual(retains("store_delete() { :; }"), ["done"]);
        assert.deepEqual(retains(""), ["told"]);
        assert.deepEqual(retains("store_list() { looks=$((looks + 1)); [ $looks = 1 ]; }"), ["told"]);
        assert.deepEqual(retains("store_list() { :; }"), ["done"], "somebody else deleted it");
    });
});

describe("the first step of a backup", () => {
    const saves = (code: string) => {
        const shell = new Shell(["backup/save"]);
        const env = { WORK_DIR: shell.folder, VERDICT: `${shell.folder}/verdict`, POD_UID: "uid" };
        return shell
            .with(env)
            .run(`mkdir -p "$STATE_DIR"\nresults_record_failure() { echo "$1: $2"; }\n${code}`)
            .out.join();
    };

    it("says so when members serve and one of them may hold wrong data: that is no lost quorum", () => {
        const found = (serving: string) =>
            saves(`source_choose() { CTL_ERROR=nobody; return 1; }
                query_is_wrong_password() { return 1; }
                clock_elapsed() { :; }
                etcd_serving() { ${serving}; }
                source_await`);
        assert.match(
            found('if [ "${DESPITE_CORRUPT:-no}" = yes ]; then echo 0; fi'),
            /^corrupt: members serve, and alarm/,
        );
        assert.match(found(":"), /^no-source: /);
    });

    it("notes the version of the member, which is not that of the image while an upgrade waits", () => {
        const answer = '[{"Status":{"version":"3.5.33","dbSize":4096,"storageVersion":"3.5.0"}}]';
        assert.equal(
            saves(`query_etcd() { echo '${answer}'; }\nSOURCE=url\nsource_check_free_space\nfact version`),
            "3.5.33",
        );
    });
});

describe("a step of a backup that is ended from outside", () => {
    it("lets the store's client take back what it was sending", () => {
        const shell = new Shell(["backup/save"]);
        const env = { WORK_DIR: shell.folder, VERDICT: `${shell.folder}/verdict`, POD_UID: "uid" };
        const { out } = shell.with(env).run(`
            mkdir -p "$STATE_DIR"
            results_record_failure() { echo "$1"; }
            sleep() { command sleep "$@"; }
            trap step_on_term TERM
            client='trap "echo taken back; exit 0" TERM; : >"$0"; while :; do sleep 0.1; done'
            (until [ -e "$STATE_DIR/runs" ]; do command sleep 0.1; done; kill $$) &
            step_run_bounded 30 sh -c "$client" "$STATE_DIR/runs"`);
        assert.deepEqual(out, ["taken back", "stopped"]);
    });
});
