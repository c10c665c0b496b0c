// The fault matrix. `npm test -- all` runs the core cases. `npm test -- faults` runs all cases, and resumes a stopped run.
import { Results, saveReport } from "../../../tools/test-runner/results/store";
import { programOf } from "../../support/e2e/earlier-programs";
import { MATRIX } from "./matrix";
import type { Case } from "./case";
import { describeFindings, summarize, type Row } from "./report";
import { World } from "./world";

const whole = process.env.FAULTS === "all";
/** A case that is selected by name runs even if it has passed before. */
const again = process.env.FAULTS_AGAIN === "yes";
const results = new Results<Row>(process.env.RESULTS_KEY);
const isDone = ({ id, unavailable }: Case) => results.get(id)?.verdict === "pass" || unavailable?.() !== undefined;
if (!again && MATRIX.every(isDone)) {
    results.clear();
}

/** The cluster of the previous case, if that case passed. */
let shared: World | undefined;

async function worldOf({ settings = { replicas: 3 }, alone, commit }: Case): Promise<World> {
    if (shared && !alone && JSON.stringify(shared.settings) === JSON.stringify(settings)) {
        return shared.again();
    }
    await forget();
    return (shared = await World.make(settings, commit && (await programOf(commit))));
}

async function forget(): Promise<void> {
    const { stack } = shared ?? {};
    shared = undefined;
    await stack?.remove();
}

async function run(each: Case): Promise<void> {
    try {
        const world = await worldOf(each);
        const findings = await world.judged(each.id, each.quiet ?? false, each.run);
        results.set(each.id, { id: each.id, verdict: "pass", operations: findings.operations });
        console.log(`      ${describeFindings(each, findings)}`);
        if (each.alone) {
            await forget();
        }
    } catch (error) {
        results.set(each.id, { id: each.id, verdict: "fail", reason: (error as Error).message.split("\n")[0] });
        const report = `${(error as Error).stack}\n${await shared?.stack.report()}`;
        saveReport(`faults-${each.id}`, report);
        await forget();
        throw new Error(report);
    }
}

describe(whole ? "the fault matrix" : "the core of the fault matrix", () => {
    const cases = MATRIX.filter(({ core }) => whole || core);

    after(() => summarize(cases, results).forEach((line) => console.log(`    ${line}`)));
    after(forget);

    for (const each of cases) {
        if (!each.unavailable?.() && (again || !isDone(each))) {
            it(`${each.id}: ${each.title}`, () => run(each));
        }
    }
});
