// Which backup or point of the archive a source selects, and what a refusal offers instead.
import assert from "node:assert/strict";
import { randomUUID } from "crypto";

import { formatPointName } from "../../../backup-restore/catalogue/names";
import { choose, listNewestPoints } from "../../../backup-restore/choice/choose";
import { offeringPreceding } from "../../../backup-restore/choice/damage";
import { describePoint } from "../../../backup-restore/choice/origin";
import { printPoint } from "../../../backup-restore/commands/queries";
import { BrokenSegment, Damage } from "../../../backup-restore/contents/segments";
import { chooseSource } from "../../../backup-restore/restore/source";
import { NotRestorable } from "../../../backup-restore/replay/target";
import { call, inStore } from "../../../backup-restore/store/client";
import { Failure } from "../../../backup-restore/support";
import { GeneratedHistory } from "../../support/archive/generated";
import { useMemoryStore } from "../../support/archive/memory-store";

const at = (hour: number) => Date.parse("2026-11-27T00:00:00Z") + hour * 3_600_000;
const iso = (hour: number) => new Date(at(hour)).toISOString();
const OURS = { namespace: "infra", stack: "etcd/prod" };
const THEIRS = { namespace: "apps", stack: "etcd/staging" };

describe("the choice of a source", () => {
    const store = useMemoryStore();

    /** Stores a backup, and returns its name. */
    function backup(directory: string, hour: number, revision: number, manifest: object = OURS, files = store.files) {
        const name = formatPointName({ time: at(hour), revision }, randomUUID());
        files.set(`${directory}/${name}.db`, Buffer.from("x"));
        files.set(`${directory}/${name}.json`, Buffer.from(JSON.stringify({ size: 1, revision, ...manifest })));
        return name;
    }

    /** Stores a history with a base at the first hour, and two revisions at each other one. */
    async function archive(clusterId: string, revision: number, [first, ...hours]: number[], owner = OURS) {
        const history = new GeneratedHistory(clusterId, revision, at(first!), (name, content) => {
            store.files.set(name, Buffer.from(content));
        });
        history.base(at(first!), "x", owner);
        for (const hour of hours) {
            await history.segment(at(hour));
        }
        return history;
    }

    const chosen = async (source: string, ids = "a1") => (await choose(source, ids.split(" "))).listed;
    const nameOf = async (source: string, ids?: string) => (await chosen(source, ids)).name;
    const revisionOf = async (source: string, ids?: string) => (await chosen(source, ids)).revision;

    /** Asserts a refusal, and that each name in it can be chosen. Returns their revisions. */
    async function offered(source: string, reason: RegExp, ids?: string): Promise<number[]> {
        const error = await chosen(source, ids).catch((failure: Error) => failure);
        assert.ok(error instanceof NotRestorable, JSON.stringify(error));
        assert.match(error.message, reason);
        assert.doesNotMatch(error.message, /recoverSnapshot/);
        const offer = error.message.replace(/^\S+ \(.*?\) cannot be restored/, "");
        const sources = offer.match(/(backup|archive):\d{8}T\d{6}Z-\d+-[0-9a-f-]{36}/g) ?? [];
        return Promise.all(sources.map((each) => revisionOf(each, ids)));
    }

    /** What a restore pod chooses. `ids` are the cluster's ID and its previous ones. */
    async function inPod(source: string, ids = "none", servingUrl?: string) {
        const [clusterId, ...previousIds] = ids.split(" ") as [string, ...string[]];
        process.env.POD_NAME = "restore";
        const situation = { clusterId, previousIds, servingUrl, hadHighRevisions: false };
        const { choice, newer, hasHighRevisions } = await chooseSource(source, situation);
        return { name: choice.listed.name, newer: newer ? `${newer.name} ${newer.clusterId}` : "", hasHighRevisions };
    }

    const remove = (pattern: RegExp) =>
        [...store.files.keys()].filter((name) => pattern.test(name)).forEach((name) => store.files.delete(name));

    describe("among backups", () => {
        beforeEach(() => [backup("a1", 3, 100), backup("a1", 4, 200)]);

        it("takes the newest that has a manifest, under either prefix", async () => {
            const unverified = backup("a1", 5, 900);
            store.files.delete(`a1/${unverified}.json`);
            store.files.set("a1/notes.txt", Buffer.of());
            assert.deepEqual(
                [await revisionOf("backup:latest"), await revisionOf("archive:latest", "none")],
                [200, 200],
            );
            assert.deepEqual(await offered(`backup:${unverified}`, /no verified backup named/), [200]);
            backup("a1", 4, 1000);
            assert.equal(await revisionOf("backup:latest"), 1000);
        });

        it("offers the backups around the time of a mistyped name, and not the newest one", async () => {
            const mistyped = backup("a1", 1, 50).replace("T010000Z", "T005959Z");
            assert.deepEqual(await offered(`backup:${mistyped}`, /no verified backup named/), [50]);
        });

        it("takes the newest up to a time, and a revision only if a backup has it", async () => {
            assert.deepEqual(
                [await revisionOf(`backup:${iso(4)}`), await revisionOf(`backup:${iso(3.999)}`)],
                [200, 100],
            );
            assert.equal(await revisionOf("backup:-1000"), 200);
            assert.equal(await revisionOf("backup:100"), 100);
            assert.deepEqual(await offered(`backup:${iso(2)}`, /no verified backup matches/), [100]);
            assert.deepEqual(await offered("backup:150", /no verified backup matches/), [100, 200]);
            assert.deepEqual(await offered(`archive:${iso(3.5)}`, /needs continuous backups/), [100, 200]);
        });

        it("refuses if times and revisions disagree", async () => {
            backup("a1", -100, 300);
            assert.deepEqual(await offered("backup:latest", /ambiguous/), [200, 300]);
            assert.deepEqual(await offered(`backup:${iso(4)}`, /ambiguous/), [200, 300]);
        });

        it("stays with the cluster's own IDs, the newest first", async () => {
            backup("b2", 50, 5000, THEIRS);
            assert.equal(await revisionOf("backup:latest"), 200);
            assert.equal(await revisionOf("backup:latest", "c3 a1"), 200);
            assert.equal(await revisionOf("backup:latest", "b2 a1"), 5000);
            assert.equal(await revisionOf(`backup:${iso(3.5)}`, "b2 a1"), 100);
            assert.deepEqual(await offered("backup:latest", /nothing of this cluster ID/, "c3"), [5000, 200]);
        });

        it("tells IDs apart that are the same number", async () => {
            backup("1e3", 3, 1);
            backup("1000", 4, 2);
            assert.equal(await revisionOf("backup:latest", "1e3"), 1);
        });

        it("knows the extensions of packed snapshots, and ignores other files", async () => {
            for (const [index, extension] of [".db.gz", ".db.enc", ".db.gz.enc", ".db.zip"].entries()) {
                const name = backup("a1", 10 + index, 300 + index);
                store.files.delete(`a1/${name}.db`);
                store.files.set(`a1/${name}${extension}`, Buffer.from("x"));
                assert.equal(await revisionOf("backup:latest"), 300 + Math.min(index, 2));
            }
            backup("a1/copy", 20, 400);
            backup("x", 20, 400);
            assert.equal(await revisionOf("backup:latest", "none"), 302);
        });

        it("refuses a damaged one, and offers the preceding one that is intact", async () => {
            store.files.set(`a1/${backup("a1", 5, 300)}.json`, Buffer.from("{"));
            backup("a1", 6, 350, { keyFingerprint: "lost" });
            backup("a1", 7, 400, { size: 7 });
            assert.deepEqual(
                await offered("backup:latest", /has 1 bytes instead of 7\. The preceding good point/),
                [200],
            );
        });

        it("never answers latest with a safety backup, and offers both sides of the rollback", async () => {
            const target = await nameOf("backup:100");
            const safety = backup("a1", 5, 300, { ...OURS, reason: `before a rollback to ${target}@a1` });
            for (const ids of ["a1", "none"]) {
                assert.deepEqual(await offered("backup:latest", /safety backup/, ids), [300, 100]);
            }
            assert.match((await chosen(`backup:${safety}`)).warning!, /safety backup/);
            backup("b2", 6, 1e9);
            assert.equal(await revisionOf("backup:latest", "none"), 1e9);
        });
    });

    describe("with an archive", () => {
        it("takes its end for latest, and a point for a time, under either prefix", async () => {
            await archive("a1", 100, [3, 4, 5]);
            backup("a1", 4.5, 102);
            for (const kind of ["backup", "archive"]) {
                for (const ids of ["a1", "none", "b2 a1"]) {
                    const latest = await chosen(`${kind}:latest`, ids);
                    assert.deepEqual([latest.kind, latest.revision], ["archive", 104]);
                    assert.equal(await nameOf(`${kind}:${latest.name}`, ids), latest.name);
                    assert.equal(await revisionOf(`${kind}:${iso(4.2)}`, ids), 102);
                    assert.equal(await revisionOf(`${kind}:103`, ids), 103);
                }
            }
        });

        it("refuses latest on the serving cluster that it records, and names the backup and its own end", async () => {
            await archive("a1", 100, [3, 4, 5]);
            const name = backup("a1", 4.5, 102);
            const both = new RegExp(`cluster serves.* backup:${name} .* archive:\\S+ \\(${iso(5)}, revision 104\\)`);
            for (const source of ["backup:latest", "archive:latest"]) {
                await assert.rejects(inPod(source, "a1", "url"), both);
                await assert.rejects(inPod(source, "b2 a1", "url"), both);
                await assert.rejects(printPoint(source, "a1"), both);
                assert.match((await inPod(source, "a1")).name, /-104-/);
            }
            assert.equal((await inPod(`backup:${name}`, "a1", "url")).name, name);
        });

        it("takes latest on a serving cluster if nothing was written since a backup", async () => {
            await archive("a1", 100, [3, 4]);
            await assert.rejects(inPod("backup:latest", "a1", "url"), /backup:\S+-100-/);
            backup("a1", 4, 102);
            assert.match((await inPod("backup:latest", "a1", "url")).name, /-102-/);
        });

        it("takes a backup that is newer than its end, unless that has a lower revision", async () => {
            await archive("a1", 100, [3, 4]);
            backup("a1", 5, 50);
            assert.deepEqual(await offered("backup:latest", /ambiguous/), [50, 102]);
            const name = backup("a1", 6, 500);
            assert.equal(await nameOf("archive:latest"), name);
        });

        it("takes a backup of a cluster without a write, whose name has the revision 0", async () => {
            await archive("a1", 1, [3]);
            const name = backup("a1", 4, 0);
            assert.equal((await inPod("backup:latest", "a1", "url")).name, name);
        });

        it("ignores a higher revision from before a volume rollback", async () => {
            backup("a1", 2, 900);
            await archive("a1", 100, [3, 4]);
            assert.equal(await revisionOf("backup:latest"), 102);
        });

        it("refuses a time or a revision outside its windows, and offers the nearest points", async () => {
            backup("a1", 1, 50);
            await archive("a1", 100, [3, 4]);
            await archive("a1", 200, [7, 8]);
            assert.deepEqual(await offered(`backup:${iso(2)}`, /before the oldest base/), [50, 100]);
            assert.deepEqual(await offered(`backup:${iso(5)}`, /in a gap/), [102, 200]);
            assert.deepEqual(await offered("archive:203", /after the last time or revision/), [202]);
            assert.deepEqual(await offered("archive:201", /nothing of this cluster ID/, "b2"), [201]);
        });

        it("refuses a revision that two histories have", async () => {
            await archive("a1", 100, [3, 4]);
            await archive("a1", 100, [5, 6]);
            assert.deepEqual(await offered("archive:101", /several histories/), [101, 101]);
        });

        it("refuses latest if a segment or a base is missing, also beside a backup", async () => {
            await archive("a1", 100, [3, 4, 5, 6]);
            remove(/\/103-104-/);
            assert.deepEqual(await offered("backup:latest", /latest writes cannot be restored/), [102]);
            backup("a1", 5.5, 104);
            assert.deepEqual(await offered("backup:latest", /latest writes cannot be restored/), [104]);
            backup("a1", 7, 106);
            assert.equal(await revisionOf("backup:latest"), 106);
            await archive("a1", 200, [8, 9]);
            remove(/Z-200-[^/]*\.db$/);
            assert.deepEqual(await offered("backup:latest", /latest writes cannot be restored/), [106]);
        });

        it("does not pass over a recovered cluster whose first base is missing", async () => {
            await archive("a1", 100, [3, 4]);
            await archive("b2", 1e9, [5, 6]);
            remove(/^b2\/[^/]*$/);
            assert.deepEqual(await offered("backup:latest", /latest writes cannot be restored/, "b2 a1"), [102]);
            assert.deepEqual(await offered("backup:latest", /needs a name|cannot be restored/, "none"), [102]);
        });

        it("does not undo a rollback through the archive's end, unless the cluster still has that ID", async () => {
            await archive("a1", 100, [3, 4, 4.1]);
            backup("a1", 4.05, 102, { ...OURS, reason: "before a rollback" });
            assert.deepEqual(await offered("backup:latest", /safety backup/, "none"), [104, 100]);
            assert.equal(await revisionOf("backup:latest"), 104);
        });

        it("offers the preceding point if the replay finds damage, but not if the store is down", async () => {
            backup("a1", 1, 50);
            await archive("a1", 100, [3, 4, 5, 6]);
            const choice = await choose("backup:latest", ["a1"]);
            const failing = (error: Error) => offeringPreceding(choice, () => Promise.reject(error));
            const [first, , third] = choice.archive.histories[0]!.segments;
            for (const [error, revision] of [
                [new BrokenSegment("damaged", third), 104],
                [new BrokenSegment("damaged", first), 100],
                [new Damage("segments differ"), 100],
                [new Failure("read-back", "the base is damaged"), 50],
            ] as const) {
                await assert.rejects(
                    failing(error),
                    new RegExp(`The preceding good point is .*, revision ${revision}\\)$`),
                );
            }
            await assert.rejects(failing(new Failure("store", "down")), { message: "down" });
        });

        it("warns about a history that later failed its verification", async () => {
            await archive("a1", 100, [3, 4]);
            new GeneratedHistory(
                "a1",
                200,
                at(5),
                (name, content) => store.files.set(name, Buffer.from(content)),
                "mismatch",
            );
            assert.match((await chosen("archive:101")).warning!, /failed its verification/);
            assert.equal((await chosen("archive:100")).warning, undefined);
        });
    });

    describe("in a new stack", () => {
        const latest = () => revisionOf("backup:latest", "none");
        const refused = () => offered("backup:latest", /several clusters named set/, "none");

        it("follows a cluster through its restores, also to a time under an earlier ID", async () => {
            await archive("a1", 100, [1, 2, 3], THEIRS);
            await archive("b2", 1e9, [4, 5], THEIRS);
            backup("c3", 6, 2e9, THEIRS);
            assert.equal(await latest(), 2e9);
            assert.equal(await revisionOf(`backup:${iso(2.5)}`, "none"), 102);
        });

        it("takes this stack's own data, which it once restored from another namespace", async () => {
            backup("a1", 1, 100, THEIRS);
            backup("b2", 2, 1e9);
            assert.equal(await latest(), 1e9);
        });

        it("refuses another stack's copy, and says whose each is", async () => {
            backup("a1", 1, 100);
            backup("b2", 2, 1e9, THEIRS);
            assert.deepEqual(await refused(), [1e9, 100]);
            await offered(
                "backup:latest",
                /namespace apps, stack etcd\/staging.*namespace infra, stack etcd\/prod/,
                "none",
            );
            assert.deepEqual(await offered(`backup:${iso(1.5)}`, /several clusters/, "none"), [100]);
        });

        it("refuses clusters that ran at the same time", async () => {
            await archive("a1", 100, [1, 2, 5]);
            await archive("b2", 1e9, [4, 6]);
            assert.deepEqual(await refused(), [1e9 + 2, 104]);
            await offered(`backup:${iso(1.5)}`, /several clusters/, "none");
        });

        it("refuses a cluster that started empty beside the backups of its stack", async () => {
            backup("a1", 1, 4007);
            backup("b2", 2, 1);
            assert.deepEqual(await refused(), [1, 4007]);
        });

        it("refuses two IDs whose manifests name no owner, but takes a single one", async () => {
            backup("a1", 1, 100, {});
            assert.equal(await latest(), 100);
            backup("b2", 2, 1e9, {});
            assert.deepEqual(await refused(), [1e9, 100]);
        });

        it("reports a newer point of another ID", async () => {
            const old = backup("a1", 1, 100);
            backup("a1", 2, 200);
            assert.equal((await inPod(`backup:${old}`)).newer, "");
            await archive("b2", 1e9, [3, 4]);
            assert.match((await inPod(`backup:${old}`)).newer, /^20261127T040000Z-1000000002-\S+ b2$/);
            assert.equal((await inPod("backup:latest")).newer, "");
            assert.equal((await inPod(`backup:${old}`, "b2")).newer, "");
        });
    });

    it("takes a cluster with another name only by a backup's name, and says whose it is", async () => {
        assert.deepEqual(await listNewestPoints(), []);
        await offered("backup:latest", /^there is no verified backup of set$/, "none");
        const name = backup("other/b2", 3, 7, { ...OURS, stack: "a b\u001b[2J" }, store.neighbors);
        await offered("backup:latest", /of set; the store has backups of other$/, "none");
        const point = await chosen(`backup:${name}`);
        assert.equal(point.isOwn, false);
        assert.equal(
            describePoint(point),
            `backup:${name}, revision 7 at 2026-11-27T03:00:00Z, of cluster other (ID b2, namespace infra, stack a?b?[2J)`,
        );
    });

    it("refuses a source without a prefix or a selector", async () => {
        for (const source of ["latest", "backup:", "backup:soon", "file:latest"]) {
            await offered(source, /is neither/);
        }
    });

    describe("with a source store", () => {
        it("means that store, but looks for a name in its own first", async () => {
            process.env.STORES = "own source";
            const safety = backup("a1", 9, 900);
            const name = backup("b2", 3, 100, THEIRS, store.source);
            const where = async (source: string) => {
                const { store: from, listed } = await choose(source, ["a1"]);
                return [from, listed.cluster, listed.name, listed.isOwn];
            };
            for (const selector of ["latest", iso(10), name]) {
                assert.deepEqual(await where(`backup:${selector}`), ["source", "production", name, false]);
            }
            assert.deepEqual(await where(`backup:${safety}`), ["own", "set", safety, true]);
            for (const life of ["none", "a1"]) {
                assert.equal((await inPod("backup:latest", life)).newer, `${safety} a1`);
            }
            backup("a1", 10, 1e14);
            assert.ok((await inPod("backup:latest")).hasHighRevisions);
            process.env.STORES = "source";
            assert.equal((await inPod("backup:latest")).newer, "");
        });

        it("takes the end of another cluster's archive for latest, also on a serving cluster", async () => {
            process.env.STORES = "own source";
            const history = new GeneratedHistory("b2", 100, at(3), (name, content) => {
                store.source.set(name, Buffer.from(content));
            });
            history.base(at(3), "x", THEIRS);
            await history.segment(at(4));
            assert.match((await inPod("backup:latest", "a1", "url")).name, /-102-/);
            await assert.rejects(inPod("backup:latest", "b2", "url"), /cluster serves/);
        });

        it("never writes there", async () => {
            const writes = [
                () => call("put", { target: "a1/file" }),
                () => call("delete", { paths: ["a1/file"] }),
                () => call("step", { step: "publish", directory: "work" }),
            ];
            for (const write of writes) {
                await assert.rejects(inStore("source", write), /is only read/);
            }
        });
    });

    it("shows whether clients may have seen revision 10^14, from any ID of the name", async () => {
        const name = backup("a1", 1, 27);
        const isHigh = async () => (await inPod(`backup:${name}`, "a1")).hasHighRevisions;
        backup("a1", 2, 1e14 - 1);
        backup("other/b2", 3, 1e14, OURS, store.neighbors);
        store.files.delete(`a1/${backup("a1", 4, 1e14)}.json`);
        assert.equal(await isHigh(), false);
        const high = backup("b2", 5, 1_795_000_000_000_000);
        assert.equal(await isHigh(), true);
        store.files.delete(`b2/${high}.json`);
        new GeneratedHistory("c3", 1e14, at(6), (file, content) => store.files.set(file, Buffer.from(content)));
        assert.equal(await isHigh(), true);
    });
});
