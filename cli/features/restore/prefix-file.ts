/**
 * The local file of `restore --prefix`: one line of JSON for each key that differs. Every line but the last has `"more":true`, so a
 * file that was cut at the end of a line is recognized too.
 */
import * as fs from "fs";
import { pipeline } from "stream/promises";

import { attempt } from "../../../components/etcd-cluster/for-cli";
import { hasPrefix } from "../../../etcd-client/ranges";
import { readLines } from "../../support/lines";
import { UsageError } from "../../terminal/errors";

/** A key that differs between the source and the live cluster, in base64. A value is absent if the key does not exist there. */
export interface Difference {
    key: string;
    past?: string;
    current?: string;
    /** The live key's mod revision, or "0". Without it, the key is written only if it still has the value `current`. */
    modRevision?: string;
    hasLease?: true;
}

type Line = Difference & { more?: true };

const notSaved = (file: string): UsageError => new UsageError(`${file} is not a file that restore --prefix has saved.`);

const truncated = (file: string): UsageError =>
    new UsageError(`${file} is truncated or damaged, so it cannot undo the whole restore. Use --to instead.`);

export function saveDifferences(differences: AsyncIterable<Difference>, file: string): Promise<void> {
    async function* lines(): AsyncGenerator<string> {
        let previous: Difference | undefined;
        for await (const difference of differences) {
            if (previous) {
                yield `${JSON.stringify({ ...previous, more: true })}\n`;
            }
            previous = difference;
        }
        if (previous) {
            yield `${JSON.stringify(previous)}\n`;
        }
    }
    return pipeline(lines, fs.createWriteStream(file, { mode: 0o600, flush: true }));
}

export async function* readDifferences(
    file: string,
    filter: (difference: Difference) => boolean = () => true,
): AsyncGenerator<Difference> {
    let isComplete = true;
    for await (const line of readLines(fs.createReadStream(file), () => notSaved(file))) {
        if (line.trim() !== "") {
            const { more, ...difference } = parse(line.trim(), file);
            isComplete = !more;
            yield* [difference].filter(filter);
        }
    }
    if (!isComplete) {
        throw truncated(file);
    }
}

/** Whether the file starts like JSON, as no form of a snapshot does. */
export async function isUndoFile(file: string): Promise<boolean> {
    const start = Buffer.concat(await fs.createReadStream(file, { end: 63 }).toArray());
    return start.toString().trimStart().startsWith("{");
}

/** Yields the reverse of an earlier run's writes below `prefix`. Each applies only to a key that still has the written value. */
export async function* readUndoFile(file: string, prefix: Buffer): AsyncGenerator<Difference> {
    const wasWritten = ({ key, hasLease }: Difference) => !hasLease && hasPrefix(Buffer.from(key, "base64"), prefix);
    for await (const { key, past, current } of readDifferences(file, wasWritten)) {
        yield { key, past: current, current: past };
    }
}

function parse(text: string, file: string): Line {
    const line = attempt(() => JSON.parse(text) as Line | null);
    if (typeof line?.key === "string" && typeof (line.past ?? line.current) === "string") {
        return line;
    }
    const start = '{"key":';
    throw line === undefined && start.startsWith(text.slice(0, start.length)) ? truncated(file) : notSaved(file);
}
