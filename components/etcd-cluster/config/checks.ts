/**
 * Checks of single values against the rules of Kubernetes, DNS and etcd. Some of those rules would otherwise be enforced only
 * when the first pod or volume is created. No name that passes contains shell metacharacters.
 */
import { isIP } from "net";

import { isOutputOrPromise } from "../util/unresolved";
import { MIN_QUOTA } from "../storage/database-quota";
import { parseQuantity } from "./quantity";

export interface Check {
    (value: unknown): boolean;
    /** The valid values, if they can be listed. normalize/ accepts other spellings of them. */
    choices?: readonly string[];
    /** For a list, the check of an item. normalize/ accepts a single item for the list. */
    item?: Check;
}

const DNS_NAME = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/;
const LABEL_TEXT = /^[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$/;
export const RESOURCE_NAMES = ["cpu", "memory", "ephemeral-storage"];

/** etcd keeps two 64 MB WAL files, plus the database and a snapshot. */
const MIN_STORAGE = 256 * 2 ** 20;
/** With less, etcd and the scripts' kubectl are OOM-killed at startup. */
const MIN_MEMORY = 128 * 2 ** 20;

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

/** Distinct CA generations. The list is short because members and clients load every CA in it. */
export const isCaList = isListOf(isInteger(1, 999_999), 3, (items) => items.length > 0 && areDistinct(items));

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

/** A host, or a wildcard for the hosts of a domain. */
export const isCertificateName: Check = (value) =>
    typeof value === "string" && isHost(value.replace(/^\*\./, "wildcard."));

/** The URL of a member without TLS. */
export const isPlainUrl: Check = (value) => {
    const [, host, port] = (typeof value === "string" && /^http:\/\/([^/]+):([1-9]\d{0,4})$/.exec(value)) || [];
    return isHost(host) && Number(port) < 65_536;
};

/** Shell metacharacters are safe here because the password is passed in a file. */
export const isPassword = isText(/^[\x20-\x7e]{8,72}$/);

const IMAGE =
    /^([a-z0-9]([-a-zA-Z0-9._]*[a-z0-9])?(:\d+)?(\/[a-z0-9]+([._-]+[a-z0-9]+)*)*)(:\w[\w.-]{0,127})?(@sha256:[0-9a-f]{64})?$/;

/** An image reference. Registries limit the name, without tag and digest, to 255 characters. */
export const isImage: Check = (value) => isText(IMAGE, 500)(value) && IMAGE.exec(String(value))![1]!.length <= 255;

/** A registry host with an optional path and no tag. */
export const isRegistry: Check = (value) =>
    typeof value === "string" &&
    value.length <= 200 &&
    isImage(value) &&
    !/@|:[^:/]*[A-Za-z_.-][^/]*$|\/[^/]*:/.test(value);

/** An IPv4 or IPv6 range. */
export const isCidr: Check = (value) => {
    const [, address = "", bits] = (typeof value === "string" && /^([0-9a-fA-F.:]+)\/(\d{1,3})$/.exec(value)) || [];
    const max = { 0: -1, 4: 32, 6: 128 }[isIP(address)]!;
    return String(Number(bits)) === bits && Number(bits) <= max;
};

/** Kubernetes caps quantities at this value. */
const MAX_QUANTITY = 2 ** 63;

const atLeast =
    (min: number): Check =>
    (value) => {
        const quantity = typeof value === "string" ? parseQuantity(value) : undefined;
        return quantity !== undefined && quantity >= min && quantity < MAX_QUANTITY;
    };

/** The smallest quantity in Kubernetes is 1n. */
export const isResourceQuantity = atLeast(1e-9);

/** The minimum catches a forgotten unit: "8" means eight bytes. */
export const isStorageSize = atLeast(MIN_STORAGE);

export const isQuota = atLeast(MIN_QUOTA);

/**
 * In minutes. The minimum lets a disconnected watcher resume. The maximum exists because a leader compacts only after a full
 * period.
 */
const MIN_RETENTION = 5;
const MAX_RETENTION = 168 * 60;

/** The count in "1000 revisions". Undefined for any other value. */
export const revisionsIn = (value: unknown): string | undefined =>
    typeof value === "string" ? /^([1-9]\d{0,8}) ?revisions?$/.exec(value)?.[1] : undefined;

/** A retention period that Go can parse, a number of revisions, or "off". */
export const isCompaction: Check = (value) => {
    const [, count, unit] = (typeof value === "string" && /^([1-9]\d*)([mh])$/.exec(value)) || [];
    const minutes = Number(count) * (unit === "h" ? 60 : 1);
    return (
        value === "off" || revisionsIn(value) !== undefined || (minutes >= MIN_RETENTION && minutes <= MAX_RETENTION)
    );
};

/** The seconds in a duration such as "90s", "10m", "24h" or "7d". NaN for any other value. */
export function secondsIn(value: unknown): number {
    const [, count, unit = ""] = (typeof value === "string" && /^([1-9]\d*)([smhd])$/.exec(value)) || [];
    const units: Record<string, number> = { s: 1, m: 60, h: 3600, d: 86_400 };
    return Number(count) * (units[unit] ?? NaN);
}

/** A key of a Secret. */
export const isSecretKey = isText(/^(?!\.\.|\.$)[-._a-zA-Z0-9]+$/, 253);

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

/** Requests and limits of a container. */
export const isResources: Check = (value) =>
    isRecord(value) &&
    Object.keys(value).every((key) => key === "requests" || key === "limits") &&
    isResourceList(value.requests, () => isResourceQuantity) &&
    isResourceList(value.limits, (name) => (name === "memory" ? atLeast(MIN_MEMORY) : isResourceQuantity));

const isResourceList = (list: unknown, checkOf: (name: string) => Check) =>
    list === undefined ||
    (isRecord(list) &&
        Object.entries(list).every(([name, quantity]) => RESOURCE_NAMES.includes(name) && checkOf(name)(quantity)));
