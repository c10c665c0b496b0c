/** Explains why a size such as 5GB is refused. */
import { isRecord } from "../values/checks";
import type { Problem } from "../values/problem";

const AMBIGUOUS = /^ *([\d.]+) *(?:([kmgtKMGT])[bB]|([gt])) *$/;

/** The problem, with both readings of an ambiguous size in its value. */
export function withUnitAdvice(problem: Problem): Problem {
    const { key, value, allowed = "" } = problem;
    // Requests and limits are two levels down.
    const candidates = /quantit|a size/.test(allowed) ? partsOf(value).flatMap(partsOf) : [];
    const match = candidates.map((each) => (typeof each === "string" ? AMBIGUOUS.exec(each) : null)).find(Boolean);
    if (!match) {
        return problem;
    }
    const [given, amount, withBytes, bare] = match;
    const unit = (withBytes ?? bare)!.toUpperCase();
    const decimal = `${amount}${unit === "K" ? "k" : unit}`;
    return {
        key,
        value,
        fix: `${given.trim()} is ambiguous. Write ${amount}${unit}i for powers of 1024, or ${decimal} for powers of 1000.`,
    };
}

const partsOf = (value: unknown): unknown[] => (isRecord(value) ? Object.values(value) : [value]);
