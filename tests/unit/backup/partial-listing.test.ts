// A question lists only a part of the archive. It must get the answer that a listing of everything would give.
import assert from "node:assert/strict";

import * as fc from "fast-check";

import { groupHistories, type Contents } from "../../../backup-restore/catalogue/histories";
import { groupBackups } from "../../../backup-restore/catalogue/names";
import { findWindows } from "../../../backup-restore/catalogue/windows";
import { findInListing } from "../../../backup-restore/choice/choose";
import { listAround, listOutline, type Archive } from "../../../backup-restore/contents/archive";
import { fetchAllUsable } from "../../../backup-restore/contents/usable";
import { candidateBases } from "../../../backup-restore/replay/point";
import { parseTarget } from "../../../backup-restore/replay/target";
import { GeneratedHistory } from "../../support/archive/generated";
import { useMemoryStore } from "../../support/archive/memory-store";

const MINUTE = 60_000;
const HOUR = 3_600_000;
const START = Date.parse("2026-01-01T00:00:00Z");

const answer = (archive: Archive, selector: string, clusterId: string) =>
    findInListing({ ...archive, flaws: [] }, `archive:${selector}`, [clusterId]).then(
        (point) =>
            `${point.name} at ${point.time} from ${"history" in point ? candidateBases(point)[0]!.name : "a backup"}`,
        (error: Error) => error.message,
    );

const windows = (histories: Contents[]) => histories.flatMap(findWindows).map(({ from, to }) => [from, to]);

const event = fc.tuple(
    fc.constantFrom(
        ...Array(12).fill("segment"),
        "base",
        "base",
        "base",
        "hole",
        "damaged base",
        "rollback",
        "restore",
    ),
    fc.constantFrom(5000, 4 * MINUTE, 25 * MINUTE, 3 * HOUR, 30 * HOUR),
);

describe("a partial listing of the archive", () => {
    const memory = useMemoryStore();
    const { files } = memory;
    const store = (name: string, content: string | Buffer) => void files.set(name, Buffer.from(content));

    async function everything(): Promise<Archive> {
        const all = Array.from(files, ([name, { length }]) => ({ path: name, size: length }));
        return { histories: await fetchAllUsable(groupHistories(all)), backups: groupBackups(all) };
    }

    it("gives the same points, refusals and windows as a whole one", async () => {
        const answers: string[] = [];
        const seeds = Number(process.env.LISTING_SEEDS ?? 10);
        for (const events of await fc.sample(fc.noBias(fc.array(event, { minLength: 40, maxLength: 40 })), {
            seed: 1,
            numRuns: seeds,
        })) {
            files.clear();
            let time = START;
            let id = 10;
            let history = new GeneratedHistory(`${id}`, 100, time, store);
            const selectors = ["latest"];
            for (const [index, [kind, pause]] of events.entries()) {
                time += pause;
                if (kind === "rollback" || kind === "restore") {
                    id += Number(kind === "restore");
                    history = new GeneratedHistory(`${id}`, history.revision - 5, time, store, "diverged");
                }
                if (kind === "hole") {
                    history.revision += 2;
                } else {
                    await (kind === "segment"
                        ? history.segment(time)
                        : history.base(time, kind === "damaged base" ? "" : "x"));
                }
                const near = [new Date(time - 500), new Date(time + 2000), history.revision, history.revision - 1][
                    index % 4
                ]!;
                selectors.push(near instanceof Date ? near.toISOString() : String(near));
            }
            const whole = await everything();
            for (const selector of selectors) {
                answers.push(await answer(whole, selector, `${id}`));
                assert.equal(
                    await answer(await listAround(parseTarget(selector)), selector, `${id}`),
                    answers.at(-1),
                    selector,
                );
            }
            assert.deepEqual(windows(await listOutline()), windows(whole.histories));
            assert.deepEqual(windows(await listOutline(0)), windows(whole.histories));
        }
        for (const kind of [/ from /, /in a gap/, /Under another cluster ID/, /before the oldest/]) {
            assert.ok(
                answers.some((each) => kind.test(each)),
                String(kind),
            );
        }
    });

    it("lists a few hours of a month for a point, and none for the windows while its notes are recent", async () => {
        const history = new GeneratedHistory("a1", 1, START, store);
        for (let hour = 0; hour < 720; hour++) {
            history.base(START + hour * HOUR);
            await history.segment(START + hour * HOUR + MINUTE, false);
        }
        const count = async (question: () => Promise<unknown>) => (
            (memory.listedSegments = 0),
            await question(),
            memory.listedSegments
        );
        for (const selector of ["latest", "500", new Date(START + 300 * HOUR).toISOString()]) {
            assert.ok((await count(() => listAround(parseTarget(selector)))) <= 5, selector);
        }
        assert.deepEqual([await count(() => listOutline(0)), await count(listOutline)], [720, 0]);
        files.delete([...files.keys()].find((name) => /\/500-501-/.test(name))!);
        assert.equal(windows(await listOutline()).length, 2);
    });
});
