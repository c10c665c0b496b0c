/** Spellings of durations: `1d`, `1h30m`, `1.5h`, `2 hours`. A number without a unit is ambiguous, and so is `M`. */
import { rewritten } from "./scalar-spelling";

const SECOND = 1000;
const MINUTE = 60_000;
const HOUR = 3_600_000;

const UNITS: [names: RegExp, milliseconds: number][] = [
    [/^(ms|milliseconds?)$/i, 1],
    [/^(s|secs?|seconds?)$/i, SECOND],
    [/^(m|mins?|minutes?)$/i, MINUTE],
    [/^(h|hrs?|hours?)$/i, HOUR],
    [/^(d|days?)$/i, 24 * HOUR],
    [/^(w|weeks?)$/i, 7 * 24 * HOUR],
    // A year includes its share of a leap day, so that four years are never short.
    [/^(y|yrs?|years?)$/i, 365.25 * 24 * HOUR],
];

const PART = /(\d+(?:\.\d+)?) *([a-z]+) */giy;

/** NaN if the text is not a duration. */
export function millisecondsIn(given: string): number {
    const parts = [...given.matchAll(PART)];
    const factorOf = (unit: string): number => UNITS.find(([names]) => unit !== "M" && names.test(unit))?.[1] ?? NaN;
    const total = parts.reduce((sum, [, count, unit]) => sum + Number(count) * factorOf(unit!), 0);
    return parts.length > 0 && parts.map(([part]) => part).join("") === given ? Math.round(total) : NaN;
}

/** Parses `10m`, `-10m`, `now-10m`, `10 minutes ago` or `an hour ago`. NaN if the text is none of them. */
export const millisecondsAgo = (text: string): number =>
    millisecondsIn(text.replace(/^(now ?)?- ?| +ago$/i, "").replace(/^an? /i, "1 "));

/** The duration in the largest of Go's units that divides it. */
export const duration = rewritten((given) => {
    const total = millisecondsIn(given);
    const [unit, factor] =
        Object.entries({ h: HOUR, m: MINUTE, s: SECOND, ms: 1 }).find(([, n]) => total % n === 0) ?? [];
    return factor === undefined ? undefined : `${total / factor}${unit}`;
});

/** The check, spelling and description of a setting that is a duration within limits. */
export const period = (min: string, max: string, example: string) => ({
    check: (value: unknown) =>
        typeof value === "string" &&
        millisecondsIn(value) >= millisecondsIn(min) &&
        millisecondsIn(value) <= millisecondsIn(max),
    spelling: duration,
    allowed: `a duration from ${min} to ${max}, such as ${example}`,
});

/** For etcd flags that take a bare number of milliseconds. */
export const milliseconds = rewritten((given) => String(millisecondsIn(given)));
