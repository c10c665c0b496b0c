/** Parses CronJob schedules, so that a bad one fails at preview. The syntax is that of robfig/cron, which Kubernetes uses. */
import { attempt } from "../../util/attempt";
import { millisecondsIn } from "./durations";
import { rewritten } from "./scalar-spelling";

/** For each field: minimum, maximum, and the names that stand for numbers, starting at the minimum. */
const FIELDS: [number, number, string[]][] = [
    [0, 59, []],
    [0, 23, []],
    [1, 31, []],
    [1, 12, "JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC".split(" ")],
    [0, 6, "SUN MON TUE WED THU FRI SAT".split(" ")],
];

const EVERY = /^@every ((?:\d{1,4}(?:\.\d{1,3})?[smh]){1,3})$/;

/** The seconds in `@every 90m`. NaN for any other schedule. */
const fixedInterval = (schedule: string): number => Math.floor(millisecondsIn(EVERY.exec(schedule)?.[1] ?? "") / 1000);

export const CRON_SCHEDULE =
    "a cron schedule of five fields (minute, hour, day of month, month, day of week) such as 0 * * * *, or @hourly, @daily, @weekly or @monthly";

export function isCronSchedule(value: unknown): boolean {
    if (typeof value !== "string" || value.length > 200) {
        return false;
    }
    const fields = value.split(" ");
    return (
        Object.hasOwn(MACROS, value) ||
        fixedInterval(value) >= 60 ||
        (fields.length === 5 && fields.every((field, index) => isField(field, FIELDS[index]!)))
    );
}

const isField = (field: string, range: (typeof FIELDS)[number]) =>
    field.split(",").every((part) => numbersIn(part, range).length > 0);

/** The numbers that a wildcard, a number or a range such as 1-5 matches. Each may have a step. An invalid part matches none. */
function numbersIn(part: string, [min, max, names]: (typeof FIELDS)[number]): number[] {
    const [, span = "", step] = /^([^/]+)(?:\/(0?[1-9]\d{0,3}))?$/.exec(part) ?? [];
    const ends = span === "*" || span === "?" ? [min, max] : span.split("-").map((end) => numberOf(end, min, names));
    // 5/10 means 5-59/10.
    const [low = NaN, high = step === undefined ? low : max] = ends;
    const length = ends.length <= 2 && low >= min && high <= max ? high - low + 1 : 0;
    return Array.from({ length }, (_, index) => low + index).filter((each) => (each - low) % Number(step ?? 1) === 0);
}

function numberOf(text: string, min: number, names: string[]): number {
    const index = names.indexOf(text.toUpperCase());
    return index >= 0 ? index + min : /^\d{1,2}$/.test(text) ? Number(text) : NaN;
}

const MACROS: Record<string, string> = {
    "@hourly": "0 * * * *",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@weekly": "0 0 * * 0",
    "@monthly": "0 0 1 * *",
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
};

/** A wildcard with a step above 1 restricts the days like a list. */
const hasPlainWildcard = (field: string): boolean => field.split(",").some((part) => /^[*?](\/0?1)?$/.test(part));

/** Long enough to include two leap days, even across a century year that has none. */
const DAYS = 366 * 9;
const DAY = 24 * 60;

/** The longest interval between two runs of a valid schedule, in seconds. Ignores daylight saving time. */
export const longestInterval = (schedule: string): number => extremeInterval(schedule, Math.max);

export const shortestInterval = (schedule: string): number => extremeInterval(schedule, Math.min);

function extremeInterval(schedule: string, choose: (a: number, b: number) => number): number {
    if (EVERY.test(schedule)) {
        return fixedInterval(schedule);
    }
    let extreme: number | undefined;
    let last: number | undefined;
    for (const minute of runsOf(schedule, Date.UTC(2024, 0, 1))) {
        if (last !== undefined) {
            extreme = choose(extreme ?? minute - last, minute - last);
        }
        last = minute;
    }
    return (extreme ?? 0) * 60;
}

/** The next run after `now`. `@every` counts from the `last` one. Undefined for a schedule or zone that is not understood. */
export function nextRunOf(schedule: string, timeZone: string, now: Date, last: Date): Date | undefined {
    if (!isCronSchedule(schedule) || knownToIntl(timeZone) === undefined) {
        return undefined;
    }
    if (EVERY.test(schedule)) {
        const interval = fixedInterval(schedule) * 1000;
        return new Date(+last + (Math.floor((+now - +last) / interval) + 1) * interval);
    }
    const clock = new Intl.DateTimeFormat("sv-SE", { timeZone, dateStyle: "short", timeStyle: "medium" });
    const wallTime = (instant: number) => Date.parse(`${clock.format(instant).replace(" ", "T")}Z`);
    const start = wallTime(+now);
    for (const minute of runsOf(schedule, start)) {
        const wall = minute * 60_000;
        // The zone's offset differs between two days if daylight saving time begins or ends. It may skip or repeat this time.
        const instants =
            wall < start - 3_600_000
                ? []
                : [-DAY, DAY].map((shift) => 2 * wall + shift * 60_000 - wallTime(wall + shift * 60_000));
        const next = instants.find((instant) => instant > +now && wallTime(instant) === wall);
        if (next !== undefined) {
            return new Date(next);
        }
    }
    return undefined;
}

/** The canonical name of a time zone. Undefined if Node.js does not know the zone. */
export const knownToIntl = (timeZone: string): string | undefined =>
    attempt(() => new Intl.DateTimeFormat("en", { timeZone }).resolvedOptions().timeZone);

/** The runs from the day of `start` on, as minutes since 1970 on the schedule's own clock. */
function* runsOf(schedule: string, start: number): Generator<number> {
    const fields = (MACROS[schedule] ?? schedule).split(" ");
    const [minutes, hours, days, months, weekdays] = fields.map((field, index) => numbersOf(field, FIELDS[index]!));
    const inDay = hours!.flatMap((hour) => minutes!.map((minute) => hour * 60 + minute));
    // Cron matches the day of month or the day of week, unless one of them is a wildcard.
    const any = [fields[2]!, fields[4]!].some(hasPlainWildcard);
    const first = Math.floor(start / 60_000 / DAY);
    for (let day = first; day < first + DAYS; day++) {
        const date = new Date(day * DAY * 60_000);
        const matches = [days!.includes(date.getUTCDate()), weekdays!.includes(date.getUTCDay())];
        if (months!.includes(date.getUTCMonth() + 1) && (any ? matches.every(Boolean) : matches.some(Boolean))) {
            yield* inDay.map((minute) => day * DAY + minute);
        }
    }
}

/** The numbers that a field matches, in ascending order. */
function numbersOf(field: string, range: (typeof FIELDS)[number]): number[] {
    const chosen = field.split(",").flatMap((part) => numbersIn(part, range));
    return [...new Set(chosen)].sort((a, b) => a - b);
}

/** The spelling of a schedule. It also rewrites Sunday as 7, which crontab accepts and Kubernetes does not. */
export const schedule = rewritten((given) => {
    const fields = given.split(/[ \t]+/);
    if (given.startsWith("@")) {
        return fields.join(" ").toLowerCase();
    }
    return fields.map((field, index) => (index === 4 ? withSundayAsZero(field) : field)).join(" ");
});

const withSundayAsZero = (field: string): string =>
    field
        .split(",")
        .map((part) => part.replace(/^7$/, "0").replace(/^([0-6])-7$/, "$1-6,0"))
        .join(",");
