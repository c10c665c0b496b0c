/** Builds the npm tarball. It holds the same files as an install from a git URL. */
import { execSync } from "child_process";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { CHECKOUT } from "../../support/paths";
import { compile } from "./compile";

/** npm packs these although `files` does not list them. */
const ALWAYS_PACKED = ["README.md", "LICENSE"];
/** Fields of package.json that refer to files or tools that only a checkout has. */
const CHECKOUT_FIELDS = ["scripts", "workspaces", "devDependencies"];

/** Writes the tarball into `directory` and returns its path. Nothing else in the checkout changes. */
export function npmPackage(directory: string): string {
    const work = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-package-"));
    try {
        const manifest = JSON.parse(fs.readFileSync(path.join(CHECKOUT, "package.json"), "utf8")) as {
            files: string[];
        };
        compile(path.join(work, "dist"));
        // npm applies the entries that exclude files.
        for (const name of [...ALWAYS_PACKED, ...manifest.files.filter((each) => !/^(dist\/|!)/.test(each))]) {
            fs.cpSync(path.join(CHECKOUT, name), path.join(work, name), { recursive: true });
        }
        const fields = Object.entries(manifest).filter(([field]) => !CHECKOUT_FIELDS.includes(field));
        fs.writeFileSync(path.join(work, "package.json"), JSON.stringify(Object.fromEntries(fields), undefined, 2));
        // On Windows, only a shell can start npm.
        const name = execSync("npm pack --loglevel=error", { cwd: work, encoding: "utf8" }).trim();
        fs.cpSync(path.join(work, name), path.join(directory, name));
        return path.join(directory, name);
    } finally {
        fs.rmSync(work, { recursive: true, force: true });
    }
}
