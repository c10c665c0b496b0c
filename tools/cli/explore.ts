/** `npm test -- explore`: runs random fault sequences against the scripts. */
import { execFileSync } from "child_process";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { sandboxUnavailable } from "../test-runner/sandbox";
import { withLock } from "../support/lock";
import { cacheDirectory, CHECKOUT } from "../support/paths";
import { runAlone } from "../test-runner/processes";
import { exploration, resumable } from "../test-runner/tiers";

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
        const prepared = await exploration(environmentOf({ ...options, scripts: directory }));
        return await withLock(cacheDirectory("exploration"), "the exploration", () => runAlone(prepared));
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

/** The variables that tests/chaos/explore/settings.ts reads. */
export function environmentOf(options: Options): NodeJS.ProcessEnv {
    const { scripts, sequence, count, minutes, jobs, shrink, reverted } = options;
    const underTest = scripts === undefined ? {} : { SCRIPTS_UNDER_TEST: path.resolve(scripts) };
    const given: NodeJS.ProcessEnv = {
        EXPLORE_SEED: options.seed ?? "1",
        EXPLORE_RESUME: options.seed === undefined ? "yes" : undefined,
        EXPLORE_COUNT: count,
        EXPLORE_MINUTES: minutes,
        EXPLORE_JOBS: jobs,
        EXPLORE_SHRINK: shrink,
        EXPLORE_SEQUENCE: sequence && path.resolve(sequence),
        EXPLORE_REVERTED: reverted,
        ...underTest,
        ...(sequence === undefined && resumable("explore", underTest)),
    };
    return Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined));
}
