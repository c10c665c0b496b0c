/** The project's own Go programs use a hash of their source as their version. */
import * as fs from "fs";

import { hashOfFiles } from "../support/hash";

/** A short hash of the names and contents of a Go program's source files. Other files are ignored. */
export function hashOfSource(directory: string): string {
    const files = fs.readdirSync(directory, { recursive: true, encoding: "utf8" });
    const sources = files.filter((name) => /(\.go|^go\.(mod|sum))$/.test(name)).sort();
    return hashOfFiles(directory, sources).slice(0, 12);
}
