/**
 * `npm run test:explore`: runs random fault sequences against the scripts.
 *
 *     --seed N               the first seed; without it, the run takes the seeds that have not run on these scripts yet
 *     --minutes M            how long to run
 *     --count N              how many sequences to run
 *     --jobs N               how many sequences run in parallel
 *     --sequence FILE        runs the sequences in a file instead of generated ones
 *     --shrink MINUTES       the time limit for shortening each failing sequence
 *     --scripts DIR|COMMIT   tests other scripts than the shipped ones
 *     --reverted N|all       reverts the fix of a known bug, and expects the checker to detect it
 */
import { execFileSync } from "child_process";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { finishedSeeds } from "../../tests/chaos/explore/records";
import { scriptsHash } from "../../tests/chaos/explore/scripts-hash";
import { sandboxUnavailable } from "../test-runner/sandbox";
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
    const directory = isCommit ? scriptsOf(scripts) : scripts;
    try {
        // Format 1 reads recovery requests and the initial size from other places, so its results would be meaningless.
        if (directory !== undefined && !fs.existsSync(path.join(directory, "lib"))) {
            throw new Error(`--scripts: ${scripts} has no lib/ directory. The explorer cannot run format 1 scripts.`);
        }
        const prepared = await exploration(
            environmentOf({ ...options, scripts: directory }, isCommit ? scripts : undefined),
        );
        return await withLock(cacheDirectory("exploration", "lock"), "the exploration", () => runAlone(prepared));
    } finally {
        if (isCommit) {
            fs.rmSync(directory!, { recursive: true });
        }
    }
}

/** Extracts the scripts of a commit into a temporary directory. */
function scriptsOf(commit: string): string {
    const directory = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-scripts-"));
    const place = `${commit}:components/etcd-cluster/scripts`;
    const archive = execFileSync("git", ["archive", place], { cwd: CHECKOUT, maxBuffer: 1 << 26 });
    execFileSync("tar", ["-x", "-C", directory], { input: archive });
    return directory;
}

/**
 * The variables that tests/chaos/explore/settings.ts reads. `commit` is where `options.scripts` was extracted from. Only
 * generated sequences on the shipped scripts or on those of a commit are resumable: a directory may change unnoticed.
 */
export function environmentOf(options: Options, commit?: string): NodeJS.ProcessEnv {
    const { scripts, sequence, count, minutes, jobs, shrink, reverted } = options;
    const name = scripts === undefined ? scriptsHash() : commit;
    const directory = cacheDirectory("exploration", name ?? "others");
    const isResumable = sequence === undefined && name !== undefined;
    const given: NodeJS.ProcessEnv = {
        EXPLORE_SEED: options.seed ?? "1",
        EXPLORE_DONE: options.seed === undefined && isResumable ? finishedSeeds(directory).join() : undefined,
        EXPLORE_COUNT: count,
        EXPLORE_MINUTES: minutes,
        EXPLORE_JOBS: jobs,
        EXPLORE_SHRINK: shrink,
        EXPLORE_SEQUENCE: sequence && path.resolve(sequence),
        EXPLORE_REVERTED: reverted,
        EXPLORE_RESUMABLE: isResumable ? "yes" : undefined,
        EXPLORE_DIRECTORY: directory,
        SCRIPTS_UNDER_TEST: scripts && path.resolve(scripts),
    };
    return Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined));
}
