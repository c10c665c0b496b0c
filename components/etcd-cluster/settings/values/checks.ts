/**
 * Checks of single values against the rules of Kubernetes, DNS and etcd. Some of those rules would otherwise be enforced only
 * when the first pod or volume is created. No name that passes contains shell metacharacters.
 */
import { isIP } from "net";

import { isOutputOrPromise } from "../../util/unresolved";
import { codePoint } from "./characters";
import { parseQuantity } from "./quantity";

export interface Check {
    (value: unknown): boolean;
    /** The valid values, if they can be listed. respell.ts accepts other spellings of them. */
    choices?: readonly string[];
    /** For a list, the check of an item. respell.ts accepts a single item for the list. */
    item?: Check;
    /** For a map, the check of an entry. */
    entryFix?: EntryFix;
}

/** What is wrong with an entry of a map and how to fix it. Undefined if the entry is valid. */
type EntryFix<T = unknown> = (name: string, value: T) => string | undefined;

export const NO_VALUE = "It has no value. Give it one, or remove it.";

const DNS_NAME = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/;
const LABEL_TEXT = /^[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$/;

export const isRecord = (value: unknown): value is Record<string, unknown> =>
    typeof value === "object" && value !== null && !Array.isArray(value) && !isOutputOrPromise(value);

export const isInteger =
    (low: number, high: number): Check =>
    (value) =>
        typeof value === "number" && Number.isInteger(value) && value >= low && value <= high;

export const isText =
    (pattern: RegExp, maxLength = Infinity): Check =>
    (value) =>
        typeof value === "string" && value.length <= maxLength && pattern.test(value);

export const isOneOf = (choices: readonly string[]): Check =>
    Object.assign((value: unknown) => typeof value === "string" && choices.includes(value), { choices });

export const isBoolean: Check = (value) => typeof value === "boolean";

/** Unlike other DNS labels, a Service name cannot start with a digit. */
export const isServiceName = (maxLength: number) => isText(/^[a-z]([-a-z0-9]*[a-z0-9])?$/, maxLength);

export const isDnsLabel = isText(/^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/, 63);

/** `isValidList` checks the items together, once each is valid. */
export const isListOf = (item: Check, maxLength: number, isValidList = (_: unknown[]): boolean => true): Check =>
    Object.assign(
        (value: unknown) =>
            Array.isArray(value) && value.length <= maxLength && value.every(item) && isValidList(value),
        { item },
    );

/** A map of strings. `isValidMap` checks the entries together, once each is valid. */
export function isTextMap(textFix: EntryFix<string>, isValidMap = (_: object): boolean => true): Check {
    const entryFix: EntryFix = (name, value) => (typeof value === "string" ? textFix(name, value) : typeFix(value));
    const check = (value: unknown): boolean =>
        isRecord(value) &&
        Object.entries(value).every((entry) => entryFix(...entry) === undefined) &&
        isValidMap(value);
    return Object.assign(check, { entryFix });
}

function typeFix(value: unknown): string {
    if (value === null || value === undefined) {
        return NO_VALUE;
    }
    return isRecord(value)
        ? 'It must be a string. With pulumi config set --path, write a name that has dots as ["example.org/name"].'
        : "It must be a string.";
}

export const areDistinct = (items: unknown[]): boolean => new Set(items).size === items.length;

/** The name of a Kubernetes object, such as a StorageClass. */
export const isObjectName = isText(DNS_NAME, 253);

export const isDomain: Check = (value) =>
    typeof value === "string" && isObjectName(value) && value.split(".").every(isDnsLabel);

/** A host name or IP address; brackets around IPv6 are optional. A name whose last label is numeric must be a valid address. */
export const isHost: Check = (value) =>
    typeof value === "string" &&
    (isIP(value) !== 0 ||
        isIP(/^\[(.*)\]$/.exec(value)?.[1] ?? "") === 6 ||
        (isDomain(value.toLowerCase()) && !/(^|\.)\d+$/.test(value)));

const IMAGE =
    /^([a-z0-9]([-a-zA-Z0-9._]*[a-z0-9])?(:\d+)?(\/[a-z0-9]+([._-]+[a-z0-9]+)*)*)(:\w[\w.-]{0,127})?(@sha256:[0-9a-f]{64})?$/;

/** An image reference. Registries limit the name, without tag and digest, to 255 characters. */
export const isImage: Check = (value) => isText(IMAGE, 500)(value) && IMAGE.exec(String(value))![1]!.length <= 255;

/** Kubernetes caps quantities at this value. */
const MAX_QUANTITY = 2 ** 63;

export const atLeast =
    (min: number): Check =>
    (value) => {
        const quantity = typeof value === "string" ? parseQuantity(value) : undefined;
        return quantity !== undefined && quantity >= min && quantity < MAX_QUANTITY;
    };

/** The seconds in a duration such as "90s", "10m", "24h" or "7d". NaN for any other value. */
export function secondsIn(value: unknown): number {
    const [, count, unit = ""] = (typeof value === "string" && /^([1-9]\d*)([smhd])$/.exec(value)) || [];
    const units: Record<string, number> = { s: 1, m: 60, h: 3600, d: 86_400 };
    return Number(count) * (units[unit] ?? NaN);
}

export const isLabelValue: Check = (value) => value === "" || isText(LABEL_TEXT)(value);

const LABEL_RULE = "up to 63 characters of A-Z a-z 0-9 - _ . and starts and ends with a letter or digit";
const INVALID_NAME = `The name is invalid. After an optional lowercase prefix such as example.org/, a name has ${LABEL_RULE}.`;

export const isLabels: Check = isTextMap((name, text) => {
    if (!isLabelName(name)) {
        return INVALID_NAME;
    }
    return isLabelValue(text) ? undefined : `A label value has ${LABEL_RULE}.`;
});

/** A label's name. Load balancer classes have the same format. */
export function isLabelName(name: unknown): boolean {
    const parts = typeof name === "string" ? name.split("/") : [];
    const last = parts.pop();
    return isText(LABEL_TEXT)(last) && (parts.length === 0 || (parts.length === 1 && isObjectName(parts[0])));
}

/** The limit for the value of one annotation. */
const MAX_ANNOTATION_LENGTH = 16_384;
/** Kubernetes allows 256 KiB for all annotations of an object, including the program's own. */
const MAX_ANNOTATION_BYTES = 255 * 1024;

/**
 * The program does not interpret the values, so it refuses only what would garble a preview: control characters other than tabs and
 * line breaks, and the two that override the direction of text. Emoji and many languages need the other format characters.
 */
const CONTROL = /(?![\t\r\n])[\p{Cc}\u202d\u202e]/u;

function annotationFix(name: string, text: string, reserved: RegExp): string | undefined {
    // Kubernetes accepts capitals in an annotation's prefix.
    if (!isLabelName(name.toLowerCase())) {
        return INVALID_NAME;
    }
    const [prefix] = reserved.exec(name) ?? [];
    if (prefix !== undefined) {
        return `The prefix ${prefix} is reserved. Choose another name.`;
    }
    if (text.length > MAX_ANNOTATION_LENGTH) {
        return `Shorten it to ${MAX_ANNOTATION_LENGTH} characters.`;
    }
    const [control] = CONTROL.exec(text) ?? [];
    return control && `Remove the control character ${codePoint(control)}.`;
}

/** `reserved` matches the prefixes that are refused. */
export const isAnnotationsWithout = (reserved: RegExp): Check =>
    isTextMap(
        (name, text) => annotationFix(name, text, reserved),
        (map) => Buffer.byteLength(Object.entries(map).flat().join("")) <= MAX_ANNOTATION_BYTES,
    );

export const isAnnotations: Check = isAnnotationsWithout(/^etcd-cluster\//);
