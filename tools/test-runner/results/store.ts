/** The one store of test results, which lets a long run resume. Each key has a file in the cache, with a line per result. */
import * as fs from "fs";
import * as path from "path";

import { cacheDirectory } from "../../support/paths";

export class Results<T> {
    private readonly results = new Map<string, T>();
    private readonly file: string | undefined;

    /** `key` comes from key.ts. Without one, nothing is read or saved. */
    constructor(key: string | undefined) {
        this.file = key === undefined ? undefined : cacheDirectory("test-results", `${key}.jsonl`);
        const text = this.file && fs.existsSync(this.file) ? fs.readFileSync(this.file, "utf8") : "";
        for (const line of text.split("\n").filter(Boolean)) {
            try {
                this.results.set(...(JSON.parse(line) as [string, T]));
            } catch {
                // A kill has cut this line short, so its test runs again.
            }
        }
    }

    get(id: string): T | undefined {
        return this.results.get(id);
    }

    values(): T[] {
        return [...this.results.values()];
    }

    set(id: string, result: T): void {
        this.results.set(id, result);
        if (this.file) {
            fs.mkdirSync(path.dirname(this.file), { recursive: true });
            fs.appendFileSync(this.file, `\n${JSON.stringify([id, result])}`);
        }
    }

    clear(): void {
        this.results.clear();
        if (this.file) {
            fs.rmSync(this.file, { force: true });
        }
    }
}

/** Saves the details of a test at once, because mocha prints them only at the end, which may be hours away. */
export function saveReport(name: string, text: string): void {
    fs.mkdirSync(cacheDirectory("test-reports"), { recursive: true });
    fs.writeFileSync(cacheDirectory("test-reports", `${name}.txt`), `${text}\n`);
}
