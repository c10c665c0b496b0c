/** The time zones that a CronJob accepts. */
import { zones } from "tzdata";

import { knownToIntl } from "../values/cron";
import { rewritten } from "../values/scalar-spelling";
import { closest } from "../values/suggestions";

/**
 * The zones and links of the IANA database, without its placeholder. The API server looks names up there, with their exact case.
 * Intl ignores case, accepts abbreviations such as PST, and lists no links.
 */
const ZONES = Object.keys(zones).filter((zone) => zone !== "Factory");

/** Node.js may know zones that are newer than the list. */
export const isTimeZone = (value: unknown): boolean =>
    typeof value === "string" && (ZONES.includes(value) || Intl.supportedValuesOf("timeZone").includes(value));

export const timeZone = rewritten((given) =>
    ZONES.find((zone) => zone.toLowerCase() === given.toLowerCase().replaceAll(" ", "_")),
);

/** The zone that an abbreviation, a city or a misspelled name probably stands for. */
export function zoneMeantBy(given: string): string | undefined {
    const cityOf = (zone: string): string => zone.split("/").at(-1)!;
    const city = closest(cityOf(given), ZONES.map(cityOf));
    return [knownToIntl(given), ZONES.find((zone) => cityOf(zone) === city)].find(isTimeZone);
}
