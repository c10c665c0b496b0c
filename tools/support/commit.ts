/** Identifies a checkout by its commit. */
import { execFileSync } from "child_process";

/** Names the commit of a checkout (this one by default), and notes changes to tracked files outside docs/. */
export function commit(cwd = __dirname): string {
    const git = (...args: string[]) => execFileSync("git", args, { cwd, encoding: "utf8", stdio: "pipe" }).trim();
    try {
        const name = `commit ${git("rev-parse", "--short", "HEAD")}`;
        return git("status", "--porcelain", "--untracked-files=no", "--", ":/", ":(top,exclude)docs") === ""
            ? name
            : `${name}, with changes`;
    } catch {
        return "no known commit";
    }
}
