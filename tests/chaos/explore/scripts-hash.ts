/** Hashes the scripts that sequences run, so that results stay valid when other scripts change. */
import { createHash } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { SHIPPED, sourcedBy } from "../../../tools/support/scripts";

/** The entry points that the simulated kubelets run. Rollouts are simulated, so no sequence runs the rollout script. */
const RUN = ["member/start.sh", "member/pre-stop.sh", "member/probes/ready.sh"];

/** The entry points and the modules that they source. */
export function scriptsOf(directory: string): string[] {
    const libraries = RUN.flatMap((script) => sourcedBy(read(directory, script)));
    return [...RUN, ...new Set(libraries)].sort();
}

/** The hash ignores comment lines and blank lines. */
export function scriptsHash(directory = SHIPPED): string {
    const hash = createHash("sha256");
    scriptsOf(directory).forEach((name) => hash.update(`${name}\0${withoutComments(read(directory, name))}\0`));
    return hash.digest("hex").slice(0, 12);
}

const read = (directory: string, name: string) => fs.readFileSync(path.join(directory, name), "utf8");

const withoutComments = (text: string) => text.replace(/^[ \t]*(#.*)?\n/gm, "");
