/** The version of this package. */
import * as fs from "fs";
import * as path from "path";

export function packageVersion(): string {
    // The compiled command is one directory deeper than its source.
    const files = ["../../package.json", "../../../package.json"].map((file) => path.join(__dirname, file));
    return (JSON.parse(fs.readFileSync(files.find(fs.existsSync)!, "utf8")) as { version: string }).version;
}
