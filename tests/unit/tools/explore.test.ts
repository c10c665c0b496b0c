// Tests the explorer without a cluster: generating, printing and shrinking sequences, its records, and its settings.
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
import { finishedSeeds, Records } from "../../chaos/explore/records";
import { scriptsHash } from "../../chaos/explore/scripts-hash";
import { SAMPLE, seedsToRun, settingsOf } from "../../chaos/explore/settings";
import { scriptNames, SCRIPTS } from "../../../tools/support/scripts";
import { environmentOf } from "../../../tools/cli/explore";
import { cacheDirectory } from "../../../tools/support/paths";
import { shrink } from "../../chaos/explore/shrink";

const textOf = (scratch: string, name: string) => fs.readFileSync(path.join(scratch, name), "utf8");
const seeds = fc.integer({ min: 0, max: 2 ** 31 });

describe("the sequence generator", () => {
    it("gives the same sequence for the same seed, and different ones for different seeds", () => {
        fc.assert(fc.property(seeds, (seed) => assert.deepEqual(generate(seed, ACTIONS), generate(seed, ACTIONS))));
        const first = Array.from({ length: 50 }, (_, seed) => print(generate(seed, ACTIONS)));
        assert.equal(new Set(first).size, 50);
    });

    it("generates at least twelve actions, all from the action table", () => {
        const names = new Set(ACTIONS.map(({ name }) => name));
        const check = (seed: number) => {
            const { steps } = generate(seed, ACTIONS);
            assert.ok(steps.length >= 12);
            assert.ok(steps.every(({ action }) => names.has(action)));
        };
        fc.assert(fc.property(seeds, check));
    });

    it("uses every action sooner or later", () => {
        const used = Array.from({ length: 300 }, (_, seed) => generate(seed, ACTIONS).steps).flat();
        const names = new Set(used.map(({ action }) => action));
        assert.deepEqual(
            ACTIONS.map(({ name }) => name).filter((name) => !names.has(name)),
            [],
        );
    });

    it("generates sequences that survive printing and parsing", () => {
        const same = (seed: number) => {
            const sequence = generate(seed, ACTIONS);
            assert.deepEqual(parse(`${print(sequence)}\n\n# another\n${print(sequence)}`), [sequence, sequence]);
        };
        fc.assert(fc.property(seeds, same));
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
            fc.asyncProperty(alphabet, fc.stringMatching(/^[a-e]{1,4}$/), async (text, parts) => {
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

describe("the explorer's records", () => {
    const row = { actions: 2, acknowledged: 5, violations: [] };
    const scratch = fs.mkdtempSync(path.join(os.tmpdir(), "explore-"));
    after(() => fs.rmSync(scratch, { recursive: true }));

    it("let the next run skip finished seeds and fill the gaps first", () => {
        const directory = path.join(scratch, "resumed");
        const next = () => [...seedsToRun({ seed: 1, count: 3, done: finishedSeeds(directory) })];
        assert.deepEqual(next(), [1, 2, 3]);
        const records = new Records({ directory, isResumable: true });
        [3, 9, 4].forEach((seed) => records.keep({ ...row, seed }));
        new Records({ directory, isResumable: false }).keep({ ...row, seed: 1 });
        assert.deepEqual(next(), [1, 2, 5]);
    });

    it("are totalled over all runs, using the last result of each seed", () => {
        const directory = path.join(scratch, "summed");
        const open = (isResumable = true) => new Records({ directory, isResumable });
        const violations = ["one", "two"].map((what) => ({ rule: "lost writes", what }));
        open().keep({ ...row, seed: 1, violations });
        open().keep({ ...row, seed: 2, violations });
        open().keep({ ...row, seed: 1, excused: "no quorum" });
        const last = open();
        last.keep({ ...row, seed: 3, excused: "no quorum" });
        assert.deepEqual(last.summary(), [
            "3 sequences: 2 passed, 1 failed; 6 actions, 15 acknowledged writes",
            "2 needed a manual remediation: no quorum",
            "seed 2 failed: lost writes",
            `reports: ${directory}`,
        ]);
        assert.match(open(false).summary()[0]!, /^0 sequences/);
    });

    it("are keyed by the member scripts, ignoring comments and other scripts", () => {
        const copy = path.join(scratch, "scripts");
        fs.cpSync(SCRIPTS, copy, { recursive: true });
        const change = (file: string, from: RegExp, to: string) => {
            const text = fs.readFileSync(path.join(copy, file), "utf8");
            assert.match(text, from);
            fs.writeFileSync(path.join(copy, file), text.replace(from, to));
            return scriptsHash(copy);
        };
        const before = scriptsHash(copy);
        assert.equal(change("backup/lib/store.sh", /\n/, "\necho other\n"), before);
        assert.equal(change("rollout/rollout.sh", /^set -eu$/m, "set -u"), before);
        assert.equal(change("member/bootstrap/join.sh", /^# join_step: .*\n/m, "# something else\n\n"), before);
        assert.notEqual(change("member/bootstrap/adoption.sh", /echo --learner/, ""), before);
    });
});

describe("the explorer's settings", () => {
    it("default to the sample, and otherwise follow the command line", () => {
        const defined = Object.entries(settingsOf({})).filter(([, value]) => value !== undefined);
        const sample = {
            ...SAMPLE,
            done: [],
            minutes: Infinity,
            jobs: 2,
            shrinkMinutes: 0,
            isResumable: false,
            isSample: true,
        };
        assert.deepEqual(Object.fromEntries(defined), sample);
        assert.equal(settingsOf({ EXPLORE_SEED: "7" }).count, 1);
        assert.equal(settingsOf({ EXPLORE_SEED: "7", EXPLORE_MINUTES: "5" }).count, Infinity);
        assert.throws(() => settingsOf({ EXPLORE_MINUTES: "soon" }), /minutes: expected a number, got "soon"/);
        assert.deepEqual(environmentOf({ scripts: "/x", count: "2" }), {
            EXPLORE_SEED: "1",
            EXPLORE_COUNT: "2",
            EXPLORE_DIRECTORY: cacheDirectory("exploration", "others"),
            SCRIPTS_UNDER_TEST: "/x",
        });
    });

    it("make a run resumable only for generated sequences on the shipped scripts or a commit", () => {
        const saved = (...args: Parameters<typeof environmentOf>) => {
            const { directory, isResumable } = settingsOf({ ...environmentOf(...args), EXPLORE_SEQUENCE: undefined });
            return [path.relative(cacheDirectory("exploration"), directory!), isResumable];
        };
        assert.deepEqual(saved({ seed: "5" }), [scriptsHash(), true]);
        assert.deepEqual(saved({ scripts: "/x", seed: "5" }, "abc"), ["abc", true]);
        assert.deepEqual(saved({ scripts: "/x" }), ["others", false]);
        assert.deepEqual(saved({ sequence: "known.txt" }), [scriptsHash(), false]);
    });
});
