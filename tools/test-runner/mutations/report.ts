/** The summary that the mutation run prints at its end. */
import type { Results } from "../results/store";
import type { Mutant } from "./mutants";
import type { Outcome } from "./try";

export interface Summary {
    /** A line for each mutant that is neither caught nor explained. */
    survivors: string[];
    totals: string;
}

/** `explained` holds the IDs that explained.yaml lists. A mutant without a result counts as a survivor. */
export function summarize(mutants: Mutant[], results: Pick<Results<Outcome>, "get">, explained: Set<string>): Summary {
    const tried = mutants.filter(({ id }) => !explained.has(id));
    const survivors = tried.flatMap((mutant) => {
        const result = results.get(mutant.id)?.result ?? "no answer";
        const { id, guard } = mutant;
        return result === "caught" ? [] : [`${result}: ${id}  line ${guard.line}: ${guard.source}`];
    });
    const timeouts = tried.filter((mutant) => results.get(mutant.id)?.timedOut).length;
    const totals = [
        `${mutants.length} mutants`,
        `${tried.length - survivors.length} caught${timeouts > 0 ? ` (${timeouts} by timeout)` : ""}`,
        `${survivors.length} survived`,
        `${mutants.length - tried.length} explained`,
    ];
    return { survivors, totals: totals.join(", ") };
}
