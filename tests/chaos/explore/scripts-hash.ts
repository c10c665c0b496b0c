/** Tells the scripts that a sequence runs from any others: what was found holds for them, whatever becomes of the rest. */
import { createHash } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { SHIPPED, sourcedBy } from "../../support/shell/directory";

/** What the played kubelets run. The rollout is a model: its script is no part of any sequence. */
const RUN = ["member/start.sh", "member/pre-stop.sh", "member/probes/ready.sh"];

/** Those, and the libraries that they source. */
export function scriptsOf(folder: string): string[] {
    const libraries = RUN.flatMap((script) => sourcedBy(read(folder, script)));
    return [...RUN, ...new Set(libraries)].sort();
}

/** Of what they do: a comment changes nothing. */
export function scriptsHash(folder = SHIPPED): string {
    const hash = createHash("sha256");
    scriptsOf(folder).forEach((name) => hash.update(`${name}\0${withoutComments(read(folder, name))}\0`));
    return hash.digest("hex").slice(0, 12);
}

const read = (folder: string, name: string) => fs.readFileSync(path.join(folder, name), "utf8");

const withoutComments = (text: string) => text.replace(/^[ \t]*(#.*)?\n/gm, "");
