/** Creates mutants: copies of a script with one guard changed. */
import type { Guard, Kind } from "./guards";
import type { Span } from "./syntax";

export interface Mutant {
    /** The guard's ID and the kind of mutation. */
    id: string;
    guard: Guard;
    /** The mutated script, and the mutated function alone. */
    text: string;
    changed: string;
    /** A test can detect the mutant only if it observes one of these results; see instrument.ts. */
    needs: string[];
}

/** All mutants of a guard. */
export function mutantsOf(guard: Guard, text: string): Mutant[] {
    return guard.kinds.flatMap((kind) => broken(guard, kind, text));
}

function broken(guard: Guard, kind: Kind, text: string): Mutant[] {
    const make = (span: Span, by: string, needs: string[], suffix = "") => ({
        id: `${guard.id}:${kind}${suffix}`,
        guard,
        text: text.slice(0, span.start) + by + text.slice(span.end),
        changed: text.slice(guard.scope.start, span.start) + by + text.slice(span.end, guard.scope.end),
        needs,
    });
    const taken = `${guard.id} taken`;
    switch (kind) {
        case "true":
        case "false": {
            // Keep the guard's side effects, so that only its result changes.
            const asked = text.slice(guard.start, guard.end);
            const by = guard.pure ? kind : `{ ${asked} ${kind === "true" ? "||" : "&&"} ${kind}; }`;
            return [make(guard, by, [`${guard.id} ${kind === "true" ? "false" : "true"}`])];
        }
        case "gone":
            return [make(guard, "", [taken])];
        case "always": {
            const { patterns, later } = guard.arm!;
            const all = { start: patterns[0]!.start, end: patterns.at(-1)!.end };
            return [
                make(
                    all,
                    "*",
                    later.map((id) => `${id} taken`),
                ),
            ];
        }
        case "without":
            return guard.arm!.patterns.map((pattern, i, { length }) => {
                const next = i + 1 < length ? guard.arm!.patterns[i + 1]! : undefined;
                const before = i > 0 ? guard.arm!.patterns[i - 1]! : undefined;
                const span = next
                    ? { start: pattern.start, end: next.start }
                    : { start: before!.end, end: pattern.end };
                return make(span, "", [taken], String(i + 1));
            });
    }
}
