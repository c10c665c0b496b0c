// Reads the field ownership that server-side apply records. The provider uses it to take over fields written by
// `kubectl`, as the official provider does, and to omit ignored fields that other managers own.
import { isPlainObject, type Plain, type PlainObject } from "../shared/values";
import type { Path } from "./paths";
import { nested } from "./state";

/** The field manager of a plain create. It owns the object's fields until the first real update. */
export const CREATOR = "pulumi-kubernetes";

/**
 * Name prefixes of the field managers that are taken over before an update. Pulumi then solely owns what `kubectl
 * patch` or `kubectl edit` wrote, and the update removes it unless it is in the inputs. Subresources (`kubectl scale`)
 * are never taken over.
 */
const TAKEN_OVER: readonly (readonly [manager: string, operation: string])[] = [
    ["kubectl", "Apply"],
    ["kubectl", "Update"],
    ["before-first-apply", "Update"],
    [CREATOR, "Update"],
    ["pulumi-resource-kubernetes", "Update"],
];

function entries(live: PlainObject): PlainObject[] {
    const list = nested(live, "metadata", "managedFields");
    return Array.isArray(list) ? list.filter(isPlainObject) : [];
}

export function isOwnedByCreator(live: PlainObject): boolean {
    return entries(live).some((entry) => entry["manager"] === CREATOR && entry["operation"] === "Update");
}

function isTakenOver(entry: PlainObject): boolean {
    return (
        !entry["subresource"] &&
        TAKEN_OVER.some(
            ([manager, operation]) => String(entry["manager"]).startsWith(manager) && entry["operation"] === operation,
        )
    );
}

function union(a: Plain | undefined, b: Plain | undefined): PlainObject {
    const result: PlainObject = isPlainObject(a) ? { ...a } : {};
    for (const [key, value] of Object.entries(isPlainObject(b) ? b : {})) {
        result[key] = key in result ? union(result[key], value) : value;
    }
    return result;
}

/**
 * Returns a JSON patch that moves the fields of the TAKEN_OVER managers to `manager`, or undefined if there are none.
 */
export function takeOverPatch(live: PlainObject, manager: string): PlainObject[] | undefined {
    const all = entries(live);
    const taken = all.filter((entry) => isTakenOver(entry) && entry["manager"] !== manager);
    const first = taken[0];
    if (!first) {
        return undefined;
    }
    const own = all.find((entry) => entry["manager"] === manager && entry["operation"] === "Apply");
    const fields = taken.reduce<PlainObject>(
        (sum, entry) => union(sum, entry["fieldsV1"]),
        union({}, own?.["fieldsV1"]),
    );
    const rest = all.filter((entry) => entry !== own && !taken.includes(entry));
    const merged = { ...(own ?? first), manager, operation: "Apply", fieldsV1: fields };
    return [{ op: "replace", path: "/metadata/managedFields", value: [...rest, merged] }];
}

function owns(entry: PlainObject, path: Path): boolean {
    return nested(entry["fieldsV1"], ...path.map((key) => `f:${key}`)) !== undefined;
}

export function ownership(live: PlainObject, path: Path, manager: string): { ours: boolean; theirs: boolean } {
    const owners = entries(live).filter((entry) => owns(entry, path));
    const ours = owners.filter((entry) => entry["manager"] === manager);
    return { ours: ours.length > 0, theirs: ours.length < owners.length };
}
