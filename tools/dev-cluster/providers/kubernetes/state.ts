// An object's Pulumi state: the live object plus its inputs, API version and field manager, under the official
// provider's property names. Secret inputs stay secret, and a Secret's data is always marked secret.
import {
    containsSecret,
    isPlainObject,
    isProperties,
    type Plain,
    type PlainObject,
    type Properties,
    reveal,
    Secret,
    type Value,
} from "../shared/values";

const BOOKKEEPING = ["__inputs", "__initialApiVersion", "__fieldManager"];

export interface Stored {
    readonly inputs: PlainObject;
    readonly live: PlainObject;
}

/** Unwraps secrets and splits the state into the inputs and the live object. */
export function parseState(state: Properties): Stored {
    const plain = reveal(state) as PlainObject;
    const inputs = plain["__inputs"];
    const live = Object.fromEntries(Object.entries(plain).filter(([key]) => !BOOKKEEPING.includes(key)));
    return { inputs: isPlainObject(inputs) ? inputs : {}, live };
}

/**
 * Marks each value in `target` as secret if it is secret in `source`. Of a Secret, the official provider marks all the data
 * and nothing else, not even secret metadata.
 */
export function markSecrets(target: Properties, source: Properties): Properties {
    if (target["kind"] !== "Secret") {
        return markNested(target, source);
    }
    const marked = { ...target };
    for (const key of ["data", "stringData"]) {
        const value = marked[key];
        if (value !== undefined && !(value instanceof Secret)) {
            marked[key] = new Secret(value);
        }
    }
    return marked;
}

function markNested(target: Properties, source: Properties): Properties {
    const result: Properties = {};
    for (const [key, value] of Object.entries(target)) {
        result[key] = markValue(value, source[key]);
    }
    return result;
}

/** A list that contains a secret becomes secret as a whole, because the API server may have reordered it. */
function markValue(value: Value, source: Value | undefined): Value {
    if (isProperties(value) && isProperties(source)) {
        return markNested(value, source);
    }
    return source !== undefined && containsSecret(source) ? new Secret(value) : value;
}

export function buildState(
    inputs: PlainObject,
    live: PlainObject,
    marked: Properties,
    initialApiVersion: string,
    fieldManager: string,
): Properties {
    return {
        ...markSecrets(live as Properties, marked),
        __inputs: markSecrets(inputs as Properties, marked),
        __initialApiVersion: initialApiVersion,
        __fieldManager: fieldManager,
    };
}

/** Collects every secret string that must not appear in a message: as given, base64-encoded and base64-decoded. */
function secretTexts(value: Value, secret: boolean, found: Set<string>): void {
    if (value instanceof Secret) {
        secretTexts(value.value, true, found);
    } else if (Array.isArray(value)) {
        value.forEach((item) => secretTexts(item, secret, found));
    } else if (isProperties(value)) {
        Object.values(value).forEach((item) => secretTexts(item, secret, found));
    } else if (secret && (typeof value === "string" || typeof value === "number")) {
        found.add(String(value));
        found.add(Buffer.from(String(value)).toString("base64"));
        found.add(Buffer.from(String(value), "base64").toString());
    }
}

/** Removes secret inputs from a message, because the API server often quotes the values that it rejects. */
export function redact(message: string, inputs: Properties): string {
    const found = new Set<string>();
    secretTexts(markSecrets(inputs, inputs), false, found);
    return [...found]
        .filter((text) => text.length > 3)
        .sort((a, b) => b.length - a.length)
        .reduce((text, secret) => text.replaceAll(secret, "[secret]"), message);
}

export function nested(object: Plain | undefined, ...path: string[]): Plain | undefined {
    return path.reduce<Plain | undefined>((at, key) => (isPlainObject(at) ? at[key] : undefined), object);
}

/** The objects in a list, or none if the value is not a list. */
export function objects(list: Plain | undefined): PlainObject[] {
    return Array.isArray(list) ? list.filter(isPlainObject) : [];
}
