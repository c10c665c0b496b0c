/** The directory and the manifest of this package. */
import * as fs from "fs";
import * as path from "path";

interface Manifest {
    version: string;
    peerDependencies: Record<string, string>;
    devDependencies: Record<string, string>;
}

export function packageDirectory(): string {
    // The compiled command is one directory deeper than its source.
    const directories = ["../..", "../../.."].map((each) => path.join(__dirname, each));
    return directories.find((each) => fs.existsSync(path.join(each, "package.json")))!;
}

export const readManifest = (): Manifest =>
    JSON.parse(fs.readFileSync(path.join(packageDirectory(), "package.json"), "utf8")) as Manifest;

export const packageVersion = (): string => readManifest().version;
