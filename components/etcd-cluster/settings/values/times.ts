/** Spellings of a point in time. It needs its zone, because the command and the pods may have different ones. */

const TIME = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|UTC|GMT|[+-]\d\d(?::?\d\d)?)$/i;

/** Undefined if the text is not a time, or if that day does not exist. */
export function parseTime(text: string): Date | undefined {
    const [, day, time, zone] = TIME.exec(text) ?? [];
    if (day === undefined) {
        return undefined;
    }
    const date = new Date(`${day}T${time!}${zone!.replace(/^(z|utc|gmt)$/i, "Z").replace(/^[+-]\d\d$/, "$&:00")}`);
    // Date accepts the 30th of February.
    return Number.isNaN(+date) || !new Date(day).toISOString().startsWith(day) ? undefined : date;
}
