/** Converts values in `pod` to the types of a PodSpec, where the API server would refuse the given type. Nothing else changes. */
import { isRecord } from "../values/checks";
import { boolean, exactText, integer, type Spelling } from "../values/scalar-spelling";
import { BOOLEANS, INTEGERS, STRING_MAPS, STRINGS } from "./pod-field-types";

/** `pulumi config` keeps a file mode such as 0644 as a string. */
const podInteger = (value: unknown, field: string): unknown =>
    /mode$/i.test(field) && typeof value === "string" && /^0[0-7]+$/.test(value) ? parseInt(value, 8) : integer(value);

const TYPES: [fields: Set<string>, convert: (value: unknown, field: string) => unknown][] = [
    [INTEGERS, podInteger],
    [BOOLEANS, boolean],
    [STRINGS, exactText],
];

export const podSpec: Spelling = (value) => converted(value, "", "", []);

/** `ancestors` stops circular references, which validation reports. */
function converted(value: unknown, parent: string, field: string, ancestors: unknown[]): unknown {
    if (ancestors.includes(value)) {
        return value;
    }
    const inside = [...ancestors, value];
    if (Array.isArray(value)) {
        return value.map((item) => converted(item, parent, field, inside));
    }
    if (isRecord(value)) {
        // `options` is a map in a flexVolume, and a list of objects in dnsConfig.
        const isMap = STRING_MAPS.has(field) && parent !== "dnsConfig";
        const convert = (name: string, part: unknown): unknown =>
            isMap ? (exactText(part) ?? part) : converted(part, field, name, inside);
        return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, convert(name, part)]));
    }
    const [, convert] =
        TYPES.find(([fields]) => fields.has(`${parent}.${field}`)) ?? TYPES.find(([fields]) => fields.has(field)) ?? [];
    return convert?.(value, field) ?? value;
}
