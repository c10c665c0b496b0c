/** Which files `npm test -- all` runs, how they are grouped into processes, and in which order. */
import * as fs from "fs";
import * as path from "path";

import { readSeconds } from "./seconds";
import type { Batch, Plan, Tier } from "./tier";

type FileBatch = Required<Batch>;

/**
 * Without `substrings`, selects the files that `npm test` leaves out. The longest batches come first, but those of a tier stay
 * together, so that a lane can keep its cluster.
 */
export function selectBatches({ gate, rest, extended = [] }: Plan, root: string, substrings?: string[]): FileBatch[] {
    const filesOf = (tier: Tier): string[] => tier.files?.() ?? [];
    const ofNpmTest = [...gate, ...rest].flat();
    const taken = new Set(ofNpmTest.flatMap(filesOf));
    const matches = (file: string, substring: string): boolean => path.relative(root, file).includes(substring);
    const isSelected = (file: string): boolean => substrings?.some((each) => matches(file, each)) ?? !taken.has(file);
    const batches = [...ofNpmTest, ...extended].flatMap((tier) => {
        const own = filesOf(tier).filter((file) => ofNpmTest.includes(tier) || !taken.has(file));
        return splitIntoBatches(tier, own.filter(isSelected), root);
    });
    const files = batches.flatMap((batch) => batch.files);
    const unmatched = substrings?.filter((each) => !files.some((file) => matches(file, each))) ?? [];
    if (unmatched.length > 0) {
        throw new Error(`--file: no test file has "${unmatched.join('" or "')}" in its path`);
    }
    const seconds = readSeconds();
    const secondsOf = (batch: FileBatch): number =>
        batch.files.reduce((sum, file) => sum + (seconds[path.relative(root, file)] ?? 0), 0);
    batches.sort((a, b) => secondsOf(b) - secondsOf(a));
    const tiers = new Set(batches.map(({ tier }) => tier));
    return [...tiers].flatMap((tier) => batches.filter((batch) => batch.tier === tier));
}

/** Every file gets a process of its own, except that the shared stack can be shared only within one process. */
function splitIntoBatches(tier: Tier, files: string[], root: string): FileBatch[] {
    const sharing = files.filter((file) => /from "[./\w]*\/shared-stack"/.test(fs.readFileSync(file, "utf8")));
    const alone = files.filter((file) => !sharing.includes(file)).map((file) => [file]);
    const groups = sharing.length > 0 ? [sharing, ...alone] : alone;
    return groups.map((group) => {
        const more = group.length > 1 ? ` and ${group.length - 1} more` : "";
        return { name: path.relative(root, group[0]!) + more, tier, files: group };
    });
}
