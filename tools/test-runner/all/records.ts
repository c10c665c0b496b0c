/** Records of passed test files, in the cache. Each is a file named by its fingerprint, so concurrent runs need no lock. */
import * as fs from "fs";
import * as path from "path";

import { cacheDirectory } from "../../support/paths";

const fileOf = (fingerprint: string): string => cacheDirectory("test-records", fingerprint);

/** The number of tests that passed, or undefined if there is no record or a kill left it empty. */
export function readRecord(fingerprint: string): number | undefined {
    const file = fileOf(fingerprint);
    return (fs.existsSync(file) && Number(fs.readFileSync(file, "utf8"))) || undefined;
}

export function writeRecord(fingerprint: string, passed: number): void {
    fs.mkdirSync(path.dirname(fileOf(fingerprint)), { recursive: true });
    fs.writeFileSync(fileOf(fingerprint), `${passed}\n`);
}

export function forgetRecord(fingerprint: string): void {
    fs.rmSync(fileOf(fingerprint), { force: true });
}
