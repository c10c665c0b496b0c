// npm's `prepare` script. For an install from a git URL, npm runs it instead of `prepack`. It also runs after every
// `npm ci` in a checkout, which needs no build. It is plain JavaScript, because `npm ci --omit=dev` installs no tsx.
import { spawnSync } from "node:child_process";
import { realpathSync } from "node:fs";
import { join, relative } from "node:path";

const checkout = join(import.meta.dirname, "../../..");
/** The project in which the user ran npm. */
const project = process.env.npm_config_local_prefix;
const isOwnInstall = project !== undefined && relative(realpathSync(project), checkout) === "";

if (!isOwnInstall) {
    const prepack = ["--import", "tsx", join(import.meta.dirname, "prepack.ts")];
    process.exitCode = spawnSync(process.execPath, prepack, { cwd: checkout, stdio: "inherit" }).status ?? 1;
}
