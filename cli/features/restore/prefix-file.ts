/** The local file of `restore --prefix`: one line of JSON for each key that differs. */
import * as fs from "fs";
import { createInterface } from "readline";
import { Readable } from "stream";
import { pipeline } from "stream/promises";

import type { Difference } from "../../../archiver/contract";
import { attempt } from "../../../components/etcd-cluster/for-cli";
import { UsageError } from "../../terminal/errors";

export const saveDifferences = (differences: AsyncIterable<Difference>, file: string): Promise<void> =>
    pipeline(
        Readable.from(differences).map((difference) => `${JSON.stringify(difference)}\n`),
        fs.createWriteStream(file, { mode: 0o600, flush: true }),
    );

export async function* readDifferences(
    file: string,
    filter: (difference: Difference) => boolean = () => true,
): AsyncGenerator<Difference> {
    for await (const line of createInterface({ input: fs.createReadStream(file), crlfDelay: Infinity })) {
        if (line.trim() !== "") {
            yield* [parse(line, file)].filter(filter);
        }
    }
}

/** Yields the reverse of an earlier run's writes below `prefix`. Each applies only to a key that still has the written value. */
export async function* readUndoFile(file: string, prefix: string): AsyncGenerator<Difference> {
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
    throw new UsageError(`${file} is not a file that restore --prefix has saved.`);
}
