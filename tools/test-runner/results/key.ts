/** The key of a stored result: a hash of everything that the result depends on. */
import { createHash } from "crypto";
import * as fs from "fs";
import * as path from "path";

import { hashOfFiles } from "../../support/hash";
import { cacheDirectory, CHECKOUT } from "../../support/paths";
import { find } from "../../toolchain/packages";
import { STAND_INS } from "../../toolchain/stand-ins";
import { sourceFiles } from "../source-files";

/** Other tests, and files that runs write. Documents count, because tests execute their commands. */
const IGNORED = /\.test\.ts$|^tests\/seconds\.json$|^[^/]*(\.(log|jsonl|db)|-report\.json)$/;

/** The variables that change what tests do. A unit test checks that the tests read no others. */
export const SWITCHES =
    /^(TEST_(?!SECONDS$)|SCRIPTS_|FAULTS|LOCAL_CLUSTER_|LEAK_WATCH_|GOGC$|GOMAXPROCS$)|_(SEEDS|UNDER_TEST)$/;

/** Takes the kind of result and the test files that produce it. */
export type ResultKey = (kind: string, files: string[]) => string;

/** Hashes the common inputs once. Call it again to notice later edits. */
export function readResultKey(env: NodeJS.ProcessEnv = process.env, root: string = CHECKOUT): ResultKey {
    const switches = Object.entries(env)
        .filter(([name, value]) => SWITCHES.test(name) && value)
        .map(([name, value]) => [name, name.endsWith("_UNDER_TEST") ? hashSources(value!) : value])
        .sort();
    const common = [hashSources(root), switches, process.version, listOfficialPlugins(env)];
    return (kind, files) => {
        const names = files.map((file) => path.relative(root, path.resolve(root, file)));
        return createHash("sha256")
            .update(JSON.stringify([common, kind, hashOfFiles(root, names)]))
            .digest("hex");
    };
}

function hashSources(directory: string): string {
    const files = sourceFiles(fs.realpathSync(directory), ".").filter((file) => !IGNORED.test(file));
    return hashOfFiles(directory, files);
}

/** A pass with the stand-ins says nothing about the official providers. The pins decide the other tools. */
function listOfficialPlugins({ PATH }: NodeJS.ProcessEnv): unknown[] {
    const onPath = ["pulumi", ...STAND_INS].map((program) => find(program, PATH));
    const downloads = cacheDirectory("pulumi-home", "plugins");
    return [
        onPath.map((file) => file && fs.statSync(file).size),
        fs.existsSync(downloads) ? fs.readdirSync(downloads) : [],
    ];
}
