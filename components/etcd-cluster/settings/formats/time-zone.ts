/** The time zones that a CronJob accepts. */
import { knownToIntl } from "../values/cron";
import { rewritten } from "../values/scalar-spelling";
import { closest } from "../values/suggestions";
import { ZONES_BY_AREA } from "./time-zone-names";

const ZONES = Object.entries(ZONES_BY_AREA).flatMap(([area, names]) => names.split(/\s+/).map((name) => area + name));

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
