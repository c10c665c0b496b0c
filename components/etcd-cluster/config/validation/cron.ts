/** What Kubernetes takes as the schedule of a CronJob, checked here so that a preview says so. */

/** Of each field: least, most, and the words that stand for numbers from the least on. */
const FIELDS: [number, number, string[]][] = [
    [0, 59, []],
    [0, 23, []],
    [1, 31, []],
    [1, 12, "JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC".split(" ")],
    [0, 6, "SUN MON TUE WED THU FRI SAT".split(" ")],
];

const WORDS = /^@(hourly|daily|midnight|weekly|monthly)$/;

/** What passes `isCronSchedule`. */
export const CRON_SCHEDULE =
    "five fields as cron has them (minute, hour, day of the month, month, day of the week), such as 0 * * * * for every hour, or @hourly, @daily, @weekly, @monthly";

export function isCronSchedule(value: unknown): boolean {
    if (typeof value !== "string" || value.length > 200) {
        return false;
    }
    const fields = value.split(" ");
    return WORDS.test(value) || (fields.length === 5 && fields.every((field, index) => isField(field, FIELDS[index]!)));
}

const isField = (field: string, range: (typeof FIELDS)[number]) =>
    field.split(",").every((part) => isPart(part, range));

/** "*", "5", "1-5", and any of the first and the last with a step, "*" + "/10". */
function isPart(part: string, [least, most, words]: (typeof FIELDS)[number]): boolean {
    const [, span = "", step] = /^([^/]+)(?:\/([1-9]\d?))?$/.exec(part) ?? [];
    if (span === "*") {
        return true;
    }
    const ends = span.split("-").map((end) => numberOf(end, least, words));
    const [low = NaN, high = low] = ends;
    return ends.length <= 2 && low >= least && high <= most && low <= high && (step === undefined || ends.length === 2);
}

function numberOf(text: string, least: number, words: string[]): number {
    const index = words.indexOf(text.toUpperCase());
    return index >= 0 ? index + least : /^\d{1,2}$/.test(text) ? Number(text) : NaN;
}

/** What the words stand for. */
const MEANINGS: Record<string, string> = {
    "@hourly": "0 * * * *",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@weekly": "0 0 * * 0",
    "@monthly": "0 0 1 * *",
};

/** A 29th of February, and the one after it, also where a year of a whole century has none. */
const DAYS = 366 * 9;
const DAY = 24 * 60;

/** Longest time between two runs of a schedule that `isCronSchedule` takes, in seconds; summer time is left out. */
export function longestPause(schedule: string): number {
    const fields = (MEANINGS[schedule] ?? schedule).split(" ");
    const [minutes, hours, days, months, weekdays] = fields.map((field, index) => numbersOf(field, FIELDS[index]!));
    const inDay = hours!.flatMap((hour) => minutes!.map((minute) => hour * 60 + minute));
    // Of the two kinds of days one is enough, unless one of them is any.
    const any = fields[2]!.startsWith("*") || fields[4]!.startsWith("*");
    let longest = 0;
    let last: number | undefined;
    for (let day = 0; day < DAYS; day++) {
        const date = new Date(Date.UTC(2024, 0, 1 + day));
        const matches = [days!.includes(date.getUTCDate()), weekdays!.includes(date.getUTCDay())];
        if (months!.includes(date.getUTCMonth() + 1) && (any ? matches.every(Boolean) : matches.some(Boolean))) {
            for (const minute of inDay) {
                const moment = day * DAY + minute;
                longest = Math.max(longest, moment - (last ?? moment));
                last = moment;
            }
        }
    }
    return longest * 60;
}

/** The numbers that a field stands for, in order. */
function numbersOf(field: string, [least, most, words]: (typeof FIELDS)[number]): number[] {
    const chosen = field.split(",").flatMap((part) => {
        const [span = "", step = "1"] = part.split("/");
        const [low = least, high = low] =
            span === "*" ? [least, most] : span.split("-").map((end) => numberOf(end, least, words));
        return Array.from({ length: high - low + 1 }, (_, index) => low + index).filter(
            (each) => (each - low) % Number(step) === 0,
        );
    });
    return [...new Set(chosen)].sort((a, b) => a - b);
}
