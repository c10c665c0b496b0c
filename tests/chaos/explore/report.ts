/** The totals that the explorer prints at the end of a run. */
import { type Violation } from "./violation";

export interface Row {
    seed: number;
    /** How many actions were carried out. */
    actions: number;
    acknowledged: number;
    violations: Violation[];
    /** Why the cluster needed a manual remediation, where the design requires one. */
    excused?: string;
    /** The shortest form of a failing sequence, as `--sequence` reads it. */
    shortest?: string;
}

/** The totals, then the manual remediations by cause, then the seeds that failed. */
export function summarize(rows: Row[]): string[] {
    const sum = (count: (row: Row) => number) => rows.reduce((total, row) => total + count(row), 0);
    const failed = rows.filter(({ violations }) => violations.length > 0).sort((a, b) => a.seed - b.seed);
    const causes = Map.groupBy(
        rows.flatMap(({ excused }) => excused ?? []),
        (cause) => cause,
    );
    const rules = ({ violations }: Row) => [...new Set(violations.map(({ rule }) => rule))].join(", ");
    return [
        `${rows.length} sequences: ${rows.length - failed.length} passed, ${failed.length} failed; ` +
            `${sum(({ actions }) => actions)} actions, ${sum(({ acknowledged }) => acknowledged)} acknowledged writes`,
        ...[...causes].map(([cause, { length }]) => `${length} needed a manual remediation: ${cause}`),
        ...failed.map((row) => `seed ${row.seed} failed: ${rules(row)}`),
    ];
}
