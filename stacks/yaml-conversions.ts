/**
 * Finds text that YAML has changed by reading it as a number, boolean or date: 0123 becomes 83, and 1.10 becomes 1.1. That is only a
 * warning, because a running cluster may depend on the converted value.
 */
import { isMap, isScalar, isSeq, parseDocument, Scalar } from "yaml";

import type { EtcdClusterArgs } from "../components";
import { EACH_SETTING } from "../components/etcd-cluster/for-stacks";

/** `source` is the stack's configuration file, and `args` are the normalized arguments. */
export function conversionWarnings(source: string, namespace: string, args: EtcdClusterArgs): string[] {
    // With this schema, every scalar keeps its text.
    const document = parseDocument(source, { schema: "failsafe" });
    return EACH_SETTING.flatMap(([key, { secret }]) => {
        const node = document.getIn(["config", `${namespace}:${key}`], true) ?? document.getIn(["config", key], true);
        return conversionsIn(node, args[key], key).map(({ where, written, read }) =>
            secret
                ? `${where} has no quotes, so YAML changed it. Set it with pulumi config set --secret. A running cluster has the changed value: see pulumi stack output rootPassword --show-secrets.`
                : `${where}: YAML reads the unquoted ${written} as ${read}. Quote the value: "${written}", or "${read}" to keep what a running cluster has.`,
        );
    });
}

interface Conversion {
    where: string;
    written: string;
    read: string;
}

function conversionsIn(node: unknown, value: unknown, where: string): Conversion[] {
    const partAt = (step: unknown): unknown => (value as Record<string, unknown> | undefined)?.[String(step)];
    if (isMap(node)) {
        // 0.50 and 0.5 are the same quantity.
        const entries = /\.(requests|limits)$/.test(where) ? [] : node.items;
        return entries.flatMap(({ key, value: part }) => conversionsIn(part, partAt(key), `${where}.${String(key)}`));
    }
    if (isSeq(node)) {
        return node.items.flatMap((item, index) => conversionsIn(item, partAt(index), `${where}[${index}]`));
    }
    // A single value may have become a list.
    const read: unknown = Array.isArray(value) ? value[0] : value;
    const written = isScalar(node) && node.type === Scalar.PLAIN ? String(node.value) : undefined;
    return written !== undefined && typeof read === "string" && isConversion(written, read)
        ? [{ where, written, read }]
        : [];
}

/** Whether YAML reads `written` as `read`. The two may be unrelated if `--config-file` names another file. */
function isConversion(written: string, read: string): boolean {
    const digits = written.replaceAll("_", "");
    const isNumber =
        /^[-+.\d]/.test(written) &&
        [Number(digits), parseInt(/^[-+]?0\d+$/.exec(digits)?.[0] ?? "", 8)].some((each) => each === Number(read));
    const isBoolean = /^(true|false)$/.test(read) && read === written.toLowerCase();
    const isDate = /^\d{4}-\d\d-\d\d/.test(written) && read.startsWith(`${written.slice(0, 10)} `);
    return read !== written && (isNumber || isBoolean || isDate);
}
