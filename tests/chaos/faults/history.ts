/** The clients' operations, one JSON line each. This is the input of the checker (tests/chaos/faults/judge). */
import * as fs from "fs";
import * as path from "path";

/** A request for one key. Every key starts absent, and no value is written to the same key twice. */
export type Request = { client: number; key: string } & (
    | { op: "get" }
    | { op: "put"; value: string }
    /** Replaces `expect` with `value`. If `expect` is null, creates the key unless it exists. */
    | { op: "cas"; value: string; expect: string | null }
);

export interface Answer {
    /** Whether a cas wrote. */
    swapped?: boolean;
    /** The value that a get or an unsuccessful cas read; null if the key was absent. */
    found?: string | null;
}

/** `call` and `return` are {@link clock} times, taken before sending the request and after reading the response. */
export type Operation = Request &
    Answer & {
        call: number;
        /** null if the outcome is unknown: the write may have happened, or may still happen. */
        return: number | null;
    };

/** Lines are written in batches, so that the file system does not slow the clients down. */
const LINES = 500;

/** Nanoseconds on the monotonic clock, which all processes on a machine share. */
export const clock = () => Number(process.hrtime.bigint());

/** Appends operations to a file. Any content from an earlier run is discarded. */
export class History {
    readonly keys = new Set<string>();
    private lines: string[] = [];

    constructor(readonly file: string) {
        fs.mkdirSync(path.dirname(file), { recursive: true });
        fs.writeFileSync(file, "");
    }

    add(operation: Operation): void {
        this.keys.add(operation.key);
        this.lines.push(`${JSON.stringify(operation)}\n`);
        if (this.lines.length >= LINES) {
            this.flush();
        }
    }

    /**
     * Adjusts the history after a restore of a snapshot that was taken between `from` and `to`. Operations that
     * finished before `from` are kept. Other writes that began before `to` get an unknown outcome, and the rest are
     * dropped. No client may add operations meanwhile.
     */
    rewind(from: number, to: number): void {
        this.flush();
        const lines = fs.readFileSync(this.file, "utf8").split("\n").filter(Boolean);
        fs.writeFileSync(this.file, "");
        for (const operation of lines.map((line) => JSON.parse(line) as Operation)) {
            if (operation.return !== null && operation.return < from) {
                this.add(operation);
            } else if (operation.op !== "get" && operation.call < to) {
                const { client, key, op, value } = operation;
                const expect = op === "cas" ? { expect: operation.expect } : {};
                this.add({ client, key, op, value, ...expect, call: operation.call, return: null } as Operation);
            }
        }
        this.flush();
    }

    flush(): void {
        fs.appendFileSync(this.file, this.lines.join(""));
        this.lines = [];
    }
}
