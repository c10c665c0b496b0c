// Tests the explorer without a cluster: generating, printing and shrinking sequences, its totals, and its settings.
import assert from "node:assert/strict";
import * as fc from "fast-check";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";
import { ACTIONS } from "../../chaos/explore/actions";
import { generate } from "../../chaos/explore/generate";
import { known } from "../../chaos/explore/known";
import { copyWithout, REVERTED } from "../../chaos/explore/reverted";
import { parse, print, type Sequence } from "../../chaos/explore/sequence";
import { summarize } from "../../chaos/explore/report";
import { seedsToRun, settingsOf } from "../../chaos/explore/settings";
import { scriptNames, SCRIPTS } from "../../../tools/support/scripts";
import { environmentOf } from "../../../tools/cli/explore";
import { shrink } from "../../chaos/explore/shrink";

const textOf = (scratch: string, name: string) => fs.readFileSync(path.join(scratch, name), "utf8");
const seeds = fc.integer({ min: 0, max: 2 ** 31 });

describe("the sequence generator", () => {
    it("gives the same sequence for the same seed, and different ones for different seeds", async () => {
        await fc.assert(
            fc.property(seeds, (seed) => assert.deepEqual(generate(seed, ACTIONS), generate(seed, ACTIONS))),
        );
        const first = Array.from({ length: 50 }, (_, seed) => print(generate(seed, ACTIONS)));
        assert.equal(new Set(first).size, 50);
    });

    it("generates at least twelve actions, all from the action table", async () => {
        const names = new Set(ACTIONS.map(({ name }) => name));
        const check = (seed: number) => {
            const { steps } = generate(seed, ACTIONS);
            assert.ok(steps.length >= 12);
            assert.ok(steps.every(({ action }) => names.has(action)));
        };
        await fc.assert(fc.property(seeds, check));
    });

    it("uses every action sooner or later", () => {
        const used = Array.from({ length: 300 }, (_, seed) => generate(seed, ACTIONS).steps).flat();
        const names = new Set(used.map(({ action }) => action));
        assert.deepEqual(
            ACTIONS.map(({ name }) => name).filter((name) => !names.has(name)),
            [],
        );
    });

    it("generates sequences that survive printing and parsing", async () => {
        const same = (seed: number) => {
            const sequence = generate(seed, ACTIONS);
            assert.deepEqual(parse(`${print(sequence)}\n\n# another\n${print(sequence)}`), [sequence, sequence]);
        };
        await fc.assert(fc.property(seeds, same));
        assert.throws(() => parse("scale {} 0"), /size N/);
        assert.throws(() => parse("size 3\nscale 5"), /invalid step/);
    });
});

describe("shrinking a failing sequence", () => {
    const sequence = (letters: string): Sequence => ({
        size: 3,
        steps: [...letters].map((action) => ({ action, args: {}, pause: 0 })),
    });
    const letters = ({ steps }: Sequence) => steps.map(({ action }) => action).join("");

    it("finds the shortest sequence that still fails", async () => {
        const needs = (parts: string) => async (each: Sequence) =>
            new RegExp([...parts].join(".*")).test(letters(each));
        const alphabet = fc.stringMatching(/^[a-e]{1,16}$/);
        await fc.assert(
            fc.property(alphabet, fc.stringMatching(/^[a-e]{1,4}$/), async (text, parts) => {
                const fails = needs(parts);
                fc.pre(await fails(sequence(text)));
                assert.equal(letters(await shrink(sequence(text), fails)), parts);
            }),
        );
    });

    it("never tries a longer sequence or returns one that passes", async () => {
        const tried: string[] = [];
        const fails = async (each: Sequence) => {
            tried.push(letters(each));
            return letters(each).includes("d") || letters(each).length > 9;
        };
        const shortest = letters(await shrink(sequence("abcabcabcabd"), fails));
        assert.equal(shortest, "d");
        assert.ok(tried.every((each) => each.length < 12));
    });

    it("returns the shortest sequence so far when time runs out", async () => {
        let left = 3;
        const fails = async (each: Sequence) => letters(each).includes("d");
        const found = await shrink(sequence("aaaaaaad"), fails, () => left-- > 0);
        assert.ok(letters(found).includes("d"));
        assert.ok(letters(found).length > 1);
    });
});

describe("known.txt", () => {
    it("holds sequences that use only existing actions", () => {
        const known = parse(fs.readFileSync(path.join(__dirname, "../../chaos/explore/known.txt"), "utf8"));
        assert.ok(known.length >= 10);
        const names = new Set(ACTIONS.map(({ name }) => name));
        known.forEach(({ steps }) => steps.forEach(({ action }) => assert.ok(names.has(action), action)));
    });
});

describe("each fix in reverted.ts", () => {
    it("can be reverted in the shipped scripts, and has a regression sequence", () => {
        const scratch = fs.mkdtempSync(path.join(os.tmpdir(), "reverted-"));
        try {
            for (const each of REVERTED) {
                copyWithout(each, scratch);
                assert.equal(parse(known(each.fault)).length, 1);
                const changed = scriptNames().filter((name) => textOf(SCRIPTS, name) !== textOf(scratch, name));
                assert.deepEqual(changed, [...new Set(each.edits.map(([file]) => file))].sort());
            }
        } finally {
            fs.rmSync(scratch, { recursive: true });
        }
    });
});

describe("a run of the explorer", () => {
    const row = { actions: 2, acknowledged: 5, violations: [] };
    const violations = ["one", "two"].map((what) => ({ rule: "lost writes", what }));
    const rows = [
        { ...row, seed: 1, excused: "no quorum" },
        { ...row, seed: 2, violations },
        { ...row, seed: 4, excused: "no quorum" },
    ];

    it("skips the seeds that have passed, unless a seed is given", () => {
        const next = (seed?: string) => [...seedsToRun(settingsOf(environmentOf({ seed, count: "3" })), rows)];
        assert.deepEqual(next(), [2, 3, 5]);
        assert.deepEqual(next("1"), [1, 2, 3]);
    });

    it("stores no results of sequences from a file, which have no seeds of their own", () => {
        assert.ok(environmentOf({}).RESULTS_KEY);
        assert.equal(environmentOf({ sequence: "known.txt" }).RESULTS_KEY, undefined);
    });

    it("is limited by a count or by minutes", () => {
        assert.equal(settingsOf({ EXPLORE_SEED: "7" }).count, 1);
        assert.equal(settingsOf({ EXPLORE_SEED: "7", EXPLORE_MINUTES: "5" }).count, Infinity);
        assert.throws(() => settingsOf({ EXPLORE_MINUTES: "soon" }), /minutes: expected a number, got "soon"/);
    });

    it("ends with the totals", () => {
        assert.deepEqual(summarize(rows), [
            "3 sequences: 2 passed, 1 failed; 6 actions, 15 acknowledged writes",
            "2 needed a manual remediation: no quorum",
            "seed 2 failed: lost writes",
        ]);
    });
});
