/** Caches each mutant's outcome as soon as it is known, so that a run tries only those that may have changed. */
import * as crypto from "crypto";
import * as fs from "fs";

import { cacheDirectory } from "../../support/paths";
import { hashOf, hashOfScripts, testFiles } from "./files";
import type { Mutant } from "./mutants";
import type { Outcome } from "./try";

interface Entry extends Outcome {
    id: string;
    key: string;
}

/** One entry per line. The last entry of a mutant counts. */
const FILE = cacheDirectory("mutations", "records.jsonl");

export class Records {
    private readonly tests = new Map(testFiles().map((file) => [file, hashOf(file)]));
    private readonly everything = hashOfScripts() + hashOf(...this.tests.keys());
    private readonly entries: Map<string, Entry>;

    /** `isFresh` discards the results of earlier runs. */
    constructor(isFresh = false) {
        fs.writeFileSync(FILE, "", { flag: isFresh ? "w" : "a" });
        const lines = fs.readFileSync(FILE, "utf8").split("\n").slice(0, -1);
        this.entries = new Map(lines.map((line) => JSON.parse(line) as Entry).map((entry) => [entry.id, entry]));
    }

    /** The mutant's cached outcome, if it is still valid. */
    get(mutant: Mutant): Outcome | undefined {
        const entry = this.entries.get(mutant.id);
        return entry && entry.key === this.keyOf(mutant, entry) ? entry : undefined;
    }

    set(mutant: Mutant, outcome: Outcome): void {
        const entry = { id: mutant.id, ...outcome, key: this.keyOf(mutant, outcome) };
        this.entries.set(mutant.id, entry);
        fs.appendFileSync(FILE, `${JSON.stringify(entry)}\n`);
    }

    /**
     * A caught mutant stays caught while its function and the test that caught it are unchanged. Any change invalidates
     * other outcomes.
     */
    private keyOf(mutant: Mutant, { file }: Outcome): string {
        const changed = crypto.createHash("sha256").update(mutant.changed).digest("hex").slice(0, 16);
        return `${changed} ${file === undefined ? this.everything : this.tests.get(file)}`;
    }
}
