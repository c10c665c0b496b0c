// The official provider converts the inputs of a built-in kind to its Go type and back. That silently drops fields that
// the type does not have, so the API server never sees a misspelled one. The client's models take the place of those types.
import * as client from "@kubernetes/client-node";
import { containsUnknown, isProperties, type Properties, type Value } from "../shared/values";
import { canonicalQuantities } from "./quantity";

type Model = { attributeTypeMap?: { baseName: string; type: string }[] };
const MODELS = client as unknown as Record<string, Model | undefined>;

/** Takes inputs without secret markings. One unknown value turns normalization off for the whole object. */
export function normalize(inputs: Properties): Properties {
    const model = `V1${String(inputs["kind"])}`;
    return containsUnknown(inputs) || !MODELS[model]
        ? inputs
        : canonicalQuantities(asType(inputs, model) as Properties);
}

function asType(value: Value, type: string): Value {
    if (Array.isArray(value)) {
        return value.map((item) => asType(item, type.replace(/^Array<(.*)>$/, "$1")));
    }
    const fields = MODELS[type]?.attributeTypeMap;
    if (!fields || !isProperties(value)) {
        return value;
    }
    const entries = Object.entries(value).flatMap(([key, inner]) => {
        const field = fields.find(({ baseName }) => baseName === key);
        return field && !isEmptyCollection(inner, field.type) ? [[key, asType(inner, field.type)]] : [];
    });
    return Object.fromEntries(entries);
}

/** An empty list or map is dropped, but an empty struct such as `emptyDir: {}` has a meaning. */
function isEmptyCollection(value: Value, type: string): boolean {
    return /^(Array<|\{)/.test(type) && typeof value === "object" && Object.keys(value ?? {}).length === 0;
}
