// The parts of the explorer that need no cluster: what a seed makes, how a sequence is printed and made shorter, and what the oracle says.
import assert from "assert";
import * as fc from "fast-check";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { ACTIONS } from "../../chaos/explore/actions";
import { byDesign, wasDisturbed } from "../../chaos/explore/design";
import { generate } from "../../chaos/explore/generate";
import { History, type Ack, type ListSeen } from "../../chaos/explore/history";
import {
    refusedRequest,
    setAsideUnproven,
    staleRequest,
    unprovenEntry,
    wantedRemoved,
} from "../../chaos/explore/oracle-members";
import { divergence, lostWrites, secondCluster } from "../../chaos/explore/oracle-writes";
import { known } from "../../chaos/explore/known";
import { copyWithout, REVERTED } from "../../chaos/explore/reverted";
import { parse, print, type Sequence } from "../../chaos/explore/sequence";
import { finishedSeeds, Records } from "../../chaos/explore/records";
import { scriptsHash } from "../../chaos/explore/scripts-hash";
import { SAMPLE, seedsToRun, settingsOf } from "../../chaos/explore/settings";
import { scriptNames, SCRIPTS } from "../../support/shell/directory";
import { environmentOf } from "../../../tools/cli/explore";
import { cacheDirectory } from "../../../tools/support/paths";
import { shrink } from "../../chaos/explore/shrink";
import type { Violation } from "../../chaos/explore/violation";

const textOf = (folder: string, name: string) => fs.readFileSync(path.join(folder, name), "utf8");
const seeds = fc.integer({ min: 0, max: 2 ** 31 });
const rules = (found: Violation[]) => found.map(({ rule }) => rule);

describe("what a seed makes", () => {
    it("is the same sequence every time, and another for another seed", () => {
        fc.assert(fc.property(seeds, (seed) => assert.deepEqual(generate(seed, ACTIONS), generate(seed, ACTIONS))));
        const first = Array.from({ length: 50 }, (_, seed) => print(generate(seed, ACTIONS)));
        assert.equal(new Set(first).size, 50);
    });

    it("has twelve actions or more, all of the table", () => {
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

    it("is read as it was printed", () => {
        const same = (seed: number) => {
            const sequence = generate(seed, ACTIONS);
            assert.deepEqual(parse(`${print(sequence)}\n\n# another\n${print(sequence)}`), [sequence, sequence]);
        };
        fc.assert(fc.property(seeds, same));
        assert.throws(() => parse("scale {} 0"), /size N/);
        assert.throws(() => parse("size 3\nscale 5"), /no step/);
    });
});

describe("a sequence that fails", () => {
    const sequence = (letters: string): Sequence => ({
        size: 3,
        steps: [...letters].map((action) => ({ action, args: {}, pause: 0 })),
    });
    const letters = ({ steps }: Sequence) => steps.map(({ action }) => action).join("");

    it("becomes the shortest one that still does", async () => {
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

    it("never grows, and never becomes one that passes", async () => {
        const tried: string[] = [];
        const fails = async (each: Sequence) => {
            tried.push(letters(each));
            return letters(each).includes("d") || letters(each).length > 9;
        };
        const shortest = letters(await shrink(sequence("abcabcabcabd"), fails));
        assert.equal(shortest, "d");
        assert.ok(tried.every((each) => each.length < 12));
    });

    it("is as short as it came when there is no time left", async () => {
        let left = 3;
        const fails = async (each: Sequence) => letters(each).includes("d");
        const found = await shrink(sequence("aaaaaaad"), fails, () => left-- > 0);
        assert.ok(letters(found).includes("d"));
        assert.ok(letters(found).length > 1);
    });
});

const SECOND = 1000;
const putBack = (at: number, pod: number, member: string) => ({ at, pod, member, epoch: 1, unseen: false });
const ack = (key: string, seconds: number, more: Partial<Ack> = {}): Ack => ({
    key,
    pod: 0,
    begin: seconds * SECOND - 10,
    end: seconds * SECOND,
    cluster: "c1",
    revision: seconds,
    ...more,
});
const reading = (keys: Set<string>, seconds = 1000) => ({ from: seconds * SECOND, keys });
const list = (seconds: number, pod: number, ids: string[], cluster = "c1"): ListSeen => ({
    at: seconds * SECOND,
    pod,
    cluster,
    members: ids.map((id) => ({ id, ordinal: Number(id.slice(1)) % 10, learner: false })),
});

/** What was seen of three members that serve: m0, m1, m2. */
function seen(): History {
    const history = new History();
    history.wanted.push({ at: 0, replicas: 3, up: [0, 1, 2] });
    for (const pod of [0, 1, 2]) {
        history.disks.push({ at: 0, pod, member: `m${pod}`, wal: true, life: "" });
        history.lists.push(list(10, pod, ["m0", "m1", "m2"]));
    }
    return history;
}

/** A recovery from pod 2 was asked for, and carried out. */
function recovered(history: History, seconds: number, more: { snapshot?: number; stale?: boolean } = {}): void {
    const request = `2 r1${more.snapshot === undefined ? "" : " file"}`;
    history.asked.push({ at: (seconds - 20) * SECOND, pod: 2, request, stale: false, ...more });
    history.disks.push({ at: seconds * SECOND, pod: 2, member: "m2", wal: true, life: request });
}

describe("acknowledged writes", () => {
    it("are lost when they are not there", () => {
        const history = seen();
        history.acks.push(ack("a", 1), ack("b", 2));
        assert.deepEqual(lostWrites(history, reading(new Set(["a", "b"]))), []);
        assert.deepEqual(rules(lostWrites(history, reading(new Set(["a"])))), ["lost writes"]);
    });

    it("are not looked for in what was read before", () => {
        const history = seen();
        history.acks.push(ack("a", 1), ack("while it was read", 5));
        assert.deepEqual(lostWrites(history, reading(new Set(["a"]), 4)), []);
        assert.deepEqual(rules(lostWrites(history, reading(new Set(["a"]), 6))), ["lost writes"]);
    });

    it("may be lost once a quorum's disks are gone, but not later ones", () => {
        const history = seen();
        history.acks.push(ack("a", 1), ack("b", 50));
        history.gone.push({ at: 20 * SECOND, why: "test" });
        assert.deepEqual(lostWrites(history, reading(new Set(["b"]))), []);
        assert.deepEqual(rules(lostWrites(history, reading(new Set(["a"])))), ["lost writes"]);
    });

    it("may be lost by a recovery, but for those that the survivor had, and those after it", () => {
        const history = seen();
        recovered(history, 40);
        history.acks.push(ack("other", 30), ack("survivor", 30, { pod: 2 }), ack("later", 50, { pod: 2 }));
        assert.deepEqual(lostWrites(history, reading(new Set(["survivor", "later"]))), []);
        assert.deepEqual(rules(lostWrites(history, reading(new Set(["later"])))), ["lost writes"]);
        assert.deepEqual(rules(lostWrites(history, reading(new Set(["survivor"])))), ["lost writes"]);
    });

    it("of before a snapshot are in it", () => {
        const history = seen();
        recovered(history, 40, { snapshot: 20 * SECOND });
        history.acks.push(ack("before", 10), ack("after", 30));
        assert.deepEqual(lostWrites(history, reading(new Set(["before"]))), []);
        assert.deepEqual(rules(lostWrites(history, reading(new Set([])))), ["lost writes"]);
    });

    it("may be lost that the overtaken life took while it could not know", () => {
        const history = seen();
        recovered(history, 40);
        history.spans.push({ pod: 0, how: "frozen", from: 10 * SECOND, to: 60 * SECOND });
        history.acks.push(ack("soon", 70));
        assert.deepEqual(lostWrites(history, reading(new Set())), []);
        history.acks.push(ack("late", 200));
        assert.deepEqual(rules(lostWrites(history, reading(new Set()))), ["lost writes"]);
    });
});

describe("one cluster", () => {
    it("is two when two IDs acknowledge side by side", () => {
        const history = seen();
        history.acks.push(ack("a", 1), ack("b", 5, { cluster: "c2" }), ack("c", 9, { cluster: "c2" }));
        assert.deepEqual(secondCluster(history), []);
        history.acks.push(ack("d", 10));
        assert.deepEqual(rules(secondCluster(history)), ["two clusters"]);
        const disk = { at: 9.5 * SECOND, pod: 0, member: "m0", epoch: 1 };
        history.rolledBack.push({ ...disk, unseen: false });
        assert.deepEqual(rules(secondCluster(history)), ["two clusters"]);
        history.rolledBack.push({ ...disk, unseen: true });
        assert.deepEqual(secondCluster(history), [], "its disk is one from before, and nobody can see it");
    });

    it("may be overtaken for as long as it cannot know", () => {
        const history = seen();
        recovered(history, 40, { snapshot: SECOND });
        history.spans.push({ pod: 0, how: "frozen", from: 10 * SECOND, to: 60 * SECOND });
        history.acks.push(ack("a", 1), ack("b", 45, { pod: 2, cluster: "c2" }), ack("c", 70));
        assert.deepEqual(secondCluster(history), []);
        history.acks.push(ack("d", 92));
        assert.deepEqual(rules(secondCluster(history)), ["two clusters"]);
    });

    it("may come back for a moment when nothing but the marker tells of the recovery", () => {
        const history = seen();
        recovered(history, 40, { snapshot: SECOND });
        history.acks.push(ack("a", 1), ack("b", 68, { pod: 2, cluster: "c2" }), ack("c", 70));
        history.killed.push({ at: 41 * SECOND, pod: 2 });
        assert.deepEqual(rules(secondCluster(history)), ["two clusters"], "the request tells of it");
        history.withdrawn.push(42 * SECOND);
        assert.deepEqual(secondCluster(history), []);
        const killed = history.killed.pop()!;
        assert.deepEqual(rules(secondCluster(history)), ["two clusters"], "its pod tells of it");
        history.killed.push(killed);
        history.acks.push(ack("d", 102));
        assert.deepEqual(rules(secondCluster(history)), ["two clusters"], "the moment is over");
    });

    it("has one history", () => {
        const history = seen();
        history.acks.push(ack("a", 1), ack("b", 2));
        assert.deepEqual(divergence(history), []);
        history.acks.push(ack("c", 9, { revision: 2 }));
        assert.deepEqual(rules(divergence(history)), ["divergence"]);
        const disk = { at: 5 * SECOND, pod: 0, member: "m0", epoch: 1 };
        history.rolledBack.push({ ...disk, unseen: false });
        assert.deepEqual(rules(divergence(history)), ["divergence"]);
        history.rolledBack.push({ ...disk, unseen: true });
        assert.deepEqual(divergence(history), [], "its disk is one from before, and nobody can see it");
    });
});

describe("members and their data", () => {
    it("enter the list with a disk that can be written", () => {
        const history = seen();
        history.spans.push({ pod: 2, how: "unwritable", from: 20 * SECOND, to: 60 * SECOND });
        history.lists.push(list(30, 0, ["m0", "m1", "m2"]), list(32, 0, ["m0", "m1"]));
        assert.deepEqual(unprovenEntry(history), []);
        history.lists.push(list(34, 0, ["m0", "m1", "m12"]));
        assert.deepEqual(rules(unprovenEntry(history)), ["unproven entry"]);
    });

    it("stay in the list while they are wanted and have their data", () => {
        const gone = (change: (history: History) => void) => {
            const history = seen();
            change(history);
            history.lists.push(list(20, 0, ["m0", "m1"]));
            return rules(wantedRemoved(history));
        };
        assert.deepEqual(
            gone(() => undefined),
            ["wanted member removed"],
        );
        assert.deepEqual(
            gone(({ disks }) => disks.push({ at: 15 * SECOND, pod: 2, member: "", wal: false, life: "" })),
            [],
        );
        assert.deepEqual(
            gone(({ wanted }) => wanted.push({ at: 12 * SECOND, replicas: 2, up: [0, 1, 2] })),
            [],
        );
        assert.deepEqual(
            gone(({ rolledBack }) => rolledBack.push(putBack(12 * SECOND, 2, "m2"))),
            [],
        );
    });

    it("keep their data unless somebody else's list is without them", () => {
        const history = seen();
        history.setAsides.push({ at: 20 * SECOND, pod: 2, member: "m2" });
        assert.deepEqual(rules(setAsideUnproven(history)), ["set aside without proof"]);
        history.lists.push(list(18, 2, ["m0", "m1"]));
        assert.deepEqual(rules(setAsideUnproven(history)), ["set aside without proof"]);
        history.lists.push(list(19, 1, ["m0", "m1"]));
        assert.deepEqual(setAsideUnproven(history), []);
    });

    it("give up what a volume had earlier, if others serve", () => {
        const history = seen();
        history.setAsides.push({ at: 20 * SECOND, pod: 2, member: "m2" });
        history.rolledBack.push(putBack(19 * SECOND, 2, "m2"));
        assert.deepEqual(setAsideUnproven(history), []);
        history.lists.splice(0);
        assert.deepEqual(rules(setAsideUnproven(history)), ["set aside without proof"]);
    });

    it("give their data up for that of a recovery, even if nobody but they joined it", () => {
        const history = seen();
        history.setAsides.push({ at: 42 * SECOND, pod: 0, member: "m0" });
        recovered(history, 50);
        assert.deepEqual(rules(setAsideUnproven(history)), ["set aside without proof"], "it came later");
        const earlier = seen();
        earlier.setAsides.push({ at: 42 * SECOND, pod: 0, member: "m0" });
        recovered(earlier, 40);
        assert.deepEqual(setAsideUnproven(earlier), []);
    });

    it("recover on a person's word only", () => {
        const history = seen();
        recovered(history, 40);
        assert.deepEqual(staleRequest(history), []);
        history.asked[0]!.stale = true;
        assert.deepEqual(rules(staleRequest(history)), ["stale request"]);
    });

    it("come up from a snapshot that was left in the config, where no disk has data", () => {
        const judged = (request: string, { wal = false, isSetAside = false } = {}) => {
            const history = new History();
            history.asked.push({ at: SECOND, pod: 0, request, stale: true });
            history.disks.push({ at: 0, pod: 1, member: "", wal, life: "" });
            history.disks.push({ at: 3 * SECOND, pod: 0, member: "", wal: true, life: request });
            history.setAsides.push({ at: isSetAside ? 2 * SECOND : 0, pod: 0, member: "m0" });
            return rules(staleRequest(history));
        };
        assert.deepEqual(judged("0 r1 snapshot.db"), []);
        assert.deepEqual(judged("0 r1 snapshot.db", { wal: true }), ["stale request"]);
        assert.deepEqual(judged("0 r1 snapshot.db", { isSetAside: true }), ["stale request"]);
        assert.deepEqual(judged("0 r1"), ["stale request"]);
    });

    it("recover no more once a quorum has objected, as far as the marker remembers it", () => {
        const history = seen();
        recovered(history, 40);
        const [{ request } = { request: "" }] = history.asked;
        history.refused.set(request, 41 * SECOND);
        assert.deepEqual(refusedRequest(history), []);
        history.refused.set(request, 30 * SECOND);
        assert.deepEqual(rules(refusedRequest(history)), ["refused request"]);
        history.markerChanged = true;
        assert.deepEqual(refusedRequest(history), []);
    });
});

describe("a state that a person must end", () => {
    const rest = (statuses: string[], held: string[], change: (history: History) => void = () => undefined) => {
        const history = seen();
        change(history);
        return byDesign({ history, statuses, holds: (_ordinal, member) => held.includes(member) });
    };

    it("is one lost disk of three only when another member had left before, unseen", () => {
        const hasLeft = ({ voted, lastList }: History) => voted.set(lastList!, lastList!.members.slice(0, 2));
        assert.equal(rest([], ["m1", "m2"]), undefined);
        assert.match(rest([], ["m1", "m2"], hasLeft) ?? "", /disks of a quorum/);
        assert.equal(rest([], ["m0", "m1"], hasLeft), undefined);
    });

    it("is a lost quorum, or data of another cluster", () => {
        assert.match(rest(["2: REFUSED: the volume of x"], ["m0", "m1", "m2"]) ?? "", /another cluster/);
        assert.match(rest([], ["m0"]) ?? "", /disks of a quorum/);
        assert.match(
            rest([], ["m0", "m1", "m2"], ({ rolledBack }) =>
                rolledBack.push(putBack(0, 0, "m0"), putBack(0, 1, "m1")),
            ) ?? "",
            /put back/,
        );
    });

    it("is the one that stays of two, killed in the second in which the other left", () => {
        const alone = "0: NOT READY: member m0 has no leader; see 'No leader'.";
        const killed = (second: number, replicas = 1, status = alone) =>
            rest([status], ["m0", "m1"], (history) => {
                const last = history.lastList!;
                history.wanted.push({ at: 90 * SECOND, replicas, up: [0, 1, 2] });
                history.lists.push({ ...last, at: 100 * SECOND, members: last.members.slice(0, 2) });
                history.killed.push({ at: second * SECOND, pod: 0 });
            });
        assert.match(killed(101) ?? "", /the only other one left/);
        assert.equal(killed(95), undefined);
        assert.equal(killed(105), undefined);
        assert.equal(killed(101, 2), undefined);
        assert.equal(killed(101, 1, "0: WAITING"), undefined);
    });

    it("is one of four that has lost a disk, where the others are killed in the second in which one left", () => {
        const killed = (pods: number[], { held = ["m0", "m2", "m3"], replicas = 3, second = 101 } = {}) =>
            rest(["0: NOT READY: member m0 has no leader; see 'No leader'."], held, (history) => {
                history.wanted.push({ at: 90 * SECOND, replicas, up: [0, 1, 2, 3] });
                history.lists.push(list(100, 0, ["m0", "m1", "m2", "m3"]));
                history.killed.push(...pods.map((pod) => ({ at: second * SECOND, pod })));
            });
        assert.match(killed([0, 2]) ?? "", /all others were killed/);
        assert.equal(killed([0]), undefined);
        assert.equal(killed([0, 2], { second: 110 }), undefined);
        assert.equal(killed([0, 2], { replicas: 4 }), undefined);
        assert.equal(killed([0, 1, 2], { held: ["m0", "m1", "m2", "m3"] }), undefined);
    });

    it("is one where all that are wanted were put back, whoever else may still be in the last list", () => {
        const held = "HELD: the volume of set-0 was rolled back";
        assert.match(rest([held], ["m0", "m1", "m2"]) ?? "", /put back/);
        assert.equal(rest([held, "member m1 is up"], ["m0", "m1", "m2"]), undefined);
    });

    it("is over for a disk that was put back once another member's data is on it", () => {
        const change = ({ rolledBack }: History) => rolledBack.push(putBack(0, 0, "m9"), putBack(0, 1, "m9"));
        assert.equal(
            rest([], ["m0", "m1", "m2"], (history) => void change(history)),
            undefined,
        );
    });

    it("is none while a quorum has its data", () => {
        assert.equal(rest(["2: NOT READY: no leader"], ["m0", "m1"]), undefined);
    });
});

describe("members that are to leave", () => {
    const disturbed = (up: number, change: (history: History) => void = () => undefined) => {
        const history = seen();
        history.wanted.push({ at: 20 * SECOND, replicas: 1, up: [0, 1, 2].slice(0, up) });
        change(history);
        return wasDisturbed(history);
    };

    it("manage to while a majority is up and nothing else happens", () => {
        assert.equal(disturbed(2), false);
        assert.equal(
            disturbed(2, ({ killed }) => killed.push({ at: 18 * SECOND, pod: 2 })),
            false,
            "a dead leaver is no excuse",
        );
        assert.equal(
            disturbed(2, ({ killed }) => killed.push({ at: 14 * SECOND, pod: 0 })),
            false,
        );
        const over = { pod: 0, how: "frozen", from: 0, to: 19 * SECOND };
        assert.equal(
            disturbed(2, ({ spans }) => spans.push(over)),
            false,
        );
        assert.equal(
            disturbed(0, ({ wanted }) => void wanted.pop()),
            false,
            "nobody is to leave",
        );
    });

    it("may not when there is none, or somebody is killed or cut off then", () => {
        assert.equal(disturbed(1), true);
        assert.equal(
            disturbed(2, ({ killed }) => killed.push({ at: 19 * SECOND, pod: 0 })),
            true,
            "it has not served again by then",
        );
        assert.equal(
            disturbed(3, ({ killed }) => killed.push({ at: 21 * SECOND, pod: 0 })),
            true,
        );
        assert.equal(
            disturbed(3, ({ spans }) => spans.push({ pod: 0, how: "frozen", from: 0 })),
            true,
        );
        assert.equal(
            disturbed(3, ({ spans }) => spans.push({ pod: 0, how: "cut", from: 0, to: 21 * SECOND })),
            true,
        );
    });
});

describe("what is known", () => {
    it("is kept as sequences that can be run", () => {
        const known = parse(fs.readFileSync(path.join(__dirname, "../../chaos/explore/known.txt"), "utf8"));
        assert.ok(known.length >= 10);
        const names = new Set(ACTIONS.map(({ name }) => name));
        known.forEach(({ steps }) => steps.forEach(({ action }) => assert.ok(names.has(action), action)));
    });
});

describe("a mending", () => {
    it("can be taken back in the shipped scripts, and has a sequence", () => {
        const folder = fs.mkdtempSync(path.join(os.tmpdir(), "reverted-"));
        try {
            for (const each of REVERTED) {
                copyWithout(each, folder);
                assert.equal(parse(known(each.fault)).length, 1);
                const changed = scriptNames().filter((name) => textOf(SCRIPTS, name) !== textOf(folder, name));
                assert.deepEqual(changed, [...new Set(each.edits.map(([file]) => file))].sort());
            }
        } finally {
            fs.rmSync(folder, { recursive: true });
        }
    });
});

describe("what ran", () => {
    const row = { actions: 2, acknowledged: 5, violations: [] };
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), "explore-"));
    after(() => fs.rmSync(folder, { recursive: true }));

    it("is skipped by the next run, which fills the gaps first", () => {
        const directory = path.join(folder, "resumed");
        const next = () => [...seedsToRun({ seed: 1, count: 3, done: finishedSeeds(directory) })];
        assert.deepEqual(next(), [1, 2, 3]);
        const records = new Records({ directory, isResumable: true });
        [3, 9, 4].forEach((seed) => records.keep({ ...row, seed }));
        new Records({ directory, isResumable: false }).keep({ ...row, seed: 1 });
        assert.deepEqual(next(), [1, 2, 5]);
    });

    it("is summed up over all runs, with the last result of each seed", () => {
        const directory = path.join(folder, "summed");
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

    it("is of the scripts that a member runs, whatever becomes of comments and of other scripts", () => {
        const copy = path.join(folder, "scripts");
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
        assert.equal(change("member/bootstrap/join.sh", /^# join: .*\n/m, "# something else\n\n"), before);
        assert.notEqual(change("member/bootstrap/adoption.sh", /echo --learner/, ""), before);
    });
});

describe("what a run is told", () => {
    it("is the sample without anything, and what the command says", () => {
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
        assert.throws(() => settingsOf({ EXPLORE_MINUTES: "soon" }), /minutes: a number is wanted, not "soon"/);
        assert.deepEqual(environmentOf({ scripts: "/x", count: "2" }), {
            EXPLORE_SEED: "1",
            EXPLORE_COUNT: "2",
            EXPLORE_DIRECTORY: cacheDirectory("exploration", "others"),
            SCRIPTS_UNDER_TEST: "/x",
        });
    });

    it("is resumable for generated sequences on the shipped scripts or on those of a commit", () => {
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
