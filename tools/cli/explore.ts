/**
 * `npm run test:explore -- --seed N --minutes M`: random sequences of faults and wishes against the scripts. Without `--seed` it takes those
 * that have not run on these scripts. `--count` instead of minutes, `--jobs` side by side, `--sequence FILE` instead of what a seed makes,
 * `--shrink` minutes to make each failing one shorter, `--scripts` a folder with other scripts than the shipped ones, or the commit that they
 * are of, `--reverted` the number of a fault, or `all`, to take its mending back.
 */
import { execFileSync } from "child_process";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { seedsOf } from "../../tests/chaos/explore/rows";
import { scriptsHash } from "../../tests/chaos/explore/scripts-hash";
import { sandboxUnavailable } from "../../tests/support/shell/sandbox";
import { withLock } from "../support/lock";
import { cacheDirectory, CHECKOUT } from "../support/paths";
import { runAlone } from "../test-runner/processes";
import { exploration } from "../test-runner/tiers";

interface Options {
    seed?: string;
    count?: string;
    minutes?: string;
    jobs?: string;
    sequence?: string;
    shrink?: string;
    scripts?: string;
    reverted?: string;
}

export async function explore(options: Options): Promise<number> {
    const reason = sandboxUnavailable();
    if (reason) {
        throw new Error(reason);
    }
    const { scripts } = options;
    const isCommit = scripts !== undefined && !fs.existsSync(scripts);
    const folder = isCommit ? scriptsOf(scripts) : scripts;
    try {
        const prepared = await exploration(
            environmentOf({ ...options, scripts: folder }, isCommit ? scripts : undefined),
        );
        return await withLock(cacheDirectory("exploration", "lock"), "the exploration", () => runAlone(prepared));
    } finally {
        if (isCommit) {
            fs.rmSync(folder!, { recursive: true });
        }
    }
}

/** The scripts of a commit, in a folder of their own. */
function scriptsOf(commit: string): string {
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-scripts-"));
    const place = `${commit}:components/etcd-cluster/scripts`;
    const archive = execFileSync("git", ["archive", place], { cwd: CHECKOUT, maxBuffer: 1 << 26 });
    execFileSync("tar", ["-x", "-C", folder], { input: archive });
    return folder;
}

/** What tests/chaos/explore/settings.ts reads. `commit`: that the scripts are of, if they are not ours; what others come to is no record. */
export function environmentOf(options: Options, commit?: string): NodeJS.ProcessEnv {
    const { scripts, sequence, count, minutes, jobs, shrink, reverted } = options;
    const name = scripts === undefined ? scriptsHash() : commit;
    const kept = sequence === undefined ? name : undefined;
    const given: NodeJS.ProcessEnv = {
        EXPLORE_SEED: options.seed ?? "1",
        EXPLORE_DONE: options.seed === undefined && kept !== undefined ? seedsOf(kept).join() : undefined,
        EXPLORE_COUNT: count,
        EXPLORE_MINUTES: minutes,
        EXPLORE_JOBS: jobs,
        EXPLORE_SHRINK: shrink,
        EXPLORE_SEQUENCE: sequence && path.resolve(sequence),
        EXPLORE_REVERTED: reverted,
        EXPLORE_KEPT: kept,
        EXPLORE_REPORTS: cacheDirectory("exploration", name ?? "others"),
        SCRIPTS_UNDER_TEST: scripts && path.resolve(scripts),
    };
    return Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined));
}
