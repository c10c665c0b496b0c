/** Results go to standard output, and progress to standard error. */
import { once } from "events";

import { quoted as shellQuoted } from "../../components/etcd-cluster/for-cli";

export interface OutputOptions {
    output?: "text" | "json";
}

/** Characters that could rewrite what the terminal shows: control and bidirectional ones, except tabs and line feeds. */
const UNSAFE = /(?![\t\n])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;

/** Any message may hold a user's text, such as a file's name. */
export function log(line: string): void {
    process.stderr.write(`${line.replace(UNSAFE, "?")}\n`);
}

/** What standard output holds so far. With `-o json`, it must end as one document, whatever fails. */
let printed: "nothing" | "open array" | "result" = "nothing";

export function print({ output }: OutputOptions, value: unknown, text: string): void {
    process.stdout.write(`${output === "json" ? JSON.stringify(value, undefined, 2) : text.trimEnd()}\n`);
    printed = "result";
}

/** Prints each item as it arrives, because all of them together may not fit in memory. */
export async function printJsonArray(items: AsyncIterable<unknown>): Promise<void> {
    for await (const item of items) {
        if (!printItem(item)) {
            await once(process.stdout, "drain");
        }
    }
    endArray();
}

/** Returns false if standard output needs to drain. */
function printItem(item: unknown): boolean {
    const lines = `${printed === "open array" ? "," : "["}\n${JSON.stringify(item, undefined, 2)}`;
    printed = "open array";
    return process.stdout.write(lines.replaceAll("\n", "\n  "));
}

function endArray(): void {
    process.stdout.write(printed === "open array" ? "\n]\n" : "[]\n");
    printed = "result";
}

/** Prints the error as the document, or as the last item of an array that it has interrupted. A complete result stays alone. */
export function printJsonError(error: { kind: string; message: string; next?: string }): void {
    if (printed === "nothing") {
        print({ output: "json" }, { error }, "");
    } else if (printed === "open array") {
        printItem({ error });
        endArray();
    }
}

/** Returns a function that logs each line only the first time. */
export function logOnce(): (line: string) => void {
    const shown = new Set<string>();
    return (line) => {
        if (!shown.has(line)) {
            shown.add(line);
            log(`  ${line}`);
        }
    };
}

/** Replaces control and bidirectional characters, which could rewrite what the terminal shows. */
export const printable = (text: string): string => text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, "?");

export function table(rows: string[][]): string {
    const widths = rows[0]!.map((_, column) => Math.max(...rows.map((row) => row[column]!.length)));
    const lines = rows.map((row) => row.map((cell, column) => cell.padEnd(widths[column]!)).join("  "));
    return lines.map((line) => `${line.trimEnd()}\n`).join("");
}

export interface Place {
    name: string;
    namespace: string;
    context?: string;
}

export const describePlace = ({ name, namespace, context }: Place): string =>
    `${name} in namespace ${namespace}${context ? ` of context ${printable(context)}` : ""}`;

/** Kilobytes are rounded up, so that a small file does not look empty. */
export const formatSize = (bytes: number): string =>
    bytes < 1e6 ? `${Math.ceil(bytes / 1e3)}kB` : `${(bytes / 1e6).toFixed(1)}MB`;

/** Formats a duration in the largest unit that fits at least twice. */
export function formatAge(seconds: number): string {
    const units: [string, number][] = [
        ["days", 86_400],
        ["h", 3600],
        ["min", 60],
    ];
    const [unit, length] = units.find(([, each]) => seconds >= 2 * each) ?? ["s", 1];
    return `${Math.max(0, Math.floor(seconds / length))} ${unit}`;
}

/** Quotes a word of a printed command. printf produces the characters that must not reach the terminal. */
export const quoted = (word: string): string =>
    shellQuoted(word).replace(UNSAFE, (character) => {
        const octal = Array.from(Buffer.from(character), (byte) => `\\${byte.toString(8)}`).join("");
        return `'"$(printf '${octal}')"'`;
    });
