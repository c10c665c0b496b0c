/** Tests the checker: reverts one fix at a time and runs the regression sequence of that bug, which must then fail. */
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { inParallel } from "../../../tools/support/parallel";
import { saveReport } from "../../../tools/test-runner/results/store";
import { known } from "./known";
import { copyWithout, REVERTED, type Reverted } from "./reverted";
import { BROKE_OFF, run } from "./run";
import { parse } from "./sequence";
import type { Settings } from "./settings";

/** A sequence depends on timing, so it triggers its bug in most runs but not in all. */
const TRIES = 3;

/** Returns a line for each reverted fix that the checker missed. */
export async function checkReverted(settings: Settings, say: (line: string) => void): Promise<string[]> {
    const chosen = REVERTED.filter(({ fault }) => settings.reverted === "all" || settings.reverted === String(fault));
    if (chosen.length === 0) {
        throw new Error(`reverted.ts has no fix for fault ${settings.reverted}`);
    }
    const missed: string[] = [];
    await inParallel(chosen, settings.jobs, async (each) => {
        if (!(await isDetected(each, say))) {
            missed.push(`fault ${each.fault} was not detected: ${each.again}`);
        }
    });
    say(`${chosen.length} reverted fixes: ${chosen.length - missed.length} detected, ${missed.length} missed`);
    return missed;
}

async function isDetected(each: Reverted, say: (line: string) => void): Promise<boolean> {
    const { fault } = each;
    const scripts = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-reverted-"));
    try {
        copyWithout(each, scripts);
        for (let tries = 1; tries <= TRIES; tries++) {
            const { violations: all, report, seconds } = await run(parse(known(fault))[0]!, scripts);
            const violations = all.filter(({ rule }) => rule !== BROKE_OFF);
            const found = violations.map(({ rule, what }) => `${rule} (${what})`).join("; ");
            say(`fault ${fault}, ${seconds.toFixed(0)} s: ${found || (all.length > 0 ? BROKE_OFF : "no violation")}`);
            saveReport(`explore-fault-${fault}`, report);
            if (violations.length > 0) {
                return true;
            }
        }
        return false;
    } finally {
        fs.rmSync(scripts, { recursive: true, force: true });
    }
}
