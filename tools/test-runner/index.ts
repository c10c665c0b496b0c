/**
 * Runs the test tiers and prints the totals. The quick gate runs first, and the other tiers start only if it passes.
 * The last line of standard output is always "N passed, N failed". A tier that cannot run is listed above it, and fails
 * if CI=true. A tier in which no test ran fails too.
 */
import { buildMissing } from "./missing";
import { PLAN } from "./plan";
import { Stopping } from "./processes";
import { runQueue, type Run } from "./queue";
import { notReached, type Result } from "./result";
import { Screen } from "./screen";
import { noteSeconds } from "./seconds";
import { failedOf, summarize } from "./summary";
import type { Lane, Plan } from "./tier";

/** Runs the named tiers one after the other, or without names those of `npm test`. Returns the exit status. */
export async function runTests(names: string[], grep?: string, plan: Plan = PLAN): Promise<number> {
    const tiers = [...plan.gate, ...plan.rest, plan.extended ?? [], plan.apart ?? []].flat();
    const unknown = names.filter((name) => !tiers.some((tier) => tier.name === name));
    if (unknown.length > 0) {
        throw new Error(
            `there is no tier ${unknown.join(", ")}; there are ${tiers.map(({ name }) => name).join(", ")}`,
        );
    }
    const begun = Date.now();
    const run: Run = { screen: new Screen(), stopping: new Stopping(), grep, byName: names.length > 0 };
    const named = tiers.filter(({ name }) => names.includes(name));
    const results = await run.stopping.during(() => (run.byName ? runLane(named, run) : runAll(plan, run)));
    if (grep === undefined) {
        noteSeconds(results);
    }
    return summarize(results, Date.now() - begun, grep !== undefined);
}

/** Runs the gate, then the other tiers if it passed. Missing tools are built in the background meanwhile. */
async function runAll({ gate, rest }: Plan, run: Run): Promise<Result[]> {
    const tools = rest.flat().flatMap((tier) => (tier.unavailable() ? [] : (tier.tools ?? [])));
    const building = buildMissing([...new Set(tools)], run);
    try {
        const results = await sideBySide(gate, run);
        return failedOf(results) > 0
            ? [...results, ...rest.flat().map(({ name }) => notReached(name, "the gate has failed"))]
            : [...results, ...(await sideBySide(rest, run))];
    } finally {
        building.stop();
        await building.ended;
    }
}

async function sideBySide(lanes: Lane[], run: Run): Promise<Result[]> {
    return (await Promise.all(lanes.map((lane) => runLane(lane, run)))).flat();
}

function runLane(lane: Lane, run: Run): Promise<Result[]> {
    const queue = lane.map((tier) => ({ name: tier.name, tier, files: tier.files?.() }));
    return runQueue(queue, run);
}
