// Which backups expire, and which snapshots count as abandoned.
import assert from "node:assert/strict";
import * as fc from "fast-check";

import { groupBackups } from "../../../backup-restore/catalogue/names";
import { findAbandoned, findExpired } from "../../../backup-restore/catalogue/retention";
import { KEEP } from "../../../components/etcd-cluster/settings/formats/backup";

/** A backup name without an extension. */
const stemOf = (time: number, revision: number, pod: number) => {
    const stamp = new Date(time * 1000).toISOString().replaceAll(/[-:]|\.\d+/g, "");
    return `${stamp}-${revision}-${String(pod).padStart(8, "0")}-0000-4000-8000-000000000000`;
};
const both = (stem: string) => [`${stem}.db`, `${stem}.json`];
const revisionOf = (stem: string) => Number(stem.split("-")[1]);

/** The names that retention deletes after the backup `current`. */
function expired(names: string[], current: string, keep = KEEP): string[] {
    const backups = groupBackups(names.map((name) => ({ path: `a1/${name}`, size: 1 })));
    return findExpired(backups, current, keep).flatMap(({ files }) => files.map((file) => file.slice("a1/".length)));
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
    it("never deletes a backup that it must keep, whatever the directory contains", () => {
        fc.assert(
            fc.property(directories, ({ verified, names, foreign, keep, current }) => {
                const deleted = new Set(expired(names, current, keep));
                if (!verified.includes(current)) {
                    assert.equal(deleted.size, 0, "a listing without the current backup is unreliable");
                    return;
                }
                const left = verified.filter((stem) => both(stem).every((name) => !deleted.has(name)));
                assert.ok(left.includes(current));
                const timeOf = (stem: string) => stem.split("-")[0]!;
                const newest = verified
                    .toSorted((a, b) => timeOf(a).localeCompare(timeOf(b)) || revisionOf(a) - revisionOf(b))
                    .reverse();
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
        const aged = (seconds: number, pod: number) => stemOf(START + DAY - seconds, 5, pod);
        const [verified, old, young] = [aged(DAY, 1), aged(3 * HOUR + 1, 2), aged(3 * HOUR, 3)];
        const names = [
            ...both(verified),
            `${old}.db`,
            `${young}.db`,
            `${aged(DAY, 4)}.json`,
            "20260101T000000Z-1-a.db",
        ];
        assert.deepEqual(findAbandoned(names, (START + DAY) * 1000), [`${old}.db`]);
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
