// The fault matrix. `npm run test:all` runs the core cases. `npm run test:faults` runs all cases, and resumes a stopped run.
import * as fs from "fs";
import * as path from "path";

import { cacheDirectory } from "../../../tools/support/paths";
import { programOf } from "../../support/e2e/earlier-programs";
import { MATRIX } from "./matrix";
import type { Case } from "./case";
import { Records } from "./records";
import { describeFindings } from "./report";
import { World } from "./world";

const whole = process.env.FAULTS === "all";
/** A case that is selected by name runs even if it has passed before. */
const again = process.env.FAULTS_AGAIN === "yes";
const records = new Records(whole);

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
        records.passed(each, findings);
        console.log(`      ${describeFindings(each, findings)}`);
        if (each.alone) {
            await forget();
        }
    } catch (error) {
        records.failed(each, error as Error);
        const report = `${(error as Error).stack}\n${await shared?.stack.report()}`;
        // mocha prints it only at the end, which may be hours away.
        const file = cacheDirectory("fault-matrix", `${each.id}.txt`);
        fs.mkdirSync(path.dirname(file), { recursive: true });
        fs.writeFileSync(file, report);
        await forget();
        throw new Error(report);
    }
}

describe(whole ? "the fault matrix" : "the core of the fault matrix", () => {
    const cases = MATRIX.filter(({ core }) => whole || core);

    after(() => records.summary(cases).forEach((line) => console.log(`    ${line}`)));
    after(forget);

    for (const each of cases) {
        if (!each.unavailable?.() && (again || !records.has(each))) {
            it(`${each.id}: ${each.title}`, () => run(each));
        }
    }
});
