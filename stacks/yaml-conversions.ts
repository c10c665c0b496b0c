/** Finds text that YAML has changed by reading it as a number, boolean or date: 0123 becomes 83, and 1.10 becomes 1.1. */
import { isAlias, isMap, isScalar, isSeq, parseDocument, Scalar, type Document, type Pair } from "yaml";

import type { EtcdClusterArgs } from "../components";
import { EACH_SETTING } from "../components/etcd-cluster/for-stacks";

export interface Conversion {
    where: string;
    written: string;
    read: string;
    isSecret?: boolean;
}

/** `source` is the stack's configuration file, and `args` are the normalized arguments. */
export function findConversions(source: string, namespace: string, args: EtcdClusterArgs): Conversion[] {
    // With this schema, every scalar keeps its text.
    const document = parseDocument(source, { schema: "failsafe" });
    return EACH_SETTING.flatMap(([key, { secret }]) => {
        const node = document.getIn(["config", `${namespace}:${key}`], true) ?? document.getIn(["config", key], true);
        return conversionsIn(document, node, args[key], key).map((found) => ({ ...found, isSecret: secret }));
    });
}

export const describeConversion = ({ where, written, read, isSecret }: Conversion): string =>
    isSecret
        ? `${where} has no quotes, so YAML changed it. Set it with pulumi config set --secret ${where}. If the cluster runs with the changed value, keep that: see pulumi stack output rootPassword --show-secrets.`
        : `${where}: YAML reads the unquoted ${written} as ${read}. Quote it: "${written}", or "${read}" if the cluster runs with that.`;

type Parts = Record<string, unknown> | undefined;

function conversionsIn(document: Document, node: unknown, value: unknown, where: string): Conversion[] {
    if (isAlias(node)) {
        return value === undefined ? [] : conversionsIn(document, node.resolve(document), value, where);
    }
    if (isMap(node)) {
        // 0.50 and 0.5 are the same quantity.
        const entries = /\.(requests|limits)$/.test(where) ? [] : node.items;
        return entries.flatMap((entry) => conversionsInEntry(document, entry, value as Parts, where));
    }
    if (isSeq(node)) {
        return node.items.flatMap((item, index) =>
            conversionsIn(document, item, (value as Parts)?.[index], `${where}[${index}]`),
        );
    }
    // A single value may have become a list.
    return conversionOf(node, Array.isArray(value) ? value[0] : value, where);
}

/** YAML converts a map's keys too, such as the name of a client. */
function conversionsInEntry(document: Document, { key, value }: Pair, map: Parts, where: string): Conversion[] {
    const name = String(key);
    if (name === "<<") {
        return conversionsIn(document, value, map, where);
    }
    return [
        ...Object.keys(map ?? {}).flatMap((read) => (map?.[name] === undefined ? conversionOf(key, read, where) : [])),
        ...conversionsIn(document, value, map?.[name], `${where}.${name}`),
    ];
}

function conversionOf(node: unknown, read: unknown, where: string): Conversion[] {
    const written = isScalar(node) && node.type === Scalar.PLAIN ? String(node.value) : undefined;
    return written !== undefined && typeof read === "string" && isConversion(written, read)
        ? [{ where, written, read }]
        : [];
}

/** Whether YAML reads `written` as `read`. The two may be unrelated if `--config-file` names another file. */
function isConversion(written: string, read: string): boolean {
    const digits = written.replace(/^[-+]|_/g, "");
    const octal = /^0[0-7]+$/.test(digits) ? parseInt(digits, 8) : NaN;
    const isNumber = /^\.?\d/.test(digits) && [Number(digits), octal].some((each) => each === Math.abs(Number(read)));
    const isBoolean = /^(true|false)$/.test(read) && read === written.toLowerCase();
    const isDate = /^\d{4}-\d\d?-\d\d?/.test(written) && /^\d{4}-\d\d-\d\d \d\d:\d\d:/.test(read);
    return read !== written && (isNumber || isBoolean || isDate);
}
