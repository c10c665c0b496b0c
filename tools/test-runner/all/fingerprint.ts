/** A hash of everything that the result of a test file depends on. */
import * as crypto from "crypto";
import * as fs from "fs";
import * as path from "path";

import { hashOfFiles } from "../../support/hash";
import { sourceFiles } from "../source-files";
import type { Tier } from "../tier";

const PRODUCT = ["archiver", "cli", "components", "stacks", "index.ts", "Pulumi.yaml", "package-lock.json"];
const SUPPORT = "tests/support";

/** Variables that change what tests do, such as TEST_TLS. A pass with one setting says nothing about another. */
const SWITCHES = /^(TEST_(?!SECONDS$)|SCRIPTS_|FAULTS|LOCAL_CLUSTER_)/;

export type FingerprintOf = (file: string, tier: Tier) => string;

/** The returned function hashes the common inputs only once. Create a new one to notice later edits. */
export function fingerprinter(root: string, env: NodeJS.ProcessEnv = process.env): FingerprintOf {
    const below = (names: string[]): string[] => names.flatMap((name) => sourceFiles(root, name));
    const common = hashOfFiles(root, below([...PRODUCT, "tools", SUPPORT]));
    const switches = Object.entries(env)
        .filter(([name]) => SWITCHES.test(name))
        .sort();
    return (file, { inputs = [] }) => {
        const own = hashOfFiles(root, [...withHelpers(root, path.relative(root, file)), ...below(inputs)]);
        return crypto
            .createHash("sha256")
            .update(JSON.stringify([common, switches, own]))
            .digest("hex");
    };
}

/** A test file, the non-test files of its directory, and those of the test directories that any of these import from. */
function withHelpers(root: string, file: string): string[] {
    const helpersIn = (directory: string): string[] =>
        sourceFiles(root, directory).filter((each) => !each.endsWith(".test.ts"));
    const files = new Set([file, ...helpersIn(path.dirname(file))]);
    const seen = new Set([path.dirname(file), SUPPORT]);
    // The loop also visits the files that it adds.
    for (const each of files) {
        for (const [, target] of fs.readFileSync(path.join(root, each), "utf8").matchAll(/from "(\.\.\/[^"]+)"/g)) {
            const directory = /^tests\/(?:support|[^/]+(?:\/[^/]+(?=\/))?)/.exec(
                path.join(path.dirname(each), target!),
            )?.[0];
            if (directory && !seen.has(directory)) {
                seen.add(directory);
                helpersIn(directory).forEach((helper) => files.add(helper));
            }
        }
    }
    return [...files];
}
