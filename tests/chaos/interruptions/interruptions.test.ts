// Sends SIGKILL at every kill point of the scripts. Each scenario runs once undisturbed to discover its points, and
// then once per point.
import assert from "node:assert/strict";
import { Suite, Test } from "mocha";
import * as os from "os";

import { inParallel } from "../../../tools/support/parallel";
import { Results } from "../../../tools/test-runner/results/store";
import "../../support/shell/environment";
import { Lane } from "./lane";
import { SCENARIOS, type Scenario } from "./scenarios";
import { summarize, type Row, type Verdict } from "./report";
import { sampleOf } from "./sample";

const whole = process.env.INTERRUPTIONS === "all";
const chosen = new RegExp(process.env.INTERRUPTIONS_GREP ?? "");
const key = process.env.RESULTS_KEY;
const results = new Results<Row>(key);
/** The kill points by scenario. */
const discovered = new Results<string[]>(key && `${key}-points`);
const isDone = (scenario: string, point: string) =>
    (results.get(`${scenario}: ${point}`)?.verdict ?? "fail") !== "fail";
if (SCENARIOS.every(({ id }) => discovered.get(id)?.every((point) => isDone(id, point)))) {
    results.clear();
    discovered.clear();
}
/** How many runs may miss a point. A pod misses it when another pod does the work first. */
const ATTEMPTS = 3;

/** For the summary: the total number of points in the selected scenarios, and how many this run covers. */
const sum = { points: 0, now: 0 };

/** Runs mostly wait, so several clusters fit on one CPU. The sample uses one job to leave CPU for the other tiers. */
const JOBS = whole ? Number(process.env.INTERRUPTIONS_JOBS ?? 2 * os.availableParallelism()) : 1;
const lanes = Array.from({ length: JOBS }, () => new Lane());

async function kill(lane: Lane, scenario: Scenario, point: string): Promise<void> {
    const answer = (verdict: Verdict, reason?: string) =>
        results.set(`${scenario.id}: ${point}`, { scenario: scenario.id, point, verdict, reason });
    try {
        for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
            if ((await lane.goThrough(scenario, point)).struck) {
                return answer("pass");
            }
        }
    } catch (error) {
        answer("fail", (error as Error).message.split("\n")[0]);
        throw error;
    }
    // The sampled scenarios have no races between pods, so a missed point is a failure there.
    assert.ok(whole, `no pod reached "${point}" in ${ATTEMPTS} runs`);
    answer("not reached");
    console.log(`      NOT REACHED: no pod reached "${point}" in ${ATTEMPTS} runs`);
}

/** Filters out the points that another scenario covers. */
function ownPoints({ from, besides }: Scenario, points: string[]): string[] {
    const elsewhere = new Set(besides && discovered.get(besides));
    const begin = from ? points.findIndex((point) => from.test(point)) : 0;
    const own = points.slice(begin).filter((point) => !elsewhere.has(point));
    assert.ok(begin >= 0 && own.length > 0, "the scenario has no points");
    return own;
}

/** Adds a test for each point of a scenario, and starts the runs. */
function define(scenario: Scenario, suite: Suite): void {
    const all = discovered.get(scenario.id)!;
    const wanted = whole ? all.filter((point) => chosen.test(`${scenario.id}: ${point}`)) : sampleOf(all);
    const open = wanted.filter((point) => !isDone(scenario.id, point));
    sum.points += all.length;
    sum.now += open.length;
    const known = wanted.length - open.length;
    console.log(
        `    ${scenario.id}: ${open.length} of ${all.length} points run now${known ? `, ${known} have an answer from an earlier run` : ""}`,
    );
    // Runs start in test order, so each test's run exists by the time the previous test ends.
    const runs = new Map<string, Promise<void>>();
    void inParallel(open, JOBS, (point, job) => {
        const run = kill(lanes[job]!, scenario, point);
        runs.set(point, run);
        return run.catch(() => undefined);
    });
    open.forEach((point) =>
        suite.addTest(new Test(point, () => runs.get(point) ?? assert.fail("the run was not started"))),
    );
}

/** A pattern that starts with a scenario's ID skips the other scenarios and keeps their results. */
const named = SCENARIOS.find(({ id }) => new RegExp(`^\\^${id}(:|$)`).test(chosen.source));
const taken = named ? [named] : SCENARIOS.filter(({ inSample }) => whole || inSample);

describe(whole ? "SIGKILL at every point" : "SIGKILL at a sample of all points", () => {
    after(() => Promise.all(lanes.map((lane) => lane.forget())));
    after(() => {
        const left = SCENARIOS.filter((scenario) => !taken.includes(scenario)).map(({ id }) => id);
        const rest = left.length > 0 ? `; of ${left.join(", ")} none: npm test -- interruptions runs everything` : "";
        console.log(`    ${sum.now} of ${sum.points} points of ${taken.map(({ id }) => id).join(", ")} ran${rest}`);
        if (whole) {
            summarize(discovered.values().flat().length, results.values()).forEach((line) =>
                console.log(`    ${line}`),
            );
        }
    });

    for (const scenario of taken) {
        describe(`${scenario.id}: ${scenario.title}`, () => {
            const killed = describe("killed", () => {});
            it("completes without a kill", async () => {
                if (!discovered.get(scenario.id)) {
                    const { points } = await lanes[0]!.goThrough(scenario);
                    discovered.set(scenario.id, ownPoints(scenario, points));
                }
                define(scenario, killed);
            });
        });
    }
});
