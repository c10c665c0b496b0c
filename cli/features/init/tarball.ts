/** Packs this package for npm. */
import { execSync } from "child_process";
import * as fs from "fs";
import * as os from "os";
import * as path from "path";

import { packageDirectory } from "../../support/version";

/** npm packs these files although `files` does not list them. */
const ALWAYS_PACKED = ["README.md", "LICENSE"];
/** Fields of package.json that refer to files or tools that only a checkout has. */
const CHECKOUT_FIELDS = ["scripts", "workspaces"];

/** Returns the tarball's content. `writeDist` puts the compiled code into the directory that it is given. */
export function pack(writeDist: (directory: string) => void): Buffer {
    const source = packageDirectory();
    const work = fs.mkdtempSync(path.join(os.tmpdir(), "etcd-package-"));
    try {
        const manifest = JSON.parse(fs.readFileSync(path.join(source, "package.json"), "utf8")) as { files: string[] };
        writeDist(path.join(work, "dist"));
        // npm applies the entries that exclude files.
        for (const name of [...ALWAYS_PACKED, ...manifest.files.filter((each) => !/^(dist\/|!)/.test(each))]) {
            fs.cpSync(path.join(source, name), path.join(work, name), {
                recursive: true,
                filter: (file) => path.basename(file) !== "node_modules",
            });
        }
        const fields = Object.entries(manifest).filter(([field]) => !CHECKOUT_FIELDS.includes(field));
        fs.writeFileSync(path.join(work, "package.json"), JSON.stringify(Object.fromEntries(fields), undefined, 2));
        // On Windows, only a shell can start npm.
        const name = execSync("npm pack --loglevel=error", { cwd: work, encoding: "utf8" }).trim();
        return fs.readFileSync(path.join(work, name));
    } finally {
        fs.rmSync(work, { recursive: true, force: true });
    }
}

/** Packs the running package. An installed one is compiled already, and a checkout is compiled first. */
export function packRunningCode(): Buffer {
    const compiler = path.join(packageDirectory(), "tools/codegen/package/compile.ts");
    if (fs.existsSync(compiler)) {
        // eslint-disable-next-line @typescript-eslint/no-require-imports
        return pack((require(compiler) as { compile: (directory: string) => void }).compile);
    }
    return pack((directory) => fs.cpSync(path.join(packageDirectory(), "dist"), directory, { recursive: true }));
}
