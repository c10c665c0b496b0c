/** Which files `npm test -- all` runs, how they are grouped into processes, and in which order lanes take them. */
import * as fs from "fs";
import * as path from "path";

import { balance, longestFirst } from "../balance";
import type { Plan, Tier } from "../tier";
import type { Options } from "./options";

/** The files of one mocha process, as absolute paths. */
export interface Batch {
    tier: Tier;
    files: string[];
}

export type SecondsOf = (file: string) => number;

/** How much longer another tier's batch must be before a lane gives up its running cluster for it. */
const REUSE_BONUS_SECONDS = 300;

const secondsOfBatch = ({ files }: Batch, secondsOf: SecondsOf): number =>
    files.reduce((sum, file) => sum + secondsOf(file), 0);

/** The batches of one shard, longest first. Records play no part, so a file stays in its shard when a run is resumed. */
export function selectBatches(plan: Plan, root: string, options: Options, secondsOf: SecondsOf): Batch[] {
    const batches = selectFiles(plan, root, options.substrings).flatMap(splitIntoBatches);
    const { index, count } = options.shard;
    return balance(batches, count, (batch) => secondsOfBatch(batch, secondsOf))[index - 1]!;
}

function selectFiles({ gate, rest, extended = [] }: Plan, root: string, substrings: string[]): Batch[] {
    const filesOf = (tier: Tier): string[] => (tier.files?.() ?? []).filter((file) => fs.existsSync(file));
    const ofNpmTest = [...gate, ...rest].flat().map((tier) => ({ tier, files: filesOf(tier) }));
    const taken = new Set(ofNpmTest.flatMap(({ files }) => files));
    const others = extended.map((tier) => ({ tier, files: filesOf(tier).filter((file) => !taken.has(file)) }));
    if (substrings.length === 0) {
        return others;
    }
    const all = [...ofNpmTest, ...others];
    const matches = (file: string, substring: string): boolean => path.relative(root, file).includes(substring);
    const unmatched = substrings.filter((each) => !all.some(({ files }) => files.some((file) => matches(file, each))));
    if (unmatched.length > 0) {
        throw new Error(`--file: no test file has "${unmatched.join('" or "')}" in its path`);
    }
    return all.map(({ tier, files }) => ({
        tier,
        files: files.filter((file) => substrings.some((each) => matches(file, each))),
    }));
}

/** Every file gets a process of its own, except that the shared stack can be shared only within one process. */
function splitIntoBatches({ tier, files }: Batch): Batch[] {
    const sharing = files.filter((file) => /from "[./\w]*\/shared-stack"/.test(fs.readFileSync(file, "utf8")));
    const alone = files.filter((file) => !sharing.includes(file)).map((file) => [file]);
    return [sharing, ...alone].filter((group) => group.length > 0).map((group) => ({ tier, files: group }));
}

/** Removes the next batch from `queue`: the longest, with a preference for the tier whose cluster the lane has. */
export function takeNext(queue: Batch[], current: Tier | undefined, secondsOf: SecondsOf): Batch | undefined {
    const bonus = ({ tier }: Batch): number => (tier === current && tier.hasCluster ? REUSE_BONUS_SECONDS : 0);
    const [next] = longestFirst(queue, (batch) => secondsOfBatch(batch, secondsOf) + bonus(batch));
    return next && queue.splice(queue.indexOf(next), 1)[0];
}
