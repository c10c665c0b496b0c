/** Content hashes for caches and records that are valid only while certain files stay unchanged. */
import * as crypto from "crypto";
import * as fs from "fs";
import * as path from "path";

/** Hashes the names and contents of files in a directory, in the given order. */
export function hashOfFiles(directory: string, files: string[]): string {
    const hash = crypto.createHash("sha256");
    for (const file of files) {
        hash.update(`${file}\0`)
            .update(fs.readFileSync(path.join(directory, file)))
            .update("\0");
    }
    return hash.digest("hex");
}
