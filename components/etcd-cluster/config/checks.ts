/**
 * Checks of single values against the rules of Kubernetes, DNS and etcd. Some of those rules would otherwise be enforced only
 * when the first pod or volume is created. No name that passes contains shell metacharacters.
 */
import { isIP } from "net";

import { isOutputOrPromise } from "../util/unresolved";
import { parseQuantity } from "./quantity";

export interface Check {
    (value: unknown): boolean;
    /** The valid values, if they can be listed. spelling/ accepts other spellings of them. */
    choices?: readonly string[];
    /** For a list, the check of an item. spelling/ accepts a single item for the list. */
    item?: Check;
}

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

export const isLabels: Check = (value) =>
    isRecord(value) && Object.entries(value).every(([name, text]) => isLabelName(name) && isLabelValue(text));

/** Also the format of annotation names and load balancer classes. */
export function isLabelName(name: unknown): boolean {
    const parts = typeof name === "string" ? name.split("/") : [];
    const last = parts.pop();
    return isText(LABEL_TEXT)(last) && (parts.length === 0 || (parts.length === 1 && isObjectName(parts[0])));
}

/** Limit for one value. */
const MAX_ANNOTATION_LENGTH = 16_384;
/** Kubernetes allows 256 KiB for all annotations of an object, including the program's own. */
const MAX_ANNOTATION_BYTES = 255 * 1024;

/** The program does not interpret the values, so it refuses only control characters other than tabs and line breaks. */
export const isAnnotations: Check = (value) =>
    isRecord(value) &&
    Object.entries(value).every(
        ([name, text]) =>
            isLabelName(name) &&
            !name.startsWith("etcd-cluster/") &&
            isText(/^([^\p{Cc}\p{Cf}]|[\t\r\n])*$/u, MAX_ANNOTATION_LENGTH)(text),
    ) &&
    Buffer.byteLength(Object.entries(value).flat().join("")) <= MAX_ANNOTATION_BYTES;
