/** What the fault matrix prints: a line after each case, and the totals at the end. */
import type { Results } from "../../../tools/test-runner/results/store";
import type { Case } from "./case";
import type { Findings } from "./world";

export interface Row {
    id: string;
    verdict: "pass" | "fail";
    /** How many operations the linearizability checker read. */
    operations?: number;
    /** Why the case failed. */
    reason?: string;
}

/** A quiet case stops its clients before the fault, so it has no meaningful write gap. */
export function describeFindings({ injected, quiet }: Case, { operations, failed, gap, note }: Findings): string {
    const longestGap = quiet ? "" : `, longest write gap ${(gap / 1000).toFixed(1)} s`;
    return `${injected}: ${operations} operations checked, ${failed} failed${longestGap}${note ? `; ${note}` : ""}`;
}

/** The totals, then a line for each case that failed or cannot run on this machine. */
export function summarize(cases: Case[], results: Results<Row>): string[] {
    const rows = cases.flatMap(({ id }) => results.get(id) ?? []);
    const failed = rows.filter(({ verdict }) => verdict === "fail");
    const operations = rows.reduce((sum, row) => sum + (row.operations ?? 0), 0);
    const unavailable = cases.flatMap((each) => {
        const reason = results.get(each.id) ? undefined : each.unavailable?.();
        return reason ? [`case ${each.id} cannot run: ${reason}`] : [];
    });
    return [
        `${cases.length} cases: ${rows.length - failed.length} passed, ${failed.length} failed, ` +
            `${cases.length - rows.length} not run; ${operations} operations checked`,
        ...failed.map(({ id, reason }) => `case ${id} failed: ${reason}`),
        ...unavailable,
    ];
}
