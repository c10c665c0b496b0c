/** The local file of `restore --prefix`: one line of JSON for each key that differs. */
import * as fs from "fs";
import { createInterface } from "readline";
import { Readable } from "stream";
import { pipeline } from "stream/promises";

import type { Difference } from "../../../archiver/contract";
import { attempt } from "../../../components/etcd-cluster/for-cli";
import { UsageError } from "../../terminal/errors";

/** A line has two values. etcd recommends requests of at most 10 MiB. */
const MAX_LINE_BYTES = 128 * 2 ** 20;

const notSaved = (file: string): UsageError => new UsageError(`${file} is not a file that restore --prefix has saved.`);

export const saveDifferences = (differences: AsyncIterable<Difference>, file: string): Promise<void> =>
    pipeline(
        Readable.from(differences).map((difference) => `${JSON.stringify(difference)}\n`),
        fs.createWriteStream(file, { mode: 0o600, flush: true }),
    );

export async function* readDifferences(
    file: string,
    filter: (difference: Difference) => boolean = () => true,
): AsyncGenerator<Difference> {
    for await (const line of createInterface({ input: Readable.from(readChunks(file)), crlfDelay: Infinity })) {
        if (line.trim() !== "") {
            yield* [parse(line, file)].filter(filter);
        }
    }
}

/** Refuses an endless line, which would otherwise fill the memory. */
async function* readChunks(file: string): AsyncGenerator<Buffer> {
    let lineBytes = 0;
    for await (const chunk of fs.createReadStream(file) as AsyncIterable<Buffer>) {
        lineBytes = chunk.includes("\n") ? 0 : lineBytes + chunk.length;
        if (lineBytes > MAX_LINE_BYTES) {
            throw notSaved(file);
        }
        yield chunk;
    }
}

/** Yields the reverse of an earlier run's writes below `prefix`. Each applies only to a key that still has the written value. */
export async function* readUndoFile(file: string, prefix: string): AsyncGenerator<Difference> {
    const stats = fs.statSync(file, { throwIfNoEntry: false });
    if (!stats?.isFile() || stats.size === 0) {
        const problem = stats?.isFile() ? "is empty" : stats ? "is not a file" : "does not exist";
        throw new UsageError(`${file} ${problem}. Give the file that an earlier restore --prefix has saved, or --to.`);
    }
    const start = Buffer.from(prefix);
    const wasWritten = ({ key, hasLease }: Difference) =>
        !hasLease && Buffer.from(key, "base64").subarray(0, start.length).equals(start);
    for await (const { key, past, current } of readDifferences(file, wasWritten)) {
        yield { key, past: current, current: past };
    }
}

function parse(line: string, file: string): Difference {
    const difference = attempt(() => JSON.parse(line.trim()) as Difference | null);
    if (typeof difference?.key === "string" && typeof (difference.past ?? difference.current) === "string") {
        return difference;
    }
    throw difference === undefined && line.startsWith('{"key":')
        ? new UsageError(`${file} is truncated or damaged, so it cannot undo the whole restore. Use --to instead.`)
        : notSaved(file);
}
