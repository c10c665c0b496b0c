/**
 * The trial is an ordinary Pulumi project in the cache, whose program is linked to the checkout. Its stacks' config files are
 * beside its Pulumi.yaml, where Pulumi and `etcd-cluster` expect them, and the checkout stays clean.
 */
import * as fs from "fs";
import * as path from "path";

import { CHECKOUT } from "../support/paths";
import { say } from "../support/progress";

/** The program, the npm scripts, and the manifests of the tutorial. */
const LINKS = [
    "Pulumi.yaml",
    "index.ts",
    "package.json",
    "node_modules",
    "tsconfig.json",
    "tsconfig.pulumi.json",
    "tools",
    "examples",
];

/** The other files that the commands and Pulumi write there. */
const WRITTEN = /^(Pulumi\..+\.yaml|state|passphrase|engine|bin|adopted\.json|context\.yaml|.+\.new)$/;

/** Replaces each link in one step, because checkouts may share the cache, and an update may be running. */
export function linkProject(directory: string): void {
    for (const name of LINKS) {
        const draft = path.join(directory, `${name}.${process.pid}`);
        fs.symlinkSync(path.join(CHECKOUT, name), draft);
        fs.renameSync(draft, path.join(directory, name));
    }
}

/** Keeps what the user has saved in `npm run shell`, such as a snapshot. */
export function removeProject(directory: string): void {
    fs.mkdirSync(directory, { recursive: true });
    for (const name of fs.readdirSync(directory).filter((each) => LINKS.includes(each) || WRITTEN.test(each))) {
        fs.rmSync(path.join(directory, name), { recursive: true });
    }
    const kept = fs.readdirSync(directory);
    if (kept.length > 0) {
        say(`- your own files stay in ${directory}: ${kept.join(", ")}`);
    } else {
        fs.rmdirSync(directory);
    }
}
