/** The totals that the interruption suite prints at the end of a run. */

/** "not reached": no pod arrived at the point, because that depends on which pod is faster. */
export type Verdict = "pass" | "fail" | "not reached";

export interface Row {
    scenario: string;
    point: string;
    verdict: Verdict;
    /** Why the point failed. */
    reason?: string;
}

/** The totals, then a line for each point that did not pass. */
export function summarize(total: number, rows: Row[]): string[] {
    const count = (verdict: Verdict) => rows.filter((row) => row.verdict === verdict).length;
    return [
        `${total} points: ${count("pass")} passed, ${count("fail")} failed, ${count("not reached")} not reached, ` +
            `${total - rows.length} not run`,
        ...rows
            .filter(({ verdict }) => verdict !== "pass")
            .map(
                ({ scenario, point, verdict, reason }) =>
                    `${scenario}, ${point}: ${verdict}${reason ? `, ${reason}` : ""}`,
            ),
    ];
}
