/** Lists the source files of a checkout. It does not ask git, because a copy of the checkout may have no repository. */
import * as fs from "fs";
import * as path from "path";

/** Installed or generated, as in .gitignore. */
const SKIPPED = new Set([".git", "node_modules", "dist", "sdks", "venv", "__pycache__"]);

/** The files at or below `name`, sorted, as paths relative to `root`. Empty if `name` does not exist. */
export function sourceFiles(root: string, name: string): string[] {
    const stat = fs.lstatSync(path.join(root, name), { throwIfNoEntry: false });
    if (!stat?.isDirectory()) {
        return stat?.isFile() ? [name] : [];
    }
    const entries = fs.readdirSync(path.join(root, name)).filter((entry) => !SKIPPED.has(entry));
    return entries.sort().flatMap((entry) => sourceFiles(root, path.join(name, entry)));
}
