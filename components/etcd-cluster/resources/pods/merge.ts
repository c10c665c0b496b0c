/** Merges pod overrides into a pod spec like `kubectl patch`: maps by key, and lists of named items by name. */
import { isRecord } from "../../settings/values/checks";
import { omitUndefined } from "../../util/omit-undefined";

type Plain = Record<string, unknown>;

/** The merge key of each list. Any other list is replaced as a whole. */
const MERGE_KEYS: Record<string, string> = {
    containers: "name",
    initContainers: "name",
    volumes: "name",
    env: "name",
    imagePullSecrets: "name",
    options: "name",
    volumeMounts: "mountPath",
    hostAliases: "ip",
    topologySpreadConstraints: "topologyKey",
};

export function merged(base: Plain, override: Plain): Plain {
    const entries = Object.entries(omitUndefined(override)).map(([field, value]) => [
        field,
        mergedValue(field, base[field], value),
    ]);
    return { ...base, ...Object.fromEntries(entries) };
}

function mergedValue(field: string, base: unknown, override: unknown): unknown {
    const key = MERGE_KEYS[field];
    if (key !== undefined && Array.isArray(base) && Array.isArray(override)) {
        return mergedList(key, base as Plain[], override as Plain[]);
    }
    return isRecord(base) && isRecord(override) ? merged(base, override) : override;
}

/** Items that match one in `base` are merged in place. The others are appended in order. */
function mergedList(key: string, base: Plain[], override: Plain[]): Plain[] {
    const findMatch = (list: Plain[], item: Plain) => list.find((each) => each[key] === item[key]);
    const kept = base.map((each) => {
        const match = findMatch(override, each);
        return match ? merged(each, match) : each;
    });
    return [...kept, ...override.filter((each) => !findMatch(base, each))];
}
