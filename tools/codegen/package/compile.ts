/**
 * Compiles backup-restore/, the command, the component and the policy pack, because Pulumi does not compile TypeScript in node_modules. This runs on
 * the user's machine in an install from a git URL, so it must work on Windows: no shell and no node_modules/.bin.
 */
import { execFileSync } from "child_process";
import * as fs from "fs";
import * as path from "path";

import { CHECKOUT } from "../../support/paths";
import { bundleClientLibrary } from "./client-bundle";

const SCRIPTS = "components/etcd-cluster/scripts";
const POLICY_MANIFESTS = ["stacks/policy/PulumiPolicy.yaml", "stacks/policy/package.json"];

/** Writes the product's directories into `output`, and replaces those of an earlier build. */
export function compile(output: string): void {
    for (const directory of ["backup-restore", "cli", "components", "etcd-client", "stacks"]) {
        fs.rmSync(path.join(output, directory), { recursive: true, force: true });
    }
    const project = path.join(__dirname, "tsconfig.package.json");
    const tsc = [require.resolve("typescript/bin/tsc"), "--project", project, "--outDir", output];
    // tsc reports errors on standard output, which callers read for the tarball's name.
    execFileSync(process.execPath, tsc, { stdio: ["ignore", 2, 2] });
    bundleClientLibrary(output);
    // The scripts' README links to source files that the package lacks.
    const filter = (file: string): boolean => !file.endsWith(".md");
    fs.cpSync(path.join(CHECKOUT, SCRIPTS), path.join(output, SCRIPTS), { recursive: true, filter });
    for (const file of POLICY_MANIFESTS) {
        const text = fs.readFileSync(path.join(CHECKOUT, file), "utf8");
        fs.writeFileSync(path.join(output, file), text.replace("index.ts", "index.js"));
    }
}
