/** Takes mendings back, one at a time, and runs the sequence of each fault: the judge must find it again. */
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { inParallel } from "../../../tools/support/parallel";
import { known } from "./known";
import type { Records } from "./records";
import { copyWithout, REVERTED, type Reverted } from "./reverted";
import { BROKE_OFF, run } from "./run";
import { parse } from "./sequence";
import type { Settings } from "./settings";

/** Chance plays a part: a sequence meets its fault in most runs, not in all. */
const TRIES = 3;

/** Those that were not found, a line each. */
export async function takeBack(settings: Settings, records: Records, say: (line: string) => void): Promise<string[]> {
    const left = REVERTED.filter(({ fault }) => settings.reverted === "all" || settings.reverted === String(fault));
    if (left.length === 0) {
        throw new Error(`no mending of fault ${settings.reverted} can be taken back`);
    }
    const unseen: string[] = [];
    await inParallel(left, settings.jobs, async (each) => {
        if (!(await isSeen(each, records, say))) {
            unseen.push(`fault ${each.fault} is not seen: ${each.again}`);
        }
    });
    return unseen;
}

async function isSeen(each: Reverted, records: Records, say: (line: string) => void): Promise<boolean> {
    const { fault, again } = each;
    const scripts = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-reverted-"));
    try {
        copyWithout(each, scripts);
        for (let tries = 1; tries <= TRIES; tries++) {
            const { violations: all, report, seconds } = await run(parse(known(fault))[0]!, scripts);
            const violations = all.filter(({ rule }) => rule !== BROKE_OFF);
            const said = violations.map(({ rule, what }) => `${rule} (${what})`).join("; ");
            say(`fault ${fault}, ${seconds.toFixed(0)} s: ${said || (all.length > 0 ? BROKE_OFF : "nothing")}`);
            records.keepReport(`fault-${fault}`, report);
            if (violations.length > 0 || tries === TRIES) {
                records.keepTakenBack({ fault, again, violations });
                return violations.length > 0;
            }
        }
        return false;
    } finally {
        fs.rmSync(scripts, { recursive: true, force: true });
    }
}
